/** A field for a key or a part of one. It holds the text as typed, with escapes; `parseKey` reads that. */
import { Field } from "../ui/layout.tsx";

type KeyFieldProps = {
  readonly label: string;
  readonly text: string;
  readonly onText: (text: string) => void;
  readonly hint?: string | undefined;
  readonly error?: string | undefined;
  readonly placeholder?: string;
};

export function KeyField({ text, onText, placeholder, ...field }: KeyFieldProps) {
  return (
    <Field {...field}>
      <input
        class="mono"
        autocapitalize="off"
        autocomplete="off"
        spellcheck={false}
        placeholder={placeholder}
        value={text}
        onInput={({ currentTarget }) => onText(currentTarget.value)}
      />
    </Field>
  );
}
