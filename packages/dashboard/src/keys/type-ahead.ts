/** Finds a row by the first letters of its name, as a file manager does. */
import { bytesFromLatin1, decodeUtf8 } from "@quorate/base";
import type { Row } from "./tree.ts";

/** A letter that is typed after a longer pause than this starts a new search. */
const PAUSE_MS = 1_000;

export class TypeAhead {
  #typed = "";
  #lastMs = 0;

  /** Handles a typed letter while the row at `index` is active. Returns the index of the matching row, or -1. */
  type(letter: string, nowMs: number, rows: readonly Row[], index: number): number {
    const lower = letter.toLowerCase();
    const before = nowMs - this.#lastMs < PAUSE_MS ? this.#typed : "";
    this.#typed = before + lower;
    this.#lastMs = nowMs;
    const found = before === "" ? -1 : find(rows, this.#typed, index);
    // Typing the same letter repeatedly cycles through the names that start with it.
    return found < 0 && before.replaceAll(lower, "") === "" ? find(rows, lower, index + 1) : found;
  }

  reset(): void {
    this.#typed = "";
  }
}

/** Finds the first row whose name begins with `start`. The search begins at index `from`, and wraps around. */
function find(rows: readonly Row[], start: string, from: number): number {
  const matches = (row: Row): boolean =>
    "name" in row && (decodeUtf8(bytesFromLatin1(row.name)) ?? row.name).toLowerCase().startsWith(start);
  const next = rows.findIndex((row, i) => i >= from && matches(row));
  return next >= 0 ? next : rows.findIndex(matches);
}
