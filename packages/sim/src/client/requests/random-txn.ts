/**
 * Random transactions, nested up to a depth of three. No branch puts a key twice, or both puts and deletes it: each key
 * is handed out once, and one group may be reserved for range deletes. invalidate.ts breaks that rule on purpose.
 */
import type { Prng } from "@quorate/base";
import {
  encodeUtf8,
  newDeleteRangeRequest,
  newTxnRequest,
  type RequestOp,
  type RequestOpRequest,
  type TxnRequest,
} from "@quorate/proto";
import { shuffled } from "../../plan/draw.ts";
import type { RequestInputs } from "./inputs.ts";
import { prefixed, ZERO } from "./keys.ts";
import { randomCompare } from "./random-compare.ts";
import { randomPut, randomRange, randomRevision } from "./random-ops.ts";

export const MAX_DEPTH = 3;
/** At the top level. Nested transactions have fewer. */
const MAX_OPS = 4;
/** The number of comparisons is picked from this list. Most transactions have one, so that many succeed. */
const COMPARES = [0, 0, 1, 1, 1, 1, 1, 1, 2, 2, 3];
/** The chance that both branches are empty. etcd serves such a transaction as a serializable read. */
const EMPTY_CHANCE = 0.015;

/** The keys that a branch may still write, and the group that it may delete. */
type KeyPool = { readonly left: string[]; readonly deleted: string | undefined };

export function randomTxn(random: Prng, inputs: RequestInputs): TxnRequest {
  return level(random, inputs, 1, () => newKeyPool(random, inputs));
}

function level(random: Prng, inputs: RequestInputs, depth: number, pool: () => KeyPool): TxnRequest {
  const compare = Array.from({ length: random.pick(COMPARES) }, () => randomCompare(random, inputs));
  if (depth === 1 && random.chance(EMPTY_CHANCE)) return newTxnRequest({ compare });
  const ops = (): RequestOp[] => {
    const branchPool = pool();
    const count = random.below(MAX_OPS - depth + 1) + (depth === 1 ? 1 : 0);
    return Array.from({ length: count }, () => ({ request: randomOp(random, inputs, depth, branchPool) }));
  };
  const success = ops();
  const failure = random.chance(0.6) ? ops() : [];
  return newTxnRequest({ compare, success, failure });
}

function randomOp(random: Prng, inputs: RequestInputs, depth: number, pool: KeyPool): RequestOpRequest {
  const dice = random.below(100);
  if (dice < 15 && depth < MAX_DEPTH) {
    return { kind: "requestTxn", value: level(random, inputs, depth + 1, () => pool) };
  }
  if (dice < 55) {
    const key = pool.left.pop();
    if (key !== undefined) return { kind: "requestPut", value: randomPut(random, inputs, encodeUtf8(key)) };
  } else if (dice < 72) {
    const interval = deletedInterval(random, inputs, pool);
    if (interval !== undefined) {
      const value = newDeleteRangeRequest({ ...interval, prevKv: random.chance(0.4) });
      return { kind: "requestDeleteRange", value };
    }
  }
  return { kind: "requestRange", value: innerRange(random, inputs) };
}

function deletedInterval(
  random: Prng,
  { keys, hasOpenDeletes }: RequestInputs,
  { left, deleted }: KeyPool,
): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined } | undefined {
  // etcd's check for duplicate keys takes an open range end literally, so this range overlaps no put.
  if (hasOpenDeletes && random.chance(0.08)) return { key: encodeUtf8(random.pick(keys.keys)), rangeEnd: ZERO };
  if (deleted !== undefined && random.chance(0.6)) return prefixed(deleted);
  const key = left.pop();
  return key === undefined ? undefined : { key: encodeUtf8(key), rangeEnd: undefined };
}

/** Ranges in a transaction use the current revision more often, because a bad revision fails the whole transaction. */
function innerRange(random: Prng, inputs: RequestInputs): ReturnType<typeof randomRange> {
  const revision = random.chance(0.1) ? randomRevision(random, inputs) : 0;
  return { ...randomRange(random, inputs), revision };
}

function newKeyPool(random: Prng, { keys }: RequestInputs): KeyPool {
  const deleted = random.chance(0.25) ? random.pick(keys.groups) : undefined;
  const left = keys.keys.filter((key) => deleted === undefined || !key.startsWith(deleted));
  return { left: shuffled(random, left), deleted };
}
