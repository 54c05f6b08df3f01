/** Prints entries and events: as tables on a terminal, as etcdctl's lines in a pipe, or as JSON. */
import { idToHex } from "@quorate/base";
import type { Entry, WatchEvent } from "@quorate/client";
import type { Output } from "../output.ts";
import { jsonBytes } from "../text.ts";

const PAGE_ENTRIES = 1_000;
const PAGE_BYTES = 1024 * 1024;

export type Change = Pick<WatchEvent, "type" | "previous"> & { readonly entry: Entry };

/** Groups entries, so that they are printed in few writes and in bounded memory. */
export async function* inPages(entries: AsyncIterable<Entry>): AsyncGenerator<Entry[], void> {
  let page: Entry[] = [];
  let bytes = 0;
  for await (const entry of entries) {
    page.push(entry);
    bytes += entry.keyBytes.length + entry.value.length;
    if (page.length < PAGE_ENTRIES && bytes < PAGE_BYTES) continue;
    yield page;
    page = [];
    bytes = 0;
  }
  if (page.length > 0) yield page;
}

export function entryJson(entry: Entry, hasValue = true): object {
  const { keyBytes, createRevision, modRevision, version, lease } = entry;
  const value = hasValue ? jsonBytes(entry.value) : undefined;
  return { key: jsonBytes(keyBytes), value, createRevision, modRevision, version, lease };
}

export function printPair(out: Output, { keyBytes, value }: Entry): void {
  out.line(keyBytes);
  out.value(value);
}

/** Prints keys without their values, and returns their number. */
export async function printKeys(out: Output, entries: AsyncIterable<Entry>): Promise<number> {
  const addRows = out.pagedTable(["KEY", "VERSION", "REVISION", "LEASE"]);
  let count = 0;
  for await (const page of inPages(entries)) {
    count += page.length;
    if (out.isJson) for (const entry of page) out.json(entryJson(entry, false));
    else if (!out.isTable) for (const { keyBytes } of page) out.line(keyBytes);
    else
      addRows(page.map((one) => [one.keyBytes, one.version, one.modRevision, one.lease ? leaseText(one.lease) : ""]));
    await out.flush();
  }
  return count;
}

export function leaseText(lease: bigint): string {
  return idToHex(BigInt.asUintN(64, lease));
}

export function changeOf(event: WatchEvent): Change {
  return { type: event.type, previous: event.previous, entry: event };
}

export function changeJson({ type, entry, previous }: Change): object {
  const fields = type === "put" ? entryJson(entry) : { key: jsonBytes(entry.keyBytes), modRevision: entry.modRevision };
  return { type, ...fields, previous: previous && entryJson(previous) };
}

/** Returns a function that prints more rows of one table of changes. */
export function changeTable(out: Output, hasPrevious: boolean): (changes: readonly Change[]) => void {
  const addRows = out.pagedTable(["REVISION", "EVENT", "KEY", "VALUE", ...(hasPrevious ? ["PREVIOUS"] : [])]);
  // Pad PUT to the width of DELETE, so that the columns do not shift at the first deletion.
  const nameOf = ({ type }: Change): string => type.toUpperCase().padEnd(out.isTable ? "DELETE".length : 0);
  return (changes) =>
    addRows(
      changes.map((change) => {
        const { modRevision, keyBytes, value } = change.entry;
        return [modRevision, nameOf(change), keyBytes, value, ...(hasPrevious ? [change.previous?.value ?? ""] : [])];
      }),
    );
}
