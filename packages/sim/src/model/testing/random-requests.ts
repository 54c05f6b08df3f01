/**
 * Random requests of all kinds, over few keys so that they interact. Some fail validation, as some of any client's do.
 */
import { bytesFromLatin1, EMPTY_BYTES, type Prng } from "@quorate/base";
import {
  AlarmAction,
  AlarmType,
  type Compare,
  type CompareTargetUnion,
  type DeleteRangeRequest,
  type InternalRaftRequestBody,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";

/** Some keys are prefixes of others, and some contain the smallest or the largest byte. */
const KEYS = ["a", "ab", "abc", "b", "b\0", "ba", "c", "d/1", "d/2", "d/3", "\xff", "\xff\xff"];
const LEASES = [1n, 2n, 3n, -4n, 5n];
const MAX_DEPTH = 3;

/** The revisions near which requests are drawn. */
export type Revisions = { readonly revision: number; readonly compactRevision: number };

export class RandomRequests {
  readonly #prng: Prng;
  #values = 0;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** The body of a log entry. */
  body(revisions: Revisions): InternalRaftRequestBody {
    const prng = this.#prng;
    const kind = prng.below(20);
    if (kind < 7) return { kind: "put", value: this.put() };
    if (kind < 9) return { kind: "deleteRange", value: this.deleteRange() };
    if (kind < 14) return { kind: "txn", value: this.txn(revisions, 0) };
    if (kind < 16)
      return { kind: "leaseGrant", value: { ID: prng.pick(LEASES), TTL: prng.pick([-1, 0, 1, 60, 1e10]) } };
    if (kind < 18) return { kind: "leaseRevoke", value: { ID: prng.pick(LEASES) } };
    if (kind === 18) return { kind: "leaseCheckpoint", value: { checkpoints: [{ ID: 1n, remainingTTL: 5 }] } };
    return prng.chance(0.15) ? this.#alarm() : { kind: "compaction", value: this.#compaction(revisions) };
  }

  put(): PutRequest {
    const prng = this.#prng;
    const ignoreValue = prng.chance(0.1);
    const ignoreLease = prng.chance(0.1);
    return newPutRequest({
      key: this.#key(),
      value: ignoreValue ? EMPTY_BYTES : this.#value(),
      lease: !ignoreLease && prng.chance(0.35) ? prng.pick(LEASES) : 0n,
      prevKv: prng.chance(0.4),
      ignoreValue,
      ignoreLease,
    });
  }

  deleteRange(): DeleteRangeRequest {
    return newDeleteRangeRequest({ key: this.#key(), rangeEnd: this.#rangeEnd(), prevKv: this.#prng.chance(0.5) });
  }

  range(revisions: Revisions): RangeRequest {
    const prng = this.#prng;
    return newRangeRequest({
      key: this.#key(),
      rangeEnd: prng.chance(0.7) ? bytesFromLatin1("\0") : this.#rangeEnd(),
      limit: prng.pick([0, 0, 1, 2, 3, 100, -1]),
      revision: prng.chance(0.4) ? this.#revision(revisions) : 0,
      sortOrder: prng.pick([0, 0, 1, 2] as const),
      sortTarget: prng.pick([0, 0, 1, 2, 3, 4] as const),
      keysOnly: prng.chance(0.2),
      countOnly: prng.chance(0.1),
      minModRevision: this.#bound(revisions),
      maxModRevision: this.#bound(revisions),
      minCreateRevision: this.#bound(revisions),
      maxCreateRevision: this.#bound(revisions),
    });
  }

  txn(revisions: Revisions, depth: number): TxnRequest {
    return newTxnRequest({
      compare: this.#some(3, () => this.#compare(revisions)),
      success: this.#some(4, () => this.#op(revisions, depth)),
      failure: this.#some(4, () => this.#op(revisions, depth)),
    });
  }

  /** A read-only transaction. */
  readTxn(revisions: Revisions): TxnRequest {
    const read = (): RequestOp => ({ request: { kind: "requestRange", value: this.range(revisions) } });
    const compare = this.#some(3, () => this.#compare(revisions));
    return newTxnRequest({ compare, success: this.#some(3, read), failure: this.#some(3, read) });
  }

  #op(revisions: Revisions, depth: number): RequestOp {
    const kind = this.#prng.below(depth < MAX_DEPTH ? 8 : 7);
    if (kind < 3) return { request: { kind: "requestPut", value: this.put() } };
    if (kind < 5) return { request: { kind: "requestRange", value: this.#rangeInside(revisions) } };
    if (kind < 7) return { request: { kind: "requestDeleteRange", value: this.deleteRange() } };
    return { request: { kind: "requestTxn", value: this.txn(revisions, depth + 1) } };
  }

  /** Usually at the current revision, because a bad one fails the whole transaction. */
  #rangeInside(revisions: Revisions): RangeRequest {
    const range = this.range(revisions);
    return this.#prng.chance(0.8) ? { ...range, revision: 0 } : range;
  }

  #compare(revisions: Revisions): Compare {
    const prng = this.#prng;
    const named: readonly CompareTargetUnion[] = [
      { kind: "version", value: prng.below(4) },
      { kind: "createRevision", value: this.#revision(revisions) },
      { kind: "modRevision", value: this.#revision(revisions) },
      { kind: "value", value: this.#value() },
      { kind: "lease", value: prng.pick([0n, ...LEASES]) },
    ];
    const target = prng.pick([0, 1, 2, 3, 4] as const);
    // Occasionally the operand is missing, or does not match the target.
    const targetUnion = prng.chance(0.05) ? undefined : prng.chance(0.05) ? prng.pick(named) : named[target];
    const rangeEnd = prng.chance(0.3) ? this.#rangeEnd() : undefined;
    return newCompare({ key: this.#key(), rangeEnd, target, result: prng.pick([0, 1, 2, 3] as const), targetUnion });
  }

  #compaction({ revision, compactRevision }: Revisions): { readonly revision: number; readonly physical: boolean } {
    const prng = this.#prng;
    const near = prng.chance(0.6)
      ? revision - prng.below(20)
      : prng.pick([revision + 1, compactRevision, 0, -1, revision]);
    return { revision: near, physical: false };
  }

  #alarm(): InternalRaftRequestBody {
    const prng = this.#prng;
    const action = prng.chance(0.3) ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE;
    const alarm = prng.pick([AlarmType.NOSPACE, AlarmType.CORRUPT, AlarmType.NONE]);
    return { kind: "alarm", value: { action, memberID: 1n, alarm } };
  }

  #revision({ revision }: Revisions): number {
    const prng = this.#prng;
    return prng.chance(0.9)
      ? Math.max(1, revision - prng.below(30))
      : prng.pick([revision + 1, revision, 1, -1, -2, 0]);
  }

  #bound(revisions: Revisions): number {
    return this.#prng.chance(0.1) ? Math.max(0, this.#revision(revisions)) : 0;
  }

  #key(): Uint8Array {
    return bytesFromLatin1(this.#prng.pick(KEYS));
  }

  #rangeEnd(): Uint8Array | undefined {
    const prng = this.#prng;
    if (prng.chance(0.5)) return undefined;
    return prng.chance(0.2) ? bytesFromLatin1("\0") : bytesFromLatin1(prng.pick(KEYS));
  }

  /** Usually a unique value, and sometimes a common or an empty one. */
  #value(): Uint8Array {
    const prng = this.#prng;
    if (prng.chance(0.3)) return bytesFromLatin1(prng.pick(["", "x", "y", "xy"]));
    return bytesFromLatin1(`v${this.#values++}`);
  }

  #some<T>(most: number, draw: () => T): T[] {
    return Array.from({ length: this.#prng.below(most) }, draw);
  }
}
