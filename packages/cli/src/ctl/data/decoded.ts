/** Prints entries for `get --decode`. The output is meant for people, so control characters are always escaped. */
import { latin1FromBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { decodeValue, jsonOfTree, textOfTree } from "@quorate/decode";
import { printable } from "@quorate/flags";
import type { Output } from "../output.ts";
import { jsonOf, shown, shownLines } from "../text.ts";
import { entryJson } from "./entries.ts";

export type DecodedOptions = { readonly hasKeys: boolean; readonly showsSecrets: boolean };

export async function printDecoded(out: Output, entries: readonly Entry[], options: DecodedOptions): Promise<void> {
  for (const entry of entries) {
    const decoded = await decodeValue(entry.value, latin1FromBytes(entry.keyBytes));
    if (out.isJson) {
      const fields = decoded && { format: decoded.label, notice: decoded.notice };
      const json = { ...entryJson(entry, !decoded), ...fields, decoded: decoded && jsonOfTree(decoded.tree, options) };
      out.line(printable(jsonOf(json)));
    } else {
      if (options.hasKeys) out.line(shown(entry.keyBytes));
      if (decoded !== undefined) {
        const hint = decoded.hasSecrets && !options.showsSecrets ? "--show-secrets prints what is hidden." : undefined;
        for (const note of [decoded.label, decoded.notice, hint]) if (note !== undefined) out.line(`# ${shown(note)}`);
      }
      out.value(shownLines(decoded === undefined ? entry.value : textOfTree(decoded.tree, options)).replace(/\n$/, ""));
    }
    // Flush after each entry, because decompression can make a page of small values a thousand times larger.
    await out.flush();
  }
}
