/** The keys that a command works on, named as in etcdctl: `KEY`, `KEY END`, `--prefix KEY` or `--from-key KEY`. */
import { decodeUtf8 } from "@quorate/base";
import type { KeyRange } from "@quorate/client";
import type { Context } from "../command.ts";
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

/** Refuses a range that begins before every key, because an unset variable in a script looks the same. */
export function checkRangeStart(
  { isNamedEtcdctl }: Context,
  { prefix, from, to }: KeyRange,
  { yes }: { readonly yes: boolean },
): void {
  const isFromLowestKey = textOf(prefix) === "" || textOf(from) === "" || textOf(from) === "\0";
  if (!isFromLowestKey || yes || isNamedEtcdctl) return;
  const covered = to === undefined ? "the whole keyspace" : "every key before its end";
  throw usageError(`the range covers ${covered}, as it would with an unset variable; if you mean that, add --yes`);
}

function textOf(key: KeyRange["from"]): string | undefined {
  return key instanceof Uint8Array ? decodeUtf8(key) : key;
}
