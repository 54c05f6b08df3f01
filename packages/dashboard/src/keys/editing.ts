/** What changes a key or shows its changes. The first page imports it only through lazy-parts.ts. */
export { ConfirmChange } from "./confirm-change.tsx";
export { Editor, StrandedDraft } from "./editor.tsx";
export { History } from "./history.tsx";
export { NewKey } from "./new-key.tsx";
