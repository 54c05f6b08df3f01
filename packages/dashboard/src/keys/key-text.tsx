/** A key as text. The first page needs this, so it must import no other code of the Keys view. */
import { bytesFromLatin1 } from "@quorate/base";
import { Bytes } from "../ui/text.tsx";
import type { Key } from "./intervals.ts";

/** Longer keys are truncated for display, because a key can be as long as a value. */
const MAX_SHOWN_BYTES = 1_000;

export function KeyText({ path }: { readonly path: Key }) {
  return (
    <>
      <Bytes value={bytesFromLatin1(path.slice(0, MAX_SHOWN_BYTES))} />
      {path.length > MAX_SHOWN_BYTES && <span class="muted">{"\u2026"}</span>}
    </>
  );
}
