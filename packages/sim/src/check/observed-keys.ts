/**
 * The state of the keys according to the responses, for C2. Responses are added in revision order, and each must agree
 * with the earlier ones. A write that took effect without a response leaves a revision that no response accounts for.
 * Only after such a gap may a key differ from what was last observed.
 */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { KeyValue, PutRequest, RangeRequest } from "@quorate/proto";
import type { Answer, Call, History, Operation } from "../history/history.ts";
import { QUEUE_PREFIX } from "../history/service-call.ts";
import { type Condition, conditionsOf, partsOf, writesIn } from "../history/txn-parts.ts";
import type { Interval } from "../model/keyspace.ts";
import { isTrueOf, TARGET_FIELDS } from "../model/model-path.ts";
import { intervalOf, isWithin } from "../model/model-range.ts";
import { REFUSALS } from "../model/model-result.ts";
import { nameOperation, shortName, showBytes } from "./describe.ts";
import { isSameKv } from "./difference.ts";

/** How many other operations a message names. */
const MAX_SHOWN = 3;

/** A write or a linearizable read that succeeded. */
export type Observation = {
  /** Its index in the history. */
  readonly at: number;
  readonly operation: Operation;
  readonly revision: number;
  /** It created its revision. */
  readonly isChange: boolean;
  /** Its revision is too old for what had been returned before its call. It is sorted after those responses. */
  readonly isStale: boolean;
};

/** An existing key. Fields that no response has revealed are undefined. */
type ObservedKv = { readonly [Field in Exclude<keyof KeyValue, "key">]?: KeyValue[Field] | undefined };

/** A key's state at a revision. `kv` is undefined if it did not exist. */
type ObservedKey = { readonly kv: ObservedKv | undefined; readonly revision: number };
const ABSENT: ObservedKey = { kv: undefined, revision: 1 };

/** A write with an unknown outcome. */
type UnknownWrite = {
  readonly at: number;
  readonly write: ReturnType<typeof writesIn>[number];
  readonly interval: Interval;
};

export class ObservedKeys {
  readonly #history: History;
  readonly #unknownWrites: readonly UnknownWrite[];
  readonly #keys = new Map<string, ObservedKey>();
  /** The revisions that acknowledged writes have created. */
  readonly #created = new Set<number>();
  #newest = 1;
  /** The newest revision that no acknowledged write has created. */
  #unexplained = 0;
  /** By key, value and lease: the revisions at which writes with an unknown outcome must have put them. */
  readonly #puts = new Map<string, Set<number>>();
  #contradiction: string | undefined;

