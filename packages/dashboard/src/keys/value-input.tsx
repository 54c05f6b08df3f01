/** The field in which a value is typed, as text or as hex. */
import { formatBytes } from "@quorate/base";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Button } from "../ui/button.tsx";
import { Field, Segmented } from "../ui/layout.tsx";
import { toast } from "../ui/toast.tsx";
import { type Draft, draftBytes, typed } from "./drafts.ts";
import { applyEdit, indentJson, jsonProblem, looksLikeJson, withLineFeeds } from "./value-text.ts";

type ValueInputProps = {
  readonly draft: Draft;
  readonly onDraft: (draft: Draft) => void;
  readonly hasFocus?: boolean;
  /** While it is being saved: what was typed then would be lost. */
  readonly isBusy: boolean;
};

const FORMATS = [
  { value: "text", label: "Text" },
  { value: "hex", label: "Hex" },
] as const;

/** Ctrl+Enter submits its form. */
export function ValueInput({ draft, onDraft, hasFocus, isBusy }: ValueInputProps) {
  const area = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => {
    if (!hasFocus) return;
    area.current!.setSelectionRange(0, 0);
    area.current!.focus();
  }, []);
  const { format, text } = draft;
  const bytes = draftBytes(draft);
  const isJson = format === "text" && looksLikeJson(text);
  const problem = isJson ? jsonProblem(text) : undefined;
  const setFormat = (next: Draft["format"]): void => {
    const converted = bytes && typed(bytes, next);
    if (converted !== undefined) onDraft({ ...draft, ...converted });
    else toast(bytes === undefined ? "The hex digits are incomplete" : "These bytes are not UTF-8 text", "warn");
  };
  const onInput = (): void =>
    onDraft({ ...draft, text: applyEdit(text, area.current!.value, area.current!.selectionEnd) });
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) area.current!.form?.requestSubmit();
  };
  const kind = !isJson ? "" : problem === undefined ? ", valid JSON" : `, not valid JSON: ${problem}`;
  return (
    <div class="keys-input">
      <Field
        label="Value"
        hint={bytes && formatBytes(bytes.length) + kind}
        error={bytes === undefined ? "Type two hex digits for each byte." : undefined}
      >
        <textarea
          ref={area}
          rows={9}
          readOnly={isBusy}
          dir="ltr"
          autocapitalize="off"
          spellcheck={false}
          value={withLineFeeds(text)}
          onInput={onInput}
          onKeyDown={onKeyDown}
        />
      </Field>
      <div class="row">
        {isJson && problem === undefined && (
          <Button small kind="quiet" onClick={() => onDraft({ ...draft, text: indentJson(text) })}>
            Indent JSON
          </Button>
        )}
        <Segmented label="Edit as" value={format} options={FORMATS} onChange={setFormat} />
      </div>
    </div>
  );
}
