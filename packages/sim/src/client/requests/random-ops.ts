/** Random puts, ranges and deletes, for use alone or in a transaction. */
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import {
  type DeleteRangeRequest,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  type PutRequest,
  type RangeRequest,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import type { RequestInputs } from "./inputs.ts";
import { anyInterval, closedInterval } from "./keys.ts";
import type { Values } from "./values.ts";

const SORT_ORDERS = Object.values(SortOrder);
const SORT_TARGETS = Object.values(SortTarget);
const MAX_LIMIT = 4;
/** How far back most historical reads go. */
const PAST_REVISIONS = 20;
/** Value sizes in bytes. Each is rarer than the one before. */
const SMALL_VALUE = 200;
const LARGE_VALUE = 2_000;
const HUGE_VALUE = 20_000;

/** A unique value, occasionally a long one. */
export function randomValue(random: Prng, values: Values): Uint8Array {
  const dice = random.below(1000);
  const length =
    dice < 2 ? HUGE_VALUE : dice < 30 ? random.below(LARGE_VALUE) : dice < 130 ? random.below(SMALL_VALUE) : 0;
  return values.next("x".repeat(length));
}

export function randomPut(random: Prng, { values, leases }: RequestInputs, key: Uint8Array): PutRequest {
  const ignoreValue = random.chance(0.04);
  const ignoreLease = random.chance(0.04);
  const lease = !ignoreLease && random.chance(0.15) ? leases.pick(random) : undefined;
  const value = ignoreValue ? EMPTY_BYTES : randomValue(random, values);
  return newPutRequest({ key, value, lease: lease ?? 0n, prevKv: random.chance(0.3), ignoreValue, ignoreLease });
}

export function randomDelete(random: Prng, { keys, hasOpenDeletes }: RequestInputs): DeleteRangeRequest {
  const interval = hasOpenDeletes ? anyInterval(random, keys) : closedInterval(random, keys);
  return newDeleteRangeRequest({ ...interval, prevKv: random.chance(0.4) });
}

/** A range request with random options. */
export function randomRange(random: Prng, inputs: RequestInputs): RangeRequest {
  const isSorted = random.chance(0.3);
  return newRangeRequest({
    ...anyInterval(random, inputs.keys),
    revision: random.chance(0.3) ? randomRevision(random, inputs) : unsetNumber(random),
    limit: random.chance(0.25) ? 1 + random.below(MAX_LIMIT) : unsetNumber(random),
    sortOrder: isSorted ? random.pick(SORT_ORDERS) : SortOrder.NONE,
    sortTarget: isSorted ? random.pick(SORT_TARGETS) : SortTarget.KEY,
    serializable: random.chance(0.25),
    keysOnly: random.chance(0.1),
    countOnly: random.chance(0.08),
    ...randomBounds(random, inputs),
  });
}

/** A revision that is usually readable, and sometimes compacted or in the future. */
export function randomRevision(random: Prng, { seen }: RequestInputs): number {
  const { revision, compacted } = seen;
  const dice = random.below(100);
  if (dice < 70) return Math.max(1, compacted, revision - random.below(PAST_REVISIONS));
  if (dice < 82) return Math.max(1, compacted - 1 + random.below(3));
  if (dice < 90) return revision + 1 + random.below(2);
  return 1 + random.below(revision);
}

/** Zero, or rarely -1, which etcd treats the same in these fields. */
function unsetNumber(random: Prng): number {
  return random.chance(0.01) ? -1 : 0;
}

type Bounds = Pick<RangeRequest, "minModRevision" | "maxModRevision" | "minCreateRevision" | "maxCreateRevision">;

function randomBounds(random: Prng, { seen }: RequestInputs): Bounds {
  const bound = (): number => (random.chance(0.05) ? Math.max(1, seen.revision - random.below(PAST_REVISIONS)) : 0);
  return {
    minModRevision: bound(),
    maxModRevision: bound(),
    minCreateRevision: bound(),
    maxCreateRevision: bound(),
  };
}
