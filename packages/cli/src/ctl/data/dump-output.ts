/** Prints JSON Lines for `load`, in such a way that `load` refuses the output of a command that did not finish. */
import { FAILED_DUMP } from "@quorate/client";
import type { Output } from "../output.ts";
import { jsonOf } from "../text.ts";

const LINE_END = "}\n";

/**
 * Prints one line for each record. If reading a page fails, the last line says so. A killed process cannot add that
 * line, so the end of each page's last line is held back until the next page is ready. That line is then not valid
 * JSON. With `marksEmpty`, a failure before the first record gets its line too.
 */
export async function printRecords(
  out: Output,
  pages: AsyncIterable<readonly object[]>,
  { marksEmpty }: { readonly marksEmpty: boolean },
): Promise<void> {
  let held = "";
  try {
    for await (const records of pages) {
      if (out.isTerminal) for (const record of records) out.json(record);
      else {
        out.value(held + records.map(jsonOf).join("\n").slice(0, -1), true);
        held = LINE_END;
      }
      await out.flush();
    }
  } catch (error) {
    if (!out.isTerminal && (marksEmpty || held !== "")) out.value(`${held}${jsonOf(FAILED_DUMP)}\n`, true);
    throw error;
  }
  if (held !== "") out.value(held, true);
}
