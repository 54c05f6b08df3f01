/** Keyboard shortcuts: pressing `g` and then the first letter of a view opens that view. */
import { navigate } from "./router.ts";
import { VIEWS } from "./views.ts";

/** Shortcuts are disabled in these elements, where typing a letter enters text or selects a row. */
const TAKES_LETTERS = 'input, textarea, select, dialog, [contenteditable], [role="tree"], [role="listbox"]';
const SEQUENCE_MS = 2_000;

/** Returns a function that stops listening. */
export function listenForShortcuts(): () => void {
  let deadlineMs = 0;
  const onKey = (event: KeyboardEvent): void => {
    const { key, timeStamp, ctrlKey, metaKey, altKey } = event;
    // Find the element that has the focus. For the editor, which is in a shadow root, `event.target` is only the host.
    const [target] = event.composedPath();
    const isTaken = ctrlKey || metaKey || altKey || (target instanceof Element && target.closest(TAKES_LETTERS));
    const view = !isTaken && timeStamp < deadlineMs ? VIEWS.find(({ id }) => id[0] === key) : undefined;
    deadlineMs = !isTaken && key === "g" ? timeStamp + SEQUENCE_MS : 0;
    if (view === undefined) return;
    // Mark the key as handled, so that the open view does not also treat it as one of its own shortcuts.
    event.preventDefault();
    navigate(view.id);
  };
  addEventListener("keydown", onKey, { capture: true });
  return () => removeEventListener("keydown", onKey, { capture: true });
}
