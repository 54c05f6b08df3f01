/** Shows a value decoded, or as text, JSON or hex. Long values are paged, and invisible characters are escaped. */
import { decodeUtf8, messageOf } from "@quorate/base";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { CopyButton, IconButton } from "../ui/button.tsx";
import { ESCAPE, escapeBytes, escapeText } from "../ui/bytes.ts";
import { Segmented } from "../ui/layout.tsx";
import { saveFile } from "../ui/save-file.ts";
import { Name } from "../ui/text.tsx";
import { toast } from "../ui/toast.tsx";
import { Decoding, type Shown } from "./decoding.tsx";
import type { Key } from "./intervals.ts";
import { Pager } from "./pager.tsx";
import { type Format, formatOf, HEX_COLUMNS, hexLines, indentJson, stringEnd } from "./value-text.ts";

type ValueViewProps = { readonly value: Uint8Array; readonly name: Key; readonly children?: ComponentChildren };

type Form = Format | "decoded";

const PART = { characters: 32 * 1024, bytes: 4 * 1024 } as const;
const LABELS: Readonly<Record<Form, string>> = { decoded: "Decoded", text: "Text", json: "JSON", hex: "Hex" };
/** Matches and captures a run of characters other than printable ASCII, tabs and line feeds. */
const UNUSUAL = /([^\t\n -~]+)/;
/** The indentation and the name of a field in a decoded value, both captured. */
const FIELD_NAME = /^([ -]*)([^\s:"'-][^\s:]*)(?=:(?: |$))/m;

/** `children` are extra buttons, shown beside those for copying and downloading. */
export function ValueView(props: ValueViewProps) {
  return (
    <Decoding path={props.name} values={[props.value]}>
      {(decoded) => <Forms {...props} decoded={decoded} />}
    </Decoding>
  );
}

function Forms({ value, name, children, decoded }: ValueViewProps & { readonly decoded: Shown | undefined }) {
  const [natural, text] = useMemo(() => [formatOf(value), decodeUtf8(value)] as const, [value]);
  const [chosen, choose] = useState<Form>();
  const stored: Form[] = natural === "json" ? ["text", "json", "hex"] : ["text", "hex"];
  const forms: Form[] = decoded === undefined ? stored : ["decoded", ...(decoded.isHiding ? [] : stored)];
  const form = chosen !== undefined && forms.includes(chosen) ? chosen : decoded === undefined ? natural : "decoded";
  const options = forms.map((one) => ({ value: one, label: LABELS[one] }));
  return (
    <div class="stack keys-tight">
      <div class="spread">
        <Segmented label="Show as" value={form} options={options} onChange={choose} />
        <span class="row">
          {text !== undefined && <CopyButton text={text} label="Copy the value" />}
          <IconButton small icon="download" label="Download the value" onClick={() => download(value, name)} />
          {children}
        </span>
      </div>
      {decoded && (
        <p>
          <strong>
            <Name value={decoded.label} />
          </strong>{" "}
          <span class="muted">{decoded.notice}</span>
        </p>
      )}
      {decoded?.control}
      {value.length === 0 ? (
        <p class="keys-code muted">The value is empty.</p>
      ) : (
        <Parts key={form} value={value} text={form === "decoded" ? decoded?.texts[0] : text} form={form} />
      )}
    </div>
  );
}

function Parts(props: { readonly value: Uint8Array; readonly text: string | undefined; readonly form: Form }) {
  const { value, text, form } = props;
  const whole = useMemo(() => (form === "hex" ? undefined : form === "json" ? indentJson(text!) : text), [value, text]);
  const size = whole === undefined ? PART.bytes : PART.characters;
  const count = Math.max(1, Math.ceil((whole ?? value).length / size));
  const [wanted, setPart] = useState(0);
  const part = Math.min(wanted, count - 1);
  const content = useMemo(() => {
    const [from, to] = [part * size, (part + 1) * size];
    if (form === "hex") return hexDump(value.subarray(from, to), from);
    if (whole === undefined) return marked(escapeBytes(value.subarray(from, to)));
    const shown = whole.slice(characterStart(whole, from), characterStart(whole, to));
    if (form === "decoded") return withNames(shown);
    return form === "json" && count === 1 ? highlighted(shown) : visible(shown.replaceAll("\r\n", "\n"));
  }, [value, whole, part]);
  return (
    <>
      <Code label="Value" class={form === "hex" ? "keys-hex" : ""}>
        {content}
      </Code>
      <Pager noun="Part" page={part} pages={count} onChange={setPart} />
    </>
  );
}

export function Code(props: { readonly label: string; readonly class: string; readonly children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class={`keys-code ${props.class}`} aria-label={props.label} dir="ltr" tabIndex={0}>
      {props.children}
    </section>
  );
}

/** Renders text, and shows its invisible characters as highlighted escapes. Backslashes are not escaped. */
export function visible(text: string): ComponentChildren {
  return text.split(UNUSUAL).map((run, i) => (i % 2 === 0 ? run : marked(escapeText(run))));
}

function marked(escaped: string): ComponentChildren {
  return escaped.split(ESCAPE).map((part, i) => (i % 2 === 0 ? part : <span class="escape">{part}</span>));
}

function withNames(decoded: string): ComponentChildren {
  const parts = decoded.split(FIELD_NAME).map(visible);
  return parts.map((part, i) => (i % 3 === 2 ? <span class="keys-json-name">{part}</span> : part));
}

/** Colours the names and strings of indented JSON. */
function highlighted(json: string): ComponentChildren {
  const parts: ComponentChildren[] = [];
  let at = 0;
  for (let start = json.indexOf('"'); start >= 0; start = json.indexOf('"', at)) {
    parts.push(visible(json.slice(at, start)));
    at = stringEnd(json, start);
    parts.push(
      <span class={json[at] === ":" ? "keys-json-name" : "keys-json-string"}>{visible(json.slice(start, at))}</span>,
    );
  }
  return [parts, json.slice(at)];
}

/** Moves `index` back by one if it would split a surrogate pair. */
function characterStart(text: string, index: number): number {
  return /[\udc00-\udfff]/.test(text.charAt(index)) ? index - 1 : index;
}

function hexDump(bytes: Uint8Array, offset: number): string {
  const printable = (byte: number): string => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".");
  const lines = hexLines(bytes).map((hex, i) => {
    const at = i * HEX_COLUMNS;
    const text = Array.from(bytes.subarray(at, at + HEX_COLUMNS), printable).join("");
    return `${(offset + at).toString(16).padStart(6, "0")}  ${hex.padEnd(3 * HEX_COLUMNS)} ${text}`;
  });
  return lines.join("\n");
}

function download(value: Uint8Array, key: Key): void {
  const name = /[\w.-]{1,100}$/.exec(key.slice(-100))?.[0] ?? "value";
  saveFile(name, [value]).catch((error) => toast(`The download failed: ${messageOf(error)}`, "danger"));
}
