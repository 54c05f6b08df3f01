/**
 * Random comparisons for transactions: every target with every operator, on a key or a range, with operands near what
 * the client has seen.
 */
import type { Prng } from "@quorate/base";
import { type Compare, CompareResult, CompareTarget, type CompareTargetUnion, newCompare } from "@quorate/proto";
import type { RequestInputs } from "./inputs.ts";
import { anyInterval, anyKey } from "./keys.ts";

const RESULTS = Object.values(CompareResult);
const TARGETS = Object.values(CompareTarget);
const MAX_VERSION = 4;
const NEAR_REVISIONS = 6;

export function randomCompare(random: Prng, inputs: RequestInputs): Compare {
  const interval = random.chance(0.15)
    ? anyInterval(random, inputs.keys)
    : { key: anyKey(random, inputs.keys), rangeEnd: undefined };
  const target = random.pick(TARGETS);
  const result = random.chance(0.5) ? CompareResult.EQUAL : random.pick(RESULTS);
  return newCompare({ ...interval, target, result, targetUnion: operand(random, inputs, { target, ...interval }) });
}

type Subject = { readonly target: CompareTarget; readonly key: Uint8Array };

/** Usually the key's last seen state, or zero if the client has not seen it. */
function operand(random: Prng, inputs: RequestInputs, { target, key }: Subject): CompareTargetUnion {
  const { seen, values, leases } = inputs;
  const pair = seen.pair(key);
  const asSeen = random.chance(0.75);
  const near = Math.max(0, seen.revision - random.below(NEAR_REVISIONS));
  switch (target) {
    case CompareTarget.VERSION:
      return { kind: "version", value: asSeen ? (pair?.version ?? 0) : random.below(MAX_VERSION) };
    case CompareTarget.CREATE:
      return { kind: "createRevision", value: asSeen ? (pair?.createRevision ?? 0) : near };
    case CompareTarget.MOD:
      return { kind: "modRevision", value: asSeen ? (pair?.modRevision ?? 0) : near };
    case CompareTarget.VALUE:
      return { kind: "value", value: asSeen && pair !== undefined ? pair.value : values.next() };
    case CompareTarget.LEASE:
      return { kind: "lease", value: asSeen ? (pair?.lease ?? 0n) : (leases.pick(random) ?? 0n) };
  }
}
