/** The components that edit a key or show its versions. Import them through lazy-parts.ts, so that they load lazily. */
export { ConfirmChange } from "./confirm-change.tsx";
export { Editor, StrandedDraft } from "./editor.tsx";
export { History } from "./history.tsx";
export { NewKey } from "./new-key.tsx";
