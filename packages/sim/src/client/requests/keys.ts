/** The keys of a workload. They are few, in groups with common prefixes, so that ranges match several. */
import type { Prng } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";

const GROUPS = "abc";
/** Keys outside the key space's list. They are rarely written, so reads usually find nothing. */
const UNLISTED_KEYS = 3;
const UNLISTED_KEY_CHANCE = 0.06;

/** As a range end it means "no end", and as a key it is the smallest one. */
export const ZERO: Uint8Array = Uint8Array.of(0);

/** A key range, as in a request. */
export type Interval = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined };

export type KeySpace = {
  readonly prefix: string;
  readonly keys: readonly string[];
  /** Prefixes of groups of keys. */
  readonly groups: readonly string[];
};

/** @param prefix the prefix of all keys, which ends in "/". */
export function newKeySpace(prefix: string, count: number): KeySpace {
  const keys: string[] = [];
  for (let i = 0; i < Math.max(1, count); i++) {
    keys.push(`${prefix}${GROUPS[i % GROUPS.length]}/${Math.floor(i / GROUPS.length)}`);
  }
  const groups = [...GROUPS].slice(0, keys.length).map((group) => `${prefix}${group}/`);
  return { prefix, keys, groups };
}

/** A random key, rarely one that is not in `keys`. */
export function anyKey(random: Prng, { prefix, keys }: KeySpace): Uint8Array {
  if (random.chance(UNLISTED_KEY_CHANCE)) return encodeUtf8(`${prefix}strange${random.below(UNLISTED_KEYS)}`);
  return encodeUtf8(random.pick(keys));
}

/** All keys with a prefix, which ends in an ASCII character. */
export function prefixed(prefix: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = encodeUtf8(prefix);
  const rangeEnd = key.slice();
  rangeEnd[rangeEnd.length - 1]! += 1;
  return { key, rangeEnd };
}

/** A range within the key space: a key, a group, everything, or the (possibly empty) range between two keys. */
export function closedInterval(random: Prng, space: KeySpace): Interval {
  const dice = random.below(100);
  if (dice < 50) return { key: anyKey(random, space), rangeEnd: undefined };
  if (dice < 75) return prefixed(random.pick(space.groups));
  if (dice < 85) return prefixed(space.prefix);
  return { key: anyKey(random, space), rangeEnd: anyKey(random, space) };
}

/** Any range, including open-ended ones and the whole store. */
export function anyInterval(random: Prng, space: KeySpace): Interval {
  const dice = random.below(100);
  if (dice < 6) return { key: anyKey(random, space), rangeEnd: ZERO };
  if (dice < 10) return { key: ZERO, rangeEnd: ZERO };
  return closedInterval(random, space);
}
