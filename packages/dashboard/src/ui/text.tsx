/** Displays user-supplied text. It is isolated, so that right-to-left text cannot reorder the text around it. */
import { encodeUtf8 } from "@quorate/proto";
import { ESCAPE, escapeBytes, escapeOuterSpaces, escapeText } from "./bytes.ts";

const COMMAND = /`((?:quorate|member|systemctl|journalctl|kubectl|docker|df|ss|ping) [^`]+)`/;

/** A key or a short value, with its escapes marked. */
export function Bytes({ value }: { readonly value: Uint8Array | string }) {
  const parts = escapeOuterSpaces(escapeBytes(typeof value === "string" ? encodeUtf8(value) : value)).split(ESCAPE);
  return (
    <bdi class="bytes" dir="ltr">
      {parts.map((part, i) => (i % 2 === 0 ? part : <span class="escape">{part}</span>))}
    </bdi>
  );
}

/** The name of a member or a user. */
export function Name({ value }: { readonly value: string }) {
  return <bdi class="name">{escapeOuterSpaces(escapeText(value))}</bdi>;
}

/**
 * A sentence that was written for a terminal, with its commands set as code. The sentence may also quote a name or a
 * key, so backticks around anything else are kept.
 */
export function Prose({ text }: { readonly text: string }) {
  const parts = escapeText(text).split(COMMAND);
  return <>{parts.map((part, i) => (i % 2 === 0 ? part : <code>{part}</code>))}</>;
}

/** Shows each URL on a line of its own. A long URL may wrap, but never inside its port number. */
export function Urls({ values }: { readonly values: readonly string[] }) {
  return (
    <>
      {values.map((url) => {
        const [start, port] = escapeText(url).split(/(:\d{1,5}\/?)$/);
        return (
          <div key={url} class="mono name">
            {start}
            <span class="url-port">{port}</span>
          </div>
        );
      })}
    </>
  );
}
