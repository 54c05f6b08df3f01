/**
 * Counts the heap of the header fields that open calls keep. Calls share whole lists, and lists share the fields of the
 * HPACK table, so each counts only while it has a user, and only once.
 */
import { STATIC_TABLE } from "./hpack/static-table.ts";
import type { Metadata } from "./metadata.ts";

/** A field without its text, and a list's reference to it. */
const FIELD_BYTES = 90;
const REFERENCE_BYTES = 16;

// All connections share the fields of the static table, so none of them pays for these.
for (const field of STATIC_TABLE) if (field !== undefined) field.users = 1;

/** Adds or removes a user of `metadata`. Returns the resulting change of the heap. */
export function useHeaders(metadata: Metadata, change: 1 | -1): number {
  const { fields } = metadata;
  const firstOrLast = change > 0 ? 1 : 0;
  metadata.users += change;
  if (metadata.users !== firstOrLast) return 0;
  let bytes = REFERENCE_BYTES * fields.length;
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    field.users += change;
    if (field.users === firstOrLast) bytes += FIELD_BYTES + field.name.length + field.value.length;
  }
  return change * bytes;
}
