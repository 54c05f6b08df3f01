/** The keys that a command works on, named as in etcdctl: `KEY`, `KEY END`, `--prefix KEY` or `--from-key KEY`. */
import type { KeyRange } from "@quorate/client";
import { usageError } from "../failure.ts";
import { type Flag, toggle, type ValuesOf } from "../values.ts";

type RangeFlags = Record<"prefix" | "fromKey", Flag<boolean>>;

export const RANGE_FLAGS: RangeFlags = {
  prefix: toggle("all keys that start with the key"),
  fromKey: toggle("all keys from the key on"),
};

/** A --prefix flag without effect, for commands such as `ls` whose argument is always a prefix. */
export const ALWAYS_PREFIX: Flag<boolean> = toggle("has no effect", { isHidden: true });

export function rangeOf(
  [key, end]: readonly (string | Uint8Array)[],
  { prefix, fromKey }: ValuesOf<RangeFlags>,
): KeyRange {
  if (key === undefined) throw usageError("the key is missing");
  if (Number(prefix) + Number(fromKey) + Number(end !== undefined) > 1)
    throw usageError("give only one of --prefix, --from-key and the end of a range");
  if (prefix) return { prefix: key };
  return fromKey || end !== undefined ? { from: key, to: end } : { key };
}
