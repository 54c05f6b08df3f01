/** The field in which a value is typed, as text or as hex. */
import { formatBytes } from "@quorate/base";
import { useMemo, useRef } from "preact/hooks";
import { lazyView } from "../frame/lazy-view.tsx";
import { Button } from "../ui/button.tsx";
import { Segmented } from "../ui/layout.tsx";
import { toast } from "../ui/toast.tsx";
import { type Draft, draftBytes, typed } from "./drafts.ts";
import {
  BYTE_ORDER_MARK,
  describeEndings,
  indentJson,
  jsonProblem,
  lineEndingOf,
  looksLikeJson,
  looksLikeYaml,
} from "./value-text.ts";

type ValueInputProps = {
  readonly draft: Draft;
  readonly onDraft: (draft: Draft) => void;
  readonly hasFocus?: boolean;
  /** The value is being saved, so the field is read-only. */
  readonly isBusy: boolean;
};

const FORMATS = [
  { value: "text", label: "Text" },
  { value: "hex", label: "Hex" },
] as const;

const CodeInput = lazyView(async () => (await import("./code/code-input.tsx")).CodeInput);

export function ValueInput({ draft, onDraft, hasFocus, isBusy }: ValueInputProps) {
  const { format, text } = draft;
  const bytes = draftBytes(draft);
  const { language, isValidJson, hasMark, notes } = useMemo(() => factsOf(draft), [format, text]);
  const note =
    bytes === undefined ? "Type two hex digits for each byte." : [formatBytes(bytes.length), ...notes].join(", ");
  const onText = (next: string): void => onDraft({ ...draft, text: next });
  const setFormat = (next: Draft["format"]): void => {
    if (next === format) return;
    const converted = bytes && typed(bytes, next);
    if (converted !== undefined) onDraft({ ...draft, ...converted });
    else toast(bytes === undefined ? "The hex digits are incomplete" : "These bytes are not UTF-8 text", "warn");
  };
  // Do not take the focus if the user has moved it to another control while the editor was loading.
  const opener = useRef(document.activeElement);
  const takesFocus = (): boolean =>
    hasFocus === true && [document.body, opener.current].includes(document.activeElement);
  return (
    <div class="field keys-input">
      <div class="spread">
        <span class="keys-input-label">Value</span>
        <div class="row">
          {hasMark && (
            <Button small kind="quiet" disabled={isBusy} onClick={() => onText(text.slice(1))}>
              Remove the byte order mark
            </Button>
          )}
          {isValidJson && (
            <Button small kind="quiet" disabled={isBusy} onClick={() => onText(indentJson(text, lineEndingOf(text)))}>
              Indent JSON
            </Button>
          )}
          <Segmented label="Edit as" value={format} options={FORMATS} onChange={setFormat} />
        </div>
      </div>
      <CodeInput
        key={format}
        label="Value"
        description={note}
        text={text}
        onText={onText}
        language={language}
        isInvalid={bytes === undefined}
        isReadOnly={isBusy}
        takesFocus={takesFocus}
      />
      <div class={bytes === undefined ? "field-error small" : "muted small"}>{note}</div>
    </div>
  );
}

/** Detects the language of a draft. `notes` lists properties that are hard to see, such as its line endings. */
function factsOf({ format, text: typedText }: Draft) {
  const text = format === "text" ? typedText : "";
  const language = looksLikeJson(text) ? "json" : looksLikeYaml(text) ? "yaml" : "plain";
  const problem = language === "json" ? jsonProblem(text) : undefined;
  const hasMark = text.startsWith(BYTE_ORDER_MARK);
  const notes = [
    hasMark && "starts with a byte order mark",
    describeEndings(text),
    text.normalize() !== text && "not in Unicode's form NFC",
    language === "json" && (problem === undefined ? "valid JSON" : `not valid JSON: ${problem}`),
  ].filter(Boolean);
  return { language, isValidJson: language === "json" && problem === undefined, hasMark, notes } as const;
}
