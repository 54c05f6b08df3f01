/**
 * Keys as answers tell of them, taken in the order of their revisions, for C2: each answer must agree with those before it. What took effect
 * without an answer has taken a revision that no answer accounts for; only then can a key be something else than the last answer said.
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
import { nameOperation, pointAt, showBytes } from "./describe.ts";
import { isSameKv } from "./difference.ts";

/** Other operations that a sentence names. */
const MAX_SHOWN = 3;

/** A write or a linearizable read with an answer. */
export type Told = {
  /** Its place in the history. */
  readonly at: number;
  readonly operation: Operation;
  readonly revision: number;
  /** It made its revision. */
  readonly isChange: boolean;
  /** Its revision is too old for what was known when it was called: it comes behind that. */
  readonly isStale: boolean;
};

/** A key that is there, as far as answers tell: what nobody was told of is undefined. */
type ToldKv = { readonly [Field in Exclude<keyof KeyValue, "key">]?: KeyValue[Field] | undefined };

/** What a key was as of a revision; `kv` undefined: it was not there. */
type ToldKey = { readonly kv: ToldKv | undefined; readonly revision: number };
const NEVER_THERE: ToldKey = { kv: undefined, revision: 1 };

/** A write without an answer. */
type Lost = { readonly at: number; readonly write: ReturnType<typeof writesIn>[number]; readonly interval: Interval };

export class ToldKeys {
  readonly #history: History;
  readonly #lost: readonly Lost[];
  readonly #keys = new Map<string, ToldKey>();
  /** Revisions that answered writes have made. */
  readonly #made = new Set<number>();
  #newest = 1;
  /** The newest revision that no answered write has made. */
  #unexplained = 0;
  /** For each key with a value and a lease that only lost writes can have put: the revisions that did. */
  readonly #puts = new Map<string, Set<number>>();
  #contradiction: string | undefined;

