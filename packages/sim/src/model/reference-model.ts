/**
 * A reference model of etcd's keyspace and leases. It applies committed entries in log order, and returns the responses
 * that their proposers must get. It is written from the API's guarantees and shares no code with mvcc and machine, so
 * it is an independent check. Compacted revisions stay readable, because a read may be checked later.
 *
 * It does not model lease expiry, which reaches it as a revocation in the log.
 */
import { assert } from "@quorate/base";
import {
  AlarmAction,
  type AlarmRequest,
  AlarmType,
  type CompactionRequest,
  type InternalRaftRequestBody,
  type KeyValue,
  type LeaseGrantRequest,
  type LeaseRevokeRequest,
  newCompactionResponse,
  newLeaseGrantResponse,
  newLeaseRevokeResponse,
  newResponseHeader,
  type PutRequest,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import type { Answer, Call, LogEntry } from "../history/history.ts";
import { type AuthState, denialOf, INITIAL_AUTH, nextAuth } from "./auth-model.ts";
import { type Change, Keyspace } from "./keyspace.ts";
import { mayPut, refusalOf, type TxnBase, takeBranch } from "./model-path.ts";
import { answerRange } from "./model-range.ts";
import { type ModelAnswer, type ModelResult, REFUSALS, type Refusal } from "./model-result.ts";
import { type ModelLease, ModelWrite } from "./model-write.ts";

const MAX_TTL_SECONDS = 9_000_000_000;

export class ReferenceModel {
  readonly #minTtlSeconds: number;
  readonly #keyspace: Keyspace = new Keyspace();
  readonly #leases: Map<bigint, ModelLease> = new Map<bigint, ModelLease>();
  /** The active alarms, as "type member". */
  readonly #alarms: Set<string> = new Set<string>();
  /** The changes of each revision, at index revision - 1. Revision 1 is the empty store. */
  readonly #changes: (readonly Change[])[] = [[]];
  #auth: AuthState = INITIAL_AUTH;
  #compactRevision = -1;
  #lastIndex = 0;
  /** Whether nested puts count against the quota, as they do from etcd 3.6 on. */
  #countsNestedPuts = false;

  /** @param minTtlSeconds shorter TTLs are raised to this. */
  constructor(minTtlSeconds = 0) {
    this.#minTtlSeconds = minTtlSeconds;
  }

  /** The current revision; 1 before the first change. */
  get revision(): number {
    return this.#changes.length;
  }

  /** Revisions below it may not be read; -1 before the first compaction. */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  get leases(): ReadonlyMap<bigint, ModelLease> {
    return this.#leases;
  }

  get auth(): AuthState {
    return this.#auth;
  }

  /** Applies the next entry of the log. */
  apply(entry: LogEntry): ModelResult {
    assert(entry.index > this.#lastIndex, "entries come in log order");
    this.#lastIndex = entry.index;
    const compactRevision = this.compactRevision;
    const revision = this.revision;
    const leases = this.#leases.size;
    const answer = entry.body === undefined ? NONE : this.#answer(entry, entry.body);
    const changed =
      this.revision !== revision || this.#leases.size !== leases || this.compactRevision !== compactRevision;
    return { revision: this.revision, changed, answer };
  }

  /** The response to a read when `atRevision` is current; undefined if the call is not a range or a transaction. */
  read(call: Call, atRevision: number): Answer | undefined {
    if (call.kind === "range") return { kind: "range", response: this.range(call.request, atRevision) };
    return call.kind === "txn" ? { kind: "txn", response: this.readTxn(call.request, atRevision) } : undefined;
  }

  /** The response to a range when `atRevision` is current. The caller checks that its revision was readable. */
  range(request: RangeRequest, atRevision: number): RangeResponse {
    return answerRange(this.#keyspace, request, atRevision);
  }

  /** The response to a read-only transaction when `atRevision` is current. */
  readTxn(request: TxnRequest, atRevision: number): TxnResponse {
    const branch = takeBranch(this.#keyspace, atRevision, request);
    // A ModelWrite without changes is just a view at that revision.
    const response = new ModelWrite(this.#keyspace, this.#leases, atRevision).run(branch);
    return { ...response, header: newResponseHeader({ revision: atRevision }) };
  }

  /**
   * Returns undefined if the key does not exist at that revision.
   * @param key a latin1 string.
   */
  valueAt(key: string, revision: number): KeyValue | undefined {
    return this.#keyspace.at(key, revision);
  }

  /** The changes of a revision, in sub-revision order. */
  changesOf(revision: number): readonly Change[] {
    return this.#changes[revision - 1] ?? [];
  }

  #answer(entry: LogEntry, body: InternalRaftRequestBody): ModelAnswer {
    const refusal = denialOf(this.#auth, entry, (id) => this.#leases.get(id)?.keys ?? []) ?? this.#alarmRefusal(body);
    if (refusal !== undefined) return refused(refusal);
    switch (body.kind) {
      case "put":
        return this.#put(body.value);
      case "deleteRange":
        return { kind: "deleteRange", response: this.#write((write) => write.deleteRange(body.value)) };
      case "txn":
        return this.#txn(body.value);
      case "compaction":
        return this.#compact(body.value);
      case "leaseGrant":
        return this.#grant(body.value);
      case "leaseRevoke":
        return this.#revoke(body.value);
      case "clusterVersionSet":
        this.#countsNestedPuts = !/^3\.[0-5]\./.test(body.value.ver);
        return NONE;
      case "alarm":
        this.#alarm(body.value);
        return NONE;
      default:
        return this.#changeAuth(body);
    }
  }

  #changeAuth(body: InternalRaftRequestBody): ModelAnswer {
    const next = nextAuth(this.#auth, body);
    if (typeof next === "string") return refused(next);
    this.#auth = next;
    return NONE;
  }

  /** CORRUPT rejects all writes, and NOSPACE rejects those that need space. */
  #alarmRefusal(body: InternalRaftRequestBody): Refusal | undefined {
    if (this.#alarms.size === 0) return undefined;
    const isRaised = (type: AlarmType): boolean => [...this.#alarms].some((raised) => raised.startsWith(`${type} `));
    if (CLOSED_WHEN_CORRUPT.has(body.kind) && isRaised(AlarmType.CORRUPT)) return REFUSALS.corrupt;
    const needsSpace =
      body.kind === "put" ||
      body.kind === "leaseGrant" ||
      (body.kind === "txn" && mayPut(body.value, this.#countsNestedPuts));
    return needsSpace && isRaised(AlarmType.NOSPACE) ? REFUSALS.noSpace : undefined;
  }

  #put(request: PutRequest): ModelAnswer {
    if (request.lease !== 0n && !this.#leases.has(request.lease)) return refused(REFUSALS.leaseNotFound);
    const branch = { succeeded: true, steps: [{ kind: "put", request }] } as const;
    const refusal = refusalOf(this.#txnBase(), branch);
    if (refusal !== undefined) return refused(refusal);
    return { kind: "put", response: this.#write((write) => write.put(request)) };
  }

  #txn(request: TxnRequest): ModelAnswer {
    const branch = takeBranch(this.#keyspace, this.revision, request);
    const refusal = refusalOf(this.#txnBase(), branch);
    if (refusal !== undefined) return refused(refusal);
    const response = this.#write((write) => write.run(branch));
    return { kind: "txn", response: { ...response, header: this.#header() } };
  }

  #compact({ revision }: CompactionRequest): ModelAnswer {
    if (revision <= this.compactRevision) return refused(REFUSALS.compacted);
    if (revision > this.revision) return refused(REFUSALS.futureRevision);
    this.#compactRevision = revision;
    return { kind: "compact", response: newCompactionResponse({ header: this.#header() }) };
  }

  #grant({ ID, TTL }: LeaseGrantRequest): ModelAnswer {
    if (ID === 0n) return refused(REFUSALS.leaseNotFound);
    if (TTL > MAX_TTL_SECONDS) return refused(REFUSALS.leaseTooLong);
    if (this.#leases.has(ID)) return refused(REFUSALS.leaseExists);
    const ttlSeconds = Math.max(TTL, this.#minTtlSeconds);
    this.#leases.set(ID, { id: ID, keys: new Set<string>() });
    return { kind: "leaseGrant", response: newLeaseGrantResponse({ header: this.#header(), ID, TTL: ttlSeconds }) };
  }

  /** Deletes the lease, and all its keys in one revision, in key order. */
  #revoke({ ID }: LeaseRevokeRequest): ModelAnswer {
    const lease = this.#leases.get(ID);
    if (lease === undefined) return refused(REFUSALS.leaseNotFound);
    this.#write((write) => {
      for (const key of [...lease.keys].sort()) write.delete(key);
    });
    this.#leases.delete(ID);
    return { kind: "leaseRevoke", response: newLeaseRevokeResponse({ header: this.#header() }) };
  }

  #alarm({ action, memberID, alarm }: AlarmRequest): void {
    if (alarm === AlarmType.NONE) return;
    if (action === AlarmAction.ACTIVATE) this.#alarms.add(`${alarm} ${memberID}`);
    else if (action === AlarmAction.DEACTIVATE) this.#alarms.delete(`${alarm} ${memberID}`);
  }

  #txnBase(): TxnBase {
    const { revision, compactRevision, leases } = this;
    return { keyspace: this.#keyspace, revision, compactRevision, leases };
  }

  /** Runs a write, which creates a revision only if it changes something. */
  #write<T>(run: (write: ModelWrite) => T): T {
    const write = new ModelWrite(this.#keyspace, this.#leases, this.revision);
    const response = run(write);
    if (write.changes.length > 0) this.#changes.push(write.changes);
    return response;
  }

  #header(): ResponseHeader {
    return newResponseHeader({ revision: this.revision });
  }
}

const NONE: ModelAnswer = { kind: "none" };

const CLOSED_WHEN_CORRUPT: ReadonlySet<InternalRaftRequestBody["kind"]> = new Set<InternalRaftRequestBody["kind"]>([
  "put",
  "deleteRange",
  "txn",
  "compaction",
  "leaseGrant",
  "leaseRevoke",
]);

function refused(text: Refusal): ModelAnswer {
  return { kind: "refused", text };
}
