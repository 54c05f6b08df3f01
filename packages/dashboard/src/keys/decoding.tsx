/**
 * Decodes values of known formats, such as Kubernetes objects, for display. The decoders are downloaded on first use. A
 * value that may need decoding stays hidden during the download, because the value could be a Kubernetes Secret.
 * Every view that shows a stored value must do so inside `Decoding`.
 */
import { decodeUtf8 } from "@quorate/base";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { Button } from "../ui/button.tsx";
import { escapeText } from "../ui/bytes.ts";
import { Failure, Loading, Notice } from "../ui/states.tsx";
import type { ReadableForm } from "./diff.ts";
import type { Key } from "./intervals.ts";
import type { Readable } from "./readable.ts";

export type Shown = {
  readonly label: string;
  readonly notice: string | undefined;
  /** The decoded text of each value. */
  readonly texts: readonly string[];
  /** The value is a Secret that the user has not revealed, so its raw bytes must not be shown either. */
  readonly isHiding: boolean;
  /** For a Secret, the notice with the button that shows and hides it. */
  readonly control: ComponentChildren;
};

type DecodingProps = {
  readonly path: Key;
  /** A single value, or two versions of a value to compare. */
  readonly values: readonly [Uint8Array] | readonly [before: Uint8Array, after: Uint8Array];
  /** Renders the result. `shown` is undefined if no value has a known format. */
  readonly children: (shown: Shown | undefined) => ComponentChildren;
};

export function Decoding({ path, values, children }: DecodingProps) {
  const isPlain = useMemo(() => !path.includes("/secrets/") && !values.some(mayDecode), [path, ...values]);
  return isPlain ? (
    children(undefined)
  ) : (
    <Decoded path={path} values={values}>
      {children}
    </Decoded>
  );
}

/**
 * Returns false for ordinary text, which needs no decoder unless its key may be that of a Secret. This check is kept
 * apart from the decoders, so that showing ordinary text does not download them.
 */
function mayDecode(bytes: Uint8Array): boolean {
  const text = decodeUtf8(bytes);
  if (text === undefined || text.startsWith("k8s:enc:") || /[^\t\n\r -\uffff]/.test(text)) return true;
  return /^\s*\{/.test(text) && text.includes('"apiVersion"');
}

/** Converts two decoded versions into the input of a diff. */
export function decodedForm(shown: Shown | undefined): ReadableForm | undefined {
  const [before = "", after = ""] = shown?.texts ?? [];
  return shown && { texts: [before, after], omits: `Compared as decoded: ${escapeText(shown.label)}.` };
}

type Result = { readonly readable: Readable | undefined };

function Decoded({ path, values, children }: DecodingProps) {
  const load = async (): Promise<Result> => ({
    readable: await (await import("./readable.ts")).readableOf(values, path),
  });
  const { value: loaded, error } = useLoad(load, [path, ...values]);
  // Keep the previous view while a changed value is being decoded, to preserve the focus and the scroll position.
  const last = useMemo((): { view?: ComponentChildren } => ({}), []);
  // Remember which result the user revealed, so that the next version or key is hidden again.
  const [revealed, reveal] = useState<Result>();
  const isRevealed = loaded !== undefined && revealed === loaded;
  const texts = useMemo(() => loaded?.readable?.textsOf(isRevealed), [loaded, isRevealed]);
  // Retry by reloading the page, because a browser caches a failed import.
  if (loaded === undefined && error !== undefined) return <Failure error={error} onRetry={() => location.reload()} />;
  if (loaded === undefined) return last.view ?? <Loading />;
  const { readable } = loaded;
  const control = readable?.hasSecrets && (
    <SecretNotice isRevealed={isRevealed} onToggle={() => reveal(isRevealed ? undefined : loaded)} />
  );
  last.view = children(
    readable && { ...readable, texts: texts!, isHiding: readable.hasSecrets && !isRevealed, control },
  );
  return last.view;
}

function SecretNotice({ isRevealed, onToggle }: { readonly isRevealed: boolean; readonly onToggle: () => void }) {
  const action = (
    <Button small icon="lock" onClick={onToggle}>
      {isRevealed ? "Hide the secret" : "Show the secret"}
    </Button>
  );
  return (
    <Notice tone={isRevealed ? "warn" : "neutral"} action={action}>
      {isRevealed ? "The data of this Secret is on the screen." : "The data and annotations of this Secret are hidden."}
    </Notice>
  );
}