  constructor(history: History) {
    this.#history = history;
    this.#unknownWrites = history.operations.flatMap((operation, at) => {
      const writes = isAnswered(operation) ? [] : writesIn(operation.call);
      return writes.map((write) => ({ at, write, interval: keysOf(write.request) }));
    });
  }

  /** Adds the next response. Returns a description of the first contradiction, if there is one. */
  take(observed: Observation): string | undefined {
    const { operation, revision, isChange, isStale } = observed;
    const parts = partsOf(operation);
    const conditions = conditionsOf(operation);
    if (isStale || (isChange && this.#created.has(revision))) {
      const [key] = [...parts.flatMap(({ call }) => this.#touched(call)), ...conditions.map(keyOf)];
      if (key !== undefined) this.#contradict(key, observed);
      return this.#contradiction;
    }
    const before = isChange ? revision - 1 : revision;
    if (before > this.#newest) this.#unexplained = before;
    this.#newest = Math.max(this.#newest, revision);
    if (isChange) this.#created.add(revision);
    for (const condition of conditions)
      if (!this.#mayBe(condition, observed)) this.#contradict(keyOf(condition), observed);
    for (const { call, answer } of parts) {
      if (call.kind === "put") this.#put(call.request, answer, observed);
      else if (call.kind === "deleteRange") this.#delete(call, answer, observed);
      else if (call.kind === "range" && answer?.kind === "range" && isWhole(call.request))
        this.#seeAll(call, answer.response.kvs, observed);
    }
    return this.#contradiction;
  }

  #contradict(key: string, observed: Observation): void {
    const { kv, revision } = this.#of(key);
    const value = kv?.value === undefined ? "something" : showBytes(kv.value);
    const state = kv === undefined ? "not there" : `${value}, modified at ${kv.modRevision}`;
    const lost = [...new Set(this.#unknownWritesTo(key, observed).map(({ at }) => at))];
    const others = lost.slice(0, MAX_SHOWN).map((at) => shortName(this.#history, at));
    const since = others.length === 0 ? "nothing" : others.join(", ");
    const name = `No order of what was done to key ${showBytes(bytesFromLatin1(key))} explains the answer to ${nameOperation(this.#history, observed.at)}`;
    this.#contradiction ??= `${name}: by all other answers, the key was ${state} as of revision ${revision}, and ${since} without an answer could come before it.`;
  }

  #of(key: string): ObservedKey {
    return this.#keys.get(key) ?? ABSENT;
  }

  /** The writes with an unknown outcome that may have changed a key before this response. */
  #unknownWritesTo(key: string, { operation: { returned } }: Observation): UnknownWrite[] {
    const { operations } = this.#history;
    return this.#unknownWrites.filter(
      ({ at, interval }) => isWithin(interval, key) && operations[at]!.called.order < returned!.order,
    );
  }

  /** All possible states of a key: the observed one, and what unknown writes or the end of its lease may have left. */
  #possible(key: string, observed: Observation): (ObservedKv | undefined)[] {
    const { kv, revision } = this.#of(key);
    if (this.#unexplained <= revision) return [kv];
    const lost = this.#unknownWritesTo(key, observed).map(({ write }) => write);
    const puts = lost.flatMap((write) => (write.kind === "put" ? [unknownPut(write.request)] : []));
    const hasLease = kv !== undefined && kv.lease !== 0n;
    const mayGo = hasLease || lost.some((write) => write.kind === "deleteRange" || write.request.lease !== 0n);
    return [kv, ...puts, ...(mayGo ? [undefined] : [])];
  }

  /** Whether a comparison can have had the reported result. */
  #mayBe({ compare, holds }: Condition, observed: Observation): boolean {
    if ((compare.rangeEnd?.length ?? 0) > 0) return true;
    const field = TARGET_FIELDS[compare.target];
    return this.#possible(keyOf({ compare }), observed).some((kv) => {
      if (kv === undefined) return isTrueOf(compare, []) === holds;
      return kv[field] === undefined || isTrueOf(compare, [kv as KeyValue]) === holds;
    });
  }

  #put(request: PutRequest, answer: Answer | undefined, observed: Observation): void {
    const key = latin1FromBytes(request.key);
    const { value, lease, prevKv, ignoreValue, ignoreLease } = request;
    const { revision } = observed;
    if (prevKv && answer?.kind === "put") this.#see(key, answer.response.prevKv, observed);
    const possible = this.#possible(key, observed);
    const before = possible.length === 1 ? possible[0] : undefined;
    const isNew = possible.every((one) => one === undefined);
    if (isNew && (ignoreValue || ignoreLease)) this.#contradict(key, observed);
    const kv = {
      value: ignoreValue ? before?.value : value,
      lease: ignoreLease ? before?.lease : lease,
      createRevision: isNew ? revision : before?.createRevision,
      modRevision: revision,
      version: isNew ? 1 : before?.version && before.version + 1,
    };
    this.#keys.set(key, { kv, revision });
  }

  #delete(call: Call & { readonly kind: "deleteRange" }, answer: Answer | undefined, observed: Observation): void {
    const { deleted, prevKvs } = answer?.kind === "deleteRange" ? answer.response : { deleted: -1, prevKvs: [] };
    const { rangeEnd, prevKv } = call.request;
    if (deleted === 0 || (deleted > 0 && prevKv)) this.#seeAll(call, prevKvs, observed);
    if (deleted === 0) return;
    for (const key of this.#touched(call)) {
      const isGone = this.#possible(key, observed).every((one) => one === undefined);
      if (isGone && deleted > 0 && rangeEnd === undefined) this.#contradict(key, observed);
      this.#keys.set(key, { kv: undefined, revision: observed.revision });
    }
  }

  /** Records the result for every key in a request's range. */
  #seeAll(call: Call, kvs: readonly KeyValue[], observed: Observation): void {
    const found = new Map(kvs.map((kv) => [latin1FromBytes(kv.key), kv]));
    for (const key of new Set([...this.#touched(call), ...found.keys()])) this.#see(key, found.get(key), observed);
  }

  /** Checks and records what a response says about a key. */
  #see(key: string, kv: KeyValue | undefined, observed: Observation): void {
    // The Lock and Election services write these keys, so no operation explains them.
    if (key.startsWith(QUEUE_PREFIX)) return;
    const before = this.#of(key);
    const isNew = kv !== undefined && kv.modRevision > before.revision;
    const isTrue = isNew
      ? this.#isUnknownPut(key, kv, observed)
      : isSame(before.kv, kv) || (kv === undefined && this.#possible(key, observed).includes(undefined));
    if (!isTrue) this.#contradict(key, observed);
    this.#keys.set(key, { kv, revision: observed.revision });
  }

  /** Whether a write with an unknown outcome can have put this. Each of them accounts for at most one revision. */
  #isUnknownPut(key: string, kv: KeyValue, observed: Observation): boolean {
    const { value, lease, modRevision } = kv;
    if (modRevision > observed.revision || this.#created.has(modRevision)) return false;
    const name = JSON.stringify([key, latin1FromBytes(value), `${lease}`]);
    const revisions = this.#puts.get(name) ?? new Set<number>();
    this.#puts.set(name, revisions.add(modRevision));
    const isIt = ({ write }: UnknownWrite): boolean => write.kind === "put" && isSame(unknownPut(write.request), kv);
    return revisions.size <= this.#unknownWritesTo(key, observed).filter(isIt).length;
  }

  /** The request's key, and all observed keys in its range. */
  #touched({ request }: Call): string[] {
    if (!("key" in request)) return [];
    const interval = keysOf(request);
    return [...new Set([interval.from, ...this.#keys.keys()])].filter((key) => isWithin(interval, key));
  }
}

/** Whether an operation has a definite outcome. Otherwise it may still take effect. */
function isAnswered({ answer, returned }: Operation): boolean {
  if (answer === undefined || returned === undefined || answer.kind === "unknown") return false;
  // A member may return NOSPACE for a write that it has applied.
  return answer.kind !== "refused" || answer.message !== REFUSALS.noSpace;
}

function keyOf({ compare }: Pick<Condition, "compare">): string {
  return latin1FromBytes(compare.key);
}

function keysOf(request: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array | undefined }): Interval {
  return intervalOf(request.key, request.rangeEnd);
}

/** What is known about a key after a put with an unknown outcome. */
function unknownPut({ value, lease, ignoreValue, ignoreLease }: PutRequest): ObservedKv {
  return { value: ignoreValue ? undefined : value, lease: ignoreLease ? undefined : lease };
}

/** Whether two states of a key agree in all known fields. */
function isSame(observed: ObservedKv | undefined, kv: KeyValue | undefined): boolean {
  if (observed === undefined || kv === undefined) return observed === kv;
  const { value = kv.value, lease = kv.lease, version = kv.version } = observed;
  const { createRevision = kv.createRevision, modRevision = kv.modRevision } = observed;
  return isSameKv({ key: kv.key, value, lease, createRevision, modRevision, version }, kv);
}

/** Whether a range returns all keys of its interval with their values, at the current revision. */
function isWhole({ revision, limit, keysOnly, countOnly, ...bounds }: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = bounds;
  const isBounded = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
  return revision === 0 && limit <= 0 && !keysOnly && !countOnly && !isBounded;
}
