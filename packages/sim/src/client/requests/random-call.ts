/**
 * Random requests of all kinds of the KV and Lease services. Most are based on what the client has seen, so that they
 * match something. A few are invalid on purpose, to test errors.
 */
import type { Prng } from "@quorate/base";
import {
  newCompactionRequest,
  newLeaseKeepAliveRequest,
  newLeaseRevokeRequest,
  newLeaseTimeToLiveRequest,
} from "@quorate/proto";
import type { Call } from "../../history/history.ts";
import { weighted } from "../../plan/draw.ts";
import type { RequestInputs } from "./inputs.ts";
import { INVALID_CHANCE, invalidate } from "./invalidate.ts";
import { anyKey } from "./keys.ts";
import { randomDelete, randomPut, randomRange, randomRevision } from "./random-ops.ts";
import { randomTxn } from "./random-txn.ts";

type Kind = Call["kind"];

/** The weight of each kind, roughly in percent. */
export type Weights = Readonly<Partial<Record<Kind, number>>>;

const ALL_KINDS: Weights = {
  put: 28,
  range: 26,
  txn: 26,
  deleteRange: 7,
  compact: 2,
  leaseGrant: 4,
  leaseKeepAlive: 3,
  leaseTimeToLive: 2,
  leaseRevoke: 2,
};

/** The side requests of every profile: mostly reads, and some writes. */
export const SIDE_KINDS: Weights = { range: 60, put: 25, txn: 12, compact: 3 };

const TTL_SECONDS = { min: 1, max: 20 };
/** How far a compaction is from the last seen revision: usually before it, and occasionally in the future. */
const COMPACT_BEHIND = 60;
const COMPACT_AHEAD = 50;

/** A random request, which is occasionally invalid. */
export function randomCall(random: Prng, inputs: RequestInputs, weights: Weights = ALL_KINDS): Call {
  const call = callOf(weighted(random, Object.entries(weights) as [Kind, number][]), random, inputs);
  return random.chance(INVALID_CHANCE) ? invalidate(random, call, inputs.values) : call;
}

function callOf(kind: Kind, random: Prng, inputs: RequestInputs): Call {
  const { keys, leases } = inputs;
  switch (kind) {
    case "range":
      return { kind, request: randomRange(random, inputs) };
    case "put":
      return { kind, request: randomPut(random, inputs, anyKey(random, keys)) };
    case "deleteRange":
      return { kind, request: randomDelete(random, inputs) };
    case "txn":
      return { kind, request: randomTxn(random, inputs) };
    case "compact":
      return {
        kind,
        request: newCompactionRequest({ revision: compactAt(random, inputs), physical: random.chance(0.3) }),
      };
    case "leaseGrant":
      return { kind, request: leases.randomGrant(random, TTL_SECONDS) };
    case "leaseRevoke":
      return { kind, request: newLeaseRevokeRequest({ ID: leases.pick(random) ?? 1n }) };
    case "leaseKeepAlive":
      return { kind, request: newLeaseKeepAliveRequest({ ID: leases.pick(random) ?? 1n }) };
    case "leaseTimeToLive":
      return { kind, request: newLeaseTimeToLiveRequest({ ID: leases.pick(random) ?? 1n, keys: random.chance(0.5) }) };
  }
}

function compactAt(random: Prng, inputs: RequestInputs): number {
  const { revision } = inputs.seen;
  if (random.chance(0.08)) return revision + 1 + random.below(COMPACT_AHEAD);
  if (random.chance(0.25)) return randomRevision(random, inputs);
  return Math.max(1, revision - random.below(COMPACT_BEHIND));
}
