/** The separator that divides keys into folders. The browser remembers the choice for each member's address. */
import { signal } from "@preact/signals";
import { MEMBER_URL } from "../frame/connection.ts";
import { readStored, writeStored } from "../frame/storage.ts";
import type { Key } from "./intervals.ts";

const STORED = `quorate.separator ${MEMBER_URL}`;

/** The current separator. If it is empty, keys are shown as a flat list. */
export const separator = signal<Key>(readStored("localStorage", STORED) ?? "/");

export function chooseSeparator(chosen: Key): void {
  separator.value = chosen;
  writeStored("localStorage", STORED, chosen);
}
