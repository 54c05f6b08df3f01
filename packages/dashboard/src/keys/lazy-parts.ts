/** The parts of the Keys view that are downloaded on first use, as one file. */
import { lazyView } from "../frame/lazy-view.tsx";

const load = () => import("./editing.ts");

export const ConfirmChange = lazyView(async () => (await load()).ConfirmChange);
export const Editor = lazyView(async () => (await load()).Editor);
export const History = lazyView(async () => (await load()).History);
export const NewKey = lazyView(async () => (await load()).NewKey);
export const StrandedDraft = lazyView(async () => (await load()).StrandedDraft);
