/** The rules of the limits, and which requests they apply to. */
import { StatusCode } from "@quorate/base";
import { contains, type KeyRange } from "@quorate/mvcc";
import type { Status } from "../call/statuses.ts";
import type { Demand } from "./demand.ts";
import { isInAny, type Network } from "./networks.ts";

export type Rate = {
  /** Each of the two rates is Infinity if it is not limited. */
  readonly callsPerSecond: number;
  readonly bytesPerSecond: number;
  /** A full bucket holds the tokens that accrue in this time. */
  readonly burstMs: number;
  readonly maxQueuedCalls: number;
  readonly maxQueuedBytes: number;
  /** Whether each user or each address has its own bucket. If undefined, all matching calls share one bucket. */
  readonly per: "user" | "address" | undefined;
};

/** Each maximum is Infinity if it is not limited. */
export type Quota = { readonly range: KeyRange; readonly maxKeys: number; readonly maxBytes: number };

/** A request matches if it meets every condition. An empty list is no condition. */
export type LimitRule = {
  /** The name is unique among the rules. */
  readonly name: string;
  /** If false, the rule only reports what it would do. */
  readonly isEnforced: boolean;
  readonly users: readonly string[];
  readonly networks: readonly Network[];
  readonly prefixes: readonly KeyRange[];
  readonly only: "reads" | "writes" | undefined;
  readonly rate: Rate | undefined;
  /** The quota applies to every write in its key range, regardless of the rule's other conditions. */
  readonly quota: Quota | undefined;
};

export type LimitOutcome = "delayed" | "queue_full" | "over_quota";

export function newRate(fields: { readonly [Name in keyof Rate]?: Rate[Name] | undefined }): Rate {
  return {
    callsPerSecond: fields.callsPerSecond ?? Number.POSITIVE_INFINITY,
    bytesPerSecond: fields.bytesPerSecond ?? Number.POSITIVE_INFINITY,
    burstMs: fields.burstMs ?? 1_000,
    maxQueuedCalls: fields.maxQueuedCalls ?? 1_000,
    maxQueuedBytes: fields.maxQueuedBytes ?? 16 * 1024 * 1024,
    per: fields.per,
  };
}

export function matches({ users, networks, prefixes, only }: LimitRule, demand: Demand): boolean {
  if (users.length > 0 && !users.includes(demand.user)) return false;
  if (only === "writes" && demand.kind !== "write") return false;
  const ranges = only === "reads" && demand.kind !== "read" ? demand.listed : demand.ranges;
  if (only === "reads" && demand.kind !== "read" && ranges.length === 0) return false;
  if (prefixes.length > 0 && !anyOverlap(prefixes, ranges)) return false;
  return networks.length === 0 || isInAny(demand.address, networks);
}

function anyOverlap(prefixes: readonly KeyRange[], ranges: readonly KeyRange[]): boolean {
  for (const prefix of prefixes)
    for (const range of ranges) if (range.single ? contains(prefix, range.from) : overlaps(prefix, range)) return true;
  return false;
}

export function overlaps(a: KeyRange, b: KeyRange): boolean {
  return a.from < b.to && b.from < a.to;
}

/**
 * Returns the error for a full queue. Quorate's client matches the start of the message, and concludes that the request
 * had no effect. The same applies to the message of `overQuota`.
 */
export function queueFull({ name }: LimitRule): Status {
  const message = `quorate: rate limit exceeded: the queue of rule "${name}" is full`;
  return { code: StatusCode.ResourceExhausted, message };
}

export function overQuota({ name }: LimitRule, maximum: string): Status {
  const message = `quorate: prefix quota exceeded: rule "${name}" has ${maximum}`;
  return { code: StatusCode.ResourceExhausted, message };
}
