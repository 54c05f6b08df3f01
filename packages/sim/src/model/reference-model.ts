/**
 * The promises of etcd's keyspace and leases as a small machine of its own: committed entries go in, in log order, and out comes what
 * their proposers must be told. It is written from the promises and shares no code with mvcc and machine, so that what it agrees to was
 * thought of twice. Nothing is ever forgotten: each revision can be read after it was compacted, because a read may be judged late.
 *
 * How leases run out is no matter here: whoever lets them expire sends a revocation through the log.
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
import { type Ground, mayPut, refusalOf, takeBranch } from "./model-path.ts";
import { answerRange } from "./model-range.ts";
import { type ModelAnswer, type ModelResult, REFUSALS, type Refusal } from "./model-result.ts";
import { type ModelLease, ModelWrite } from "./model-write.ts";

/** The longest lease, in seconds. */
const MAX_TTL_SECONDS = 9_000_000_000;

export class ReferenceModel {
  readonly #minTtlSeconds: number;
  readonly #keyspace: Keyspace = new Keyspace();
  readonly #leases: Map<bigint, ModelLease> = new Map<bigint, ModelLease>();
  /** Raised alarms, as "type member". */
  readonly #alarms: Set<string> = new Set<string>();
  /** By revision - 1: what changed in it. Revision 1 was always there. */
  readonly #changes: (readonly Change[])[] = [[]];
  #auth: AuthState = INITIAL_AUTH;
  #compactRevision = -1;
  #lastIndex = 0;
  /** Against the quota: from etcd 3.6 on. */
  #countsNestedPuts = false;

  /** @param minTtlSeconds shorter leases are granted for this long. */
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

  /** The answer to a read by one for whom `atRevision` is current; undefined for what is no read of keys. */
  read(call: Call, atRevision: number): Answer | undefined {
    if (call.kind === "range") return { kind: "range", response: this.range(call.request, atRevision) };
    return call.kind === "txn" ? { kind: "txn", response: this.readTxn(call.request, atRevision) } : undefined;
  }

  /** The answer to a read by one for whom `atRevision` is current. Whether its revision could be read then is the caller's question. */
  range(request: RangeRequest, atRevision: number): RangeResponse {
    return answerRange(this.#keyspace, request, atRevision);
  }

  /** The answer to a transaction that only reads, by one for whom `atRevision` is current. */
  readTxn(request: TxnRequest, atRevision: number): TxnResponse {
    const branch = takeBranch(this.#keyspace, atRevision, request);
    // A write without a change is no more than a place to read from.
    const response = new ModelWrite(this.#keyspace, this.#leases, atRevision).run(branch);
    return { ...response, header: newResponseHeader({ revision: atRevision }) };
  }

  /** A key at a revision; undefined where it is not there. @param key as a latin1 string. */
  valueAt(key: string, revision: number): KeyValue | undefined {
    return this.#keyspace.at(key, revision);
  }

  /** What changed in a revision, in the order of sub-revisions. */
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

  /** What raised alarms forbid: all of it while the cluster is corrupt, and what needs room while there is none. */
  #alarmRefusal(body: InternalRaftRequestBody): Refusal | undefined {
    if (this.#alarms.size === 0) return undefined;
    const isRaised = (type: AlarmType): boolean => [...this.#alarms].some((raised) => raised.startsWith(`${type} `));
    if (CLOSED_WHEN_CORRUPT.has(body.kind) && isRaised(AlarmType.CORRUPT)) return REFUSALS.corrupt;
    const needsRoom =
      body.kind === "put" ||
      body.kind === "leaseGrant" ||
      (body.kind === "txn" && mayPut(body.value, this.#countsNestedPuts));
    return needsRoom && isRaised(AlarmType.NOSPACE) ? REFUSALS.noSpace : undefined;
  }

  #put(request: PutRequest): ModelAnswer {
    if (request.lease !== 0n && !this.#leases.has(request.lease)) return refused(REFUSALS.leaseNotFound);
    const branch = { succeeded: true, steps: [{ kind: "put", request }] } as const;
    const refusal = refusalOf(this.#ground(), branch);
    if (refusal !== undefined) return refused(refusal);
    return { kind: "put", response: this.#write((write) => write.put(request)) };
  }

  #txn(request: TxnRequest): ModelAnswer {
    const branch = takeBranch(this.#keyspace, this.revision, request);
    const refusal = refusalOf(this.#ground(), branch);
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

  /** All keys go in one revision, in key order, and the lease with them. */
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

  #ground(): Ground {
    const { revision, compactRevision, leases } = this;
    return { keyspace: this.#keyspace, revision, compactRevision, leases };
  }

  /** Runs a write, which takes a revision where it changes anything. */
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
