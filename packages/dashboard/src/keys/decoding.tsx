/**
 * Decodes values for the views that show them. The decoders are loaded when the first value needs them, and such a
 * value is not shown before, because it may be a Secret.
 */
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { Button } from "../ui/button.tsx";
import { escapeText } from "../ui/bytes.ts";
import { Failure, Loading, Notice } from "../ui/states.tsx";
import type { ReadableForm } from "./diff.ts";
import type { Readable } from "./readable.ts";
import { utf8Of } from "./value-text.ts";

export type Shown = {
  readonly label: string;
  readonly notice: string | undefined;
  /** One for each value. */
  readonly texts: readonly string[];
  /** The stored bytes must not be shown. */
  readonly isHiding: boolean;
  /** For a Secret, the notice with the button that shows and hides it. */
  readonly control: ComponentChildren;
};

type DecodingProps = {
  /** One value, or two versions of one. */
  readonly values: readonly [Uint8Array] | readonly [before: Uint8Array, after: Uint8Array];
  /** Gets undefined if no value has a known format. */
  readonly children: (shown: Shown | undefined) => ComponentChildren;
};

export function Decoding({ values, children }: DecodingProps) {
  const isPlain = useMemo(() => !values.some(mayDecode), values);
  return isPlain ? children(undefined) : <Decoded values={values}>{children}</Decoded>;
}

/** False for ordinary text. It is not with the decoders, because any import of theirs would load them all. */
function mayDecode(bytes: Uint8Array): boolean {
  const text = utf8Of(bytes);
  if (text === undefined || text.startsWith("k8s:enc:") || /[^\t\n\r -\uffff]/.test(text)) return true;
  return /^\s*\{/.test(text) && text.includes('"apiVersion"');
}

/** For a diff of two versions. */
export function decodedForm(shown: Shown | undefined): ReadableForm | undefined {
  const [before = "", after = ""] = shown?.texts ?? [];
  return shown && { texts: [before, after], omits: `Compared as decoded: ${escapeText(shown.label)}.` };
}

type Result = { readonly readable: Readable | undefined };

function Decoded({ values, children }: DecodingProps) {
  const load = async (): Promise<Result> => ({ readable: await (await import("./readable.ts")).readableOf(values) });
  const { value: loaded, error } = useLoad(load, values);
  // A value that changes keeps its view until the next one is ready, and with it the focus and the scroll position.
  const last = useMemo((): { view?: ComponentChildren } => ({}), []);
  // A click reveals only what it was meant for, not the next version or key.
  const [revealed, reveal] = useState<Result>();
  const isRevealed = loaded !== undefined && revealed === loaded;
  const texts = useMemo(() => loaded?.readable?.textsOf(isRevealed), [loaded, isRevealed]);
  // A browser remembers a failed import.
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
