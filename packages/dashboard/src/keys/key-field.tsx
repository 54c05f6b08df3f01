/** An input field for a key or a part of a key. Its text may have escapes, so convert the text with `parseKey`. */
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
