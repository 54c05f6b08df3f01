/** Modal dialogs built on the native `dialog` element, which traps the focus and restores it on closing. */
import { ClientError } from "@quorate/client";
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { useAction } from "./action.ts";
import { Button, IconButton } from "./button.tsx";
import { explain, Notice } from "./states.tsx";
import { toast } from "./toast.tsx";

type DialogProps = {
  readonly title: string;
  /**
   * Called when the user dismisses the dialog. The callback must unmount the dialog. Without a callback, the dialog
   * cannot be dismissed.
   */
  readonly onClose: (() => void) | undefined;
  readonly wide?: boolean;
  readonly footer?: ComponentChildren;
  readonly children: ComponentChildren;
};

/** A dialog that is open while it is mounted. Its first control gets the focus, unless another has `autofocus`. */
export function Dialog({ title, onClose, wide, footer, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  const cancel = (event: Event): void => {
    // Ignore the "cancel" event that bubbles up from a file input when the user closes the file picker.
    if (event.target !== element.current) return;
    event.preventDefault();
    onClose?.();
  };
  const isDismissible = onClose !== undefined;
  useLayoutEffect(() => (isDismissible ? undefined : ignoreEscape(element.current!)), [isDismissible]);
  // The browser may close a dialog despite `preventDefault`. Reopen the dialog if it must not be dismissed.
  const onClosed = (): void => {
    if (element.current?.open !== false) return;
    if (onClose === undefined) element.current.showModal();
    else onClose();
  };
  return (
    <dialog
      ref={element}
      class={wide ? "dialog wide" : "dialog"}
      aria-labelledby={titleId}
      onCancel={cancel}
      onClose={onClosed}
    >
      <h2 id={titleId}>{title}</h2>
      <div class="dialog-body stack">{children}</div>
      {footer && <div class="dialog-footer row">{footer}</div>}
      {onClose && (
        <span class="dialog-close">
          <IconButton icon="close" label="Close" onClick={onClose} />
        </span>
      )}
    </dialog>
  );
}

/**
 * Prevents Escape from closing `dialog`. Escape could also close the dialogs underneath, and their input would be lost.
 * The listener is on the document, because a dialog gets key events only while one of its controls has the focus.
 * Returns a function that removes the listener.
 */
function ignoreEscape(dialog: HTMLDialogElement): () => void {
  const onKeyDown = (event: KeyboardEvent): void => {
    const addressed = (event.target as Element).closest("dialog") ?? dialog.querySelector("dialog[open]") ?? dialog;
    if (event.key === "Escape" && addressed === dialog) event.preventDefault();
  };
  document.addEventListener("keydown", onKeyDown);
  return () => document.removeEventListener("keydown", onKeyDown);
}

/** A form that Enter submits, for dialogs whose submit button is outside the form. */
export function Form(props: { readonly onSubmit: (() => void) | undefined; readonly children: ComponentChildren }) {
  const submit = (event: Event): void => {
    event.preventDefault();
    props.onSubmit?.();
  };
  return (
    <form class="stack" onSubmit={submit}>
      {props.children}
      <button type="submit" hidden />
    </form>
  );
}

type ConfirmProps = Pick<DialogProps, "title" | "children"> & {
  readonly onClose: () => void;
  /** The label of the button, such as "Delete 3 keys". */
  readonly action: string;
  readonly danger?: boolean;
  readonly disabled?: boolean;
  /** Enter in a field starts the action. */
  readonly isForm?: boolean;
  readonly run: () => Promise<unknown>;
};

/** Asks the user to confirm an action, which `children` describe. It closes on success, or shows the error. */
export function Confirm({ title, action, danger, disabled = false, isForm, run, onClose, children }: ConfirmProps) {
  const state = useAction();
  const body = useRef<HTMLDivElement>(null);
  // The user may close the dialog while the action runs. `body.current` is then null, and errors go to a toast.
  const perform = async (): Promise<void> => {
    try {
      await run();
      if (body.current !== null) onClose();
    } catch (error) {
      if (body.current !== null) throw error;
      if (!(error instanceof ClientError && error.code === "Aborted")) toast(explain(error), "danger");
    }
  };
  const start = (): void => state.run(perform);
  const footer = (
    <>
      <Button onClick={onClose}>{state.isRunning ? "Close" : "Cancel"}</Button>
      <Button kind={danger ? "danger" : "primary"} disabled={disabled} busy={state.isRunning} onClick={start}>
        {action}
      </Button>
    </>
  );
  return (
    <Dialog title={title} onClose={onClose} footer={footer}>
      <div ref={body} class="stack">
        {isForm ? <Form onSubmit={disabled ? undefined : start}>{children}</Form> : children}
      </div>
      {state.error !== undefined && <Notice tone="danger">{explain(state.error)}</Notice>}
    </Dialog>
  );
}