  constructor(history: History) {
    this.#history = history;
    this.#lost = history.operations.flatMap((operation, at) => {
      const writes = isAnswered(operation) ? [] : writesIn(operation.call);
      return writes.map((write) => ({ at, write, interval: keysOf(write.request) }));
    });
  }

  /** Takes the next answer, and says what is wrong with the first that cannot be true. */
  take(told: Told): string | undefined {
    const { operation, revision, isChange, isStale } = told;
    const parts = partsOf(operation);
    const conditions = conditionsOf(operation);
    if (isStale || (isChange && this.#made.has(revision))) {
      const [key] = [...parts.flatMap(({ call }) => this.#touched(call)), ...conditions.map(keyOf)];
      if (key !== undefined) this.#contradict(key, told);
      return this.#contradiction;
    }
    const before = isChange ? revision - 1 : revision;
    if (before > this.#newest) this.#unexplained = before;
    this.#newest = Math.max(this.#newest, revision);
    if (isChange) this.#made.add(revision);
    for (const condition of conditions) if (!this.#mayBe(condition, told)) this.#contradict(keyOf(condition), told);
    for (const { call, answer } of parts) {
      if (call.kind === "put") this.#put(call.request, answer, told);
      else if (call.kind === "deleteRange") this.#delete(call, answer, told);
      else if (call.kind === "range" && answer?.kind === "range" && isWhole(call.request))
        this.#seeAll(call, answer.response.kvs, told);
    }
    return this.#contradiction;
  }

  #contradict(key: string, told: Told): void {
    const { kv, revision } = this.#of(key);
    const value = kv?.value === undefined ? "something" : showBytes(kv.value);
    const state = kv === undefined ? "not there" : `${value}, modified at ${kv.modRevision}`;
    const lost = [...new Set(this.#lostWrites(key, told).map(({ at }) => at))];
    const others = lost.slice(0, MAX_SHOWN).map((at) => pointAt(this.#history, at));
    const since = others.length === 0 ? "nothing" : others.join(", ");
    const name = `No order of what was done to key ${showBytes(bytesFromLatin1(key))} explains the answer to ${nameOperation(this.#history, told.at)}`;
    this.#contradiction ??= `${name}: by all other answers, the key was ${state} as of revision ${revision}, and ${since} without an answer could come before it.`;
  }

  #of(key: string): ToldKey {
    return this.#keys.get(key) ?? NEVER_THERE;
  }

  /** Writes without an answer that may have changed a key before an answer came. */
  #lostWrites(key: string, { operation: { returned } }: Told): Lost[] {
    const { operations } = this.#history;
    return this.#lost.filter(
      ({ at, interval }) => isWithin(interval, key) && operations[at]!.called.order < returned!.order,
    );
  }

  /** All that a key may be now: what answers say, and what lost writes and the end of its lease can have made of that. */
  #possible(key: string, told: Told): (ToldKv | undefined)[] {
    const { kv, revision } = this.#of(key);
    if (this.#unexplained <= revision) return [kv];
    const lost = this.#lostWrites(key, told).map(({ write }) => write);
    const puts = lost.flatMap((write) => (write.kind === "put" ? [lostPut(write.request)] : []));
    const hasLease = kv !== undefined && kv.lease !== 0n;
    const mayGo = hasLease || lost.some((write) => write.kind === "deleteRange" || write.request.lease !== 0n);
    return [kv, ...puts, ...(mayGo ? [undefined] : [])];
  }

  /** Whether a condition may have come out as it did. */
  #mayBe({ compare, holds }: Condition, told: Told): boolean {
    if ((compare.rangeEnd?.length ?? 0) > 0) return true;
    const field = TARGET_FIELDS[compare.target];
    return this.#possible(keyOf({ compare }), told).some((kv) => {
      if (kv === undefined) return isTrueOf(compare, []) === holds;
      return kv[field] === undefined || isTrueOf(compare, [kv as KeyValue]) === holds;
    });
  }

  #put(request: PutRequest, answer: Answer | undefined, told: Told): void {
    const key = latin1FromBytes(request.key);
    const { value, lease, prevKv, ignoreValue, ignoreLease } = request;
    const { revision } = told;
    if (prevKv && answer?.kind === "put") this.#see(key, answer.response.prevKv, told);
    const possible = this.#possible(key, told);
    const before = possible.length === 1 ? possible[0] : undefined;
    const isNew = possible.every((one) => one === undefined);
    if (isNew && (ignoreValue || ignoreLease)) this.#contradict(key, told);
    const kv = {
      value: ignoreValue ? before?.value : value,
      lease: ignoreLease ? before?.lease : lease,
      createRevision: isNew ? revision : before?.createRevision,
      modRevision: revision,
      version: isNew ? 1 : before?.version && before.version + 1,
    };
    this.#keys.set(key, { kv, revision });
  }

  #delete(call: Call & { readonly kind: "deleteRange" }, answer: Answer | undefined, told: Told): void {
    const { deleted, prevKvs } = answer?.kind === "deleteRange" ? answer.response : { deleted: -1, prevKvs: [] };
    const { rangeEnd, prevKv } = call.request;
    if (deleted === 0 || (deleted > 0 && prevKv)) this.#seeAll(call, prevKvs, told);
    if (deleted === 0) return;
    for (const key of this.#touched(call)) {
      const isGone = this.#possible(key, told).every((one) => one === undefined);
      if (isGone && deleted > 0 && rangeEnd === undefined) this.#contradict(key, told);
      this.#keys.set(key, { kv: undefined, revision: told.revision });
    }
  }

  /** Takes what was found of all keys that a request names. */
  #seeAll(call: Call, kvs: readonly KeyValue[], told: Told): void {
    const found = new Map(kvs.map((kv) => [latin1FromBytes(kv.key), kv]));
    for (const key of new Set([...this.#touched(call), ...found.keys()])) this.#see(key, found.get(key), told);
  }

  /** Takes what an answer says of a key. */
  #see(key: string, kv: KeyValue | undefined, told: Told): void {
    // The Lock and Election services write these keys, so no operation explains them.
    if (key.startsWith(QUEUE_PREFIX)) return;
    const before = this.#of(key);
    const isNew = kv !== undefined && kv.modRevision > before.revision;
    const isTrue = isNew
      ? this.#isLostPut(key, kv, told)
      : isSame(before.kv, kv) || (kv === undefined && this.#possible(key, told).includes(undefined));
    if (!isTrue) this.#contradict(key, told);
    this.#keys.set(key, { kv, revision: told.revision });
  }

  /** Whether a write without an answer can have put this: each of them took one revision at most. */
  #isLostPut(key: string, kv: KeyValue, told: Told): boolean {
    const { value, lease, modRevision } = kv;
    if (modRevision > told.revision || this.#made.has(modRevision)) return false;
    const name = JSON.stringify([key, latin1FromBytes(value), `${lease}`]);
    const revisions = this.#puts.get(name) ?? new Set<number>();
    this.#puts.set(name, revisions.add(modRevision));
    const isIt = ({ write }: Lost): boolean => write.kind === "put" && isSame(lostPut(write.request), kv);
    return revisions.size <= this.#lostWrites(key, told).filter(isIt).length;
  }

  /** The key that a request names, and all others of its interval that anything is known of. */
  #touched({ request }: Call): string[] {
    if (!("key" in request)) return [];
    const interval = keysOf(request);
    return [...new Set([interval.from, ...this.#keys.keys()])].filter((key) => isWithin(interval, key));
  }
}

/** Whether an operation has been answered for good: otherwise it may still take effect. */
function isAnswered({ answer, returned }: Operation): boolean {
  if (answer === undefined || returned === undefined || answer.kind === "unknown") return false;
  // A member that has no space may say so of what it did.
  return answer.kind !== "refused" || answer.message !== REFUSALS.noSpace;
}

function keyOf({ compare }: Pick<Condition, "compare">): string {
  return latin1FromBytes(compare.key);
}

function keysOf(request: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array | undefined }): Interval {
  return intervalOf(request.key, request.rangeEnd);
}

/** What a put leaves of which nothing more is known. */
function lostPut({ value, lease, ignoreValue, ignoreLease }: PutRequest): ToldKv {
  return { value: ignoreValue ? undefined : value, lease: ignoreLease ? undefined : lease };
}

/** Whether two views of a key agree in all that is known. */
function isSame(told: ToldKv | undefined, kv: KeyValue | undefined): boolean {
  if (told === undefined || kv === undefined) return told === kv;
  const { value = kv.value, lease = kv.lease, version = kv.version } = told;
  const { createRevision = kv.createRevision, modRevision = kv.modRevision } = told;
  return isSameKv({ key: kv.key, value, lease, createRevision, modRevision, version }, kv);
}

/** The newest of all keys of its interval, with everything. */
function isWhole({ revision, limit, keysOnly, countOnly, ...bounds }: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = bounds;
  const isBounded = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
  return revision === 0 && limit <= 0 && !keysOnly && !countOnly && !isBounded;
}
