/** Buttons. */
import type { ComponentProps } from "preact";
import { Icon, type IconName } from "./icon.tsx";
import { toast } from "./toast.tsx";

type ButtonProps = ComponentProps<"button"> & {
  readonly kind?: "primary" | "danger" | "quiet" | undefined;
  readonly small?: boolean | undefined;
  readonly icon?: IconName | undefined;
  /** Shows a spinner and ignores clicks. Unlike a disabled button, it keeps the focus. */
  readonly busy?: boolean | undefined;
};

export function Button({ kind, small, icon, busy, children, ...rest }: ButtonProps) {
  const ignoring = busy ? { "aria-disabled": true, onClick: (event: Event) => event.preventDefault() } : {};
  return (
    <button type="button" {...rest} {...ignoring} class={`button ${kind ?? ""} ${small ? "compact" : ""}`}>
      {busy ? <span class="spinner" /> : icon !== undefined && <Icon name={icon} />}
      {children}
    </button>
  );
}

export function IconButton({ label, ...rest }: ButtonProps & { readonly icon: IconName; readonly label: string }) {
  return <Button kind="quiet" aria-label={label} title={label} {...rest} data-icon-only />;
}

export function CopyButton({ text, label = "Copy" }: { readonly text: string; readonly label?: string }) {
  const copy = async (): Promise<void> => {
    const isCopied = await copyText(text);
    toast(isCopied ? "Copied" : "The browser does not allow copying", isCopied ? "ok" : "danger");
  };
  return <IconButton small icon="copy" label={label} onClick={() => void copy()} />;
}

async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // A page that is served over plain HTTP has no clipboard API, so fall back to `execCommand`.
    const fill = (event: ClipboardEvent): void => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", fill);
    const isCopied = document.execCommand("copy");
    document.removeEventListener("copy", fill);
    return isCopied;
  }
}
