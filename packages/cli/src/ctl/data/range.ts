/** The keys that a command works on, named as in etcdctl: `KEY`, `KEY END`, `--prefix KEY` or `--from-key KEY`. */
import type { Entry, KeyRange } from "@quorate/client";
import type { Flag, ValuesOf } from "../command.ts";
import { usageError } from "../failure.ts";
import { toggle } from "../values.ts";

type RangeFlags = Record<"prefix" | "fromKey", Flag<boolean>>;

export const RANGE_FLAGS: RangeFlags = {
  prefix: toggle("all keys that start with the key"),
  fromKey: toggle("all keys from the key on"),
};

export function rangeOf<Key extends string | Uint8Array>(
  [key, end]: readonly Key[],
  { prefix, fromKey }: ValuesOf<RangeFlags>,
): KeyRange {
  if (key === undefined) throw usageError("the key is missing");
  if (Number(prefix) + Number(fromKey) + Number(end !== undefined) > 1)
    throw usageError("give only one of --prefix, --from-key and the end of a range");
  if (prefix) return { prefix: key };
  return fromKey || end !== undefined ? { from: key, to: end } : { key };
}

/** An entry as --json prints it. */
export function entryJson(entry: Entry, hasValue = true): object {
  const { keyBytes: key, value, createRevision, modRevision, version, lease } = entry;
  return { key, value: hasValue ? value : undefined, createRevision, modRevision, version, lease };
}
