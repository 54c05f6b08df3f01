/**
 * The state machine applies committed entries, with the same effect on every member. It keeps the applied index,
 * rejects requests that permissions or alarms forbid, and dispatches the other requests to its parts: the key-value
 * store, the lessor, the auth store, the cluster and the alarms.
 *
 * Entries at or below the applied index are skipped, so a restart may safely replay entries that the backend already
 * holds. The caller must commit an entry's changes together with the applied index (see HostBackend in the base
 * package).
 */
import { assert, fail, unreachable } from "@quorate/base";
import { type Budget, endless, entryUnits, type Store } from "@quorate/mvcc";
import {
  AlarmType,
  type ConfChange,
  ConfChangeType,
  decodeInternalRaftRequest,
  type InternalAuthenticateRequest,
  type InternalRaftRequestBody,
  type LeaseCheckpointRequest,
  type LeaseGrantRequest,
  type LeaseRevokeRequest,
} from "@quorate/proto";
import type { Alarms } from "./alarms.ts";
import type { Applied, ApplyOptions, NormalEntry, Outcome } from "./applied.ts";
import { applyAuthChange, deletingRole } from "./auth/auth-changes.ts";
import { type AuthStore, isNameTooLong } from "./auth/auth-store.ts";
import { checkMayApply, type Requester } from "./auth/permissions.ts";
import { failureCode, MachineError } from "./errors.ts";
import { applyingDeleteRange, applyPut, deletingKeys } from "./kv/kv.ts";
import { PlainApplier } from "./kv/plain-apply.ts";
import { ResponseRoom } from "./kv/response-room.ts";
import { type ApplyContext, applyingTxn } from "./kv/txn.ts";
import type { Work } from "./kv/work.ts";
import type { Lessor } from "./lease/lessor.ts";
import type { Cluster, ConfChangeOutcome } from "./membership/cluster.ts";
import { isOlder } from "./membership/version.ts";
import { clusterBehavior } from "./membership/version-table.ts";
import { fitsQuota, putsOnlyNested, quotaCost } from "./quota.ts";
import { UnknownEntryError, unknownRequest } from "./unknown-entry.ts";
import { isV2Request, readV2Change } from "./v2.ts";

export type MachineParts = {
  readonly store: Store;
  readonly lessor: Lessor;
  readonly cluster: Cluster;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
};

/** The outcome of an entry that was not skipped. */
type Effect = Exclude<Outcome, { readonly kind: "skipped" }>;

/** An entry that takes several calls of `applyWithin` to apply, and is not finished yet. */
type EntryInProgress = {
  readonly index: number;
  readonly requestId: bigint;
  readonly overQuota: boolean;
  readonly work: Work<Effect>;
};

/** A decoded entry, with everything needed to check and execute it. */
type Request = {
  readonly index: number;
  readonly requester: Requester;
  readonly body: InternalRaftRequestBody;
  readonly cost: number;
  readonly wanted: boolean;
  readonly room: ResponseRoom;
};

const SKIPPED: Applied = { requestId: 0n, outcome: { kind: "skipped" }, overQuota: false };

export class Machine {
  readonly #parts: MachineParts;
  #appliedIndex: number;
  readonly #plain: PlainApplier;
  /**
   * The work that the current `applyWithin` call may still do. The same object is reused for every call, because the
   * generator of a partly applied entry keeps a reference to it.
   */
  readonly #budget: Budget = { left: 0 };
  #inProgress: EntryInProgress | undefined = undefined;
  #lastRequest: InternalRaftRequestBody["kind"] | undefined = undefined;
  #downgradeIndex = 0;

  /**
   * @param appliedIndex The index of the last entry whose changes are in the backend.
   */
  constructor(parts: MachineParts, appliedIndex: number) {
    this.#parts = parts;
    this.#plain = new PlainApplier(parts, this.#budget);
    this.#appliedIndex = appliedIndex;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The kind of the request that was applied last, for metrics; undefined for a request of etcd's v2 API. */
  get lastRequest(): InternalRaftRequestBody["kind"] | undefined {
    return this.#lastRequest;
  }

  /** The index of the last entry that has lowered the cluster version since this machine was opened, or 0. */
  get downgradeIndex(): number {
    return this.#downgradeIndex;
  }

  /** The components that hold the applied state. Callers use them to serve reads. */
  get parts(): MachineParts {
    return this.#parts;
  }

  /**
   * Applies one entry. Entries come in order and without gaps.
   * @throws UnknownEntryError, ProtoError, InvariantViolation, MvccError `Corrupt`: this member must stop. Other
   * members may have applied the entry, so skipping it would make this member diverge.
   */
  apply(entry: NormalEntry, options: ApplyOptions): Applied {
    return this.applyWithin(entry, options, endless()) ?? fail("an entry with an endless budget is applied at once");
  }

  /**
   * Like `apply`, but returns undefined if the budget runs out. In that case call it again with the same entry, before
   * applying any other entry. Until the entry is finished, readers see none of its changes, and the backend must not
   * commit.
   */
  applyWithin(entry: NormalEntry, options: ApplyOptions, budget: Budget): Applied | undefined {
    const { index, data } = entry;
    this.#budget.left = budget.left;
    if (this.#inProgress === undefined) {
      if (!this.#isNext(index)) return SKIPPED;
      const size = data === undefined ? 0 : data.length;
      this.#budget.left -= entryUnits(size);
      const applied = data === undefined || size === 0 ? this.#done(0n) : this.#applyData(index, data, options);
      if (applied !== undefined) {
        this.#appliedIndex = index;
        budget.left = this.#budget.left;
        return applied;
      }
    }
    const applied = this.#resumeEntry(index);
    budget.left = this.#budget.left;
    return applied;
  }

  /** True while an entry is only partly applied. */
  get isMidEntry(): boolean {
    return this.#inProgress !== undefined;
  }

  /**
   * Applies an EntryConfChange; undefined if it was applied before.
   * @throws UnknownEntryError.
   */
  applyConfChange(index: number, change: ConfChange): ConfChangeOutcome | undefined {
    if (!this.#isNext(index)) return undefined;
    if (!CONF_CHANGES.has(change.type)) throw new UnknownEntryError(index, `a ConfChange of type ${change.type}`);
    const outcome = this.#parts.cluster.applyConfChange(change);
    this.#appliedIndex = index;
    return outcome;
  }

  #isNext(index: number): boolean {
    if (index <= this.#appliedIndex) return false;
    assert(index === this.#appliedIndex + 1, "entries are applied without gaps");
    return true;
  }

  /**
   * Starts applying an entry. Simple puts, simple transactions and requests of etcd's v2 API finish at once, and return
   * their result. For any other entry, this method sets `#inProgress` and returns undefined. `#resumeEntry` then does
   * the work.
   */
  #applyData(index: number, data: Uint8Array, options: ApplyOptions): Applied | undefined {
    const plain = this.#plain.apply(data, options);
    if (plain !== undefined) {
      this.#lastRequest = plain.outcome.kind === "put" ? "put" : "txn";
      return plain;
    }
    if (isV2Request(data)) return this.#applyV2(data);
    const request = decodeInternalRaftRequest(data);
    const { header, body } = request;
    const requestId = header?.ID ?? request.ID;
    if (body === undefined) throw unknownRequest(index, data);
    this.#lastRequest = body.kind;
    const wanted = options.isWanted(requestId);
    const cost = quotaCost(body);
    const overQuota = !fitsQuota(options.sizeBytes, cost, options.quotaBytes);
    const requester = { user: header?.username ?? "", authRevision: header?.authRevision ?? 0 };
    const room = new ResponseRoom(options.maxResponseBytes);
    const work = this.#applyBody({ index, requester, body, cost, wanted, room });
    this.#inProgress = { index, requestId, overQuota, work };
    return undefined;
  }

  #resumeEntry(at: number): Applied | undefined {
    assert(this.#inProgress !== undefined, "an entry is in progress");
    const inProgress = this.#inProgress;
    const { index, requestId, overQuota, work } = inProgress;
    assert(at === index, "an entry that was begun is ended first");
    // Clear this first, so that the entry is no longer in progress if its work throws.
    this.#inProgress = undefined;
    const step = work.next();
    if (step.done !== true) {
      this.#inProgress = inProgress;
      return undefined;
    }
    this.#appliedIndex = index;
    const outcome = step.value;
    // A write that exceeds the quota before the NOSPACE alarm is raised must still be applied, because other members
    // may be within their quota. Its client gets a no-space error all the same.
    if (!overQuota || outcome.kind === "failed") return { requestId, outcome, overQuota: false };
    return {
      requestId,
      outcome: { kind: "failed", revision: outcome.revision, code: "NoSpace" },
      overQuota: true,
    };
  }

  *#applyBody(request: Request): Work<Effect> {
    const { requester, body, cost, room } = request;
    const { auth, lessor: leases } = this.#parts;
    try {
      if (auth.isEnabled) checkMayApply({ auth, leases }, requester, body);
      this.#checkAlarms(body, cost);
      const effect = yield* this.#dispatch(request);
      return room.isExceeded ? { kind: "failed", revision: effect.revision, code: "ResponseTooLarge" } : effect;
    } catch (error) {
      const code = failureCode(error);
      if (code === undefined) throw error;
      return { kind: "failed", revision: this.#parts.store.currentRev, code };
    }
  }

  /**
   * Throws if an alarm forbids the request. CORRUPT forbids requests for keys and leases, and NOSPACE forbids requests
   * that make the database grow.
   */
  #checkAlarms(body: InternalRaftRequestBody, cost: number): void {
    const { alarms } = this.#parts;
    if (alarms.has(AlarmType.CORRUPT) && CORRUPT_REFUSES.has(body.kind)) throw new MachineError("Corrupt");
    if (cost > 0 && alarms.has(AlarmType.NOSPACE) && !this.#isExemptFromNoSpace(body))
      throw new MachineError("NoSpace");
  }

  /**
   * Returns true if the request must be applied despite a NOSPACE alarm. etcd 3.5 overlooks the puts in nested
   * transactions, so it applies a transaction that has no other puts. In a 3.5 cluster this member must do the same, or
   * its data would diverge.
   *
   * The exemption does not apply during a downgrade. The cluster version drops to 3.5 while the members still run a
   * newer release, and that release refuses such a transaction.
   */
  #isExemptFromNoSpace(body: InternalRaftRequestBody): boolean {
    const { version, downgradeTo } = this.#parts.cluster;
    if (clusterBehavior(version).refusesNestedPutsOnNoSpace || downgradeTo !== undefined) return false;
    return body.kind === "txn" && putsOnlyNested(body.value);
  }

  *#dispatch({ index, body, wanted, room }: Request): Work<Effect> {
    const { store, lessor, cluster, alarms, auth } = this.#parts;
    const context: ApplyContext = { store, leases: lessor, wanted, room, budget: this.#budget };
    switch (body.kind) {
      case "put":
        return applyPut(context, body.value);
      case "deleteRange":
        return yield* applyingDeleteRange(context, body.value);
      case "txn":
        return yield* applyingTxn(context, body.value);
      case "compaction":
        store.compact(body.value.revision);
        return { kind: "compaction", revision: store.currentRev, compactRev: body.value.revision };
      case "leaseGrant":
        return this.#grant(body.value);
      case "leaseRevoke":
        return yield* this.#revoke(context, body.value);
      case "leaseCheckpoint":
        this.#checkpoint(body.value);
        break;
      case "alarm":
        return { kind: "alarm", revision: store.currentRev, alarms: alarms.apply(body.value) };
      case "clusterVersionSet":
        if (isOlder(body.value.ver, cluster.version)) this.#downgradeIndex = index;
        cluster.setVersion(body.value.ver);
        break;
      case "clusterMemberAttrSet":
        cluster.setAttributes(body.value.memberID, body.value.memberAttributes ?? { name: "", clientUrls: [] });
        break;
      case "downgradeInfoSet":
        cluster.setDowngrade(body.value);
        break;
      // These requests change nothing. etcd sends some reads through the log, and `downgradeVersionTest` only tests
      // whether a member knows that request type.
      case "range":
      case "authStatus":
      case "authUserGet":
      case "authUserList":
      case "authRoleGet":
      case "authRoleList":
      case "downgradeVersionTest":
        break;
      case "authenticate":
        return this.#logIn(index, body.value);
      case "authUserAdd":
      case "authUserChangePassword":
        // We do not support entries with a plain password, which etcd up to 3.4 hashes differently on each member.
        if (body.value.password !== "") throw new UnknownEntryError(index, "a password that is not hashed");
        if (isNameTooLong(body.value.name)) throw new UnknownEntryError(index, "a user whose name is too long");
        applyAuthChange(auth, body);
        break;
      case "authRoleAdd":
        if (isNameTooLong(body.value.name)) throw new UnknownEntryError(index, "a role whose name is too long");
        applyAuthChange(auth, body);
        break;
      case "authRoleDelete":
        yield* deletingRole(auth, body.value, this.#budget);
        break;
      case "authEnable":
      case "authDisable":
      case "authUserDelete":
      case "authUserGrantRole":
      case "authUserRevokeRole":
      case "authRoleGrantPermission":
      case "authRoleRevokePermission":
        applyAuthChange(auth, body);
        break;
      default:
        unreachable(body);
    }
    return { kind: "done", revision: store.currentRev };
  }

  #grant({ ID, TTL }: LeaseGrantRequest): Effect {
    const ttlSeconds = this.#parts.lessor.grant(ID, TTL);
    return { kind: "leaseGrant", revision: this.#parts.store.currentRev, id: ID, ttlSeconds };
  }

  /**
   * Applies a login. The member that proposed it has already verified the password. Every member stores the token, so
   * the token is valid on all of them.
   */
  #logIn(index: number, { name, simpleToken }: InternalAuthenticateRequest): Effect {
    const { store, auth } = this.#parts;
    if (!auth.isEnabled) throw new MachineError("AuthNotEnabled");
    const user = auth.user(name);
    if (user === undefined) throw new MachineError("AuthFailed");
    if (user.options?.noPassword === true) throw new MachineError("NoPasswordUser");
    // etcd ends a token with the previous entry's index. We must too, because a cluster can include etcd members.
    const token = `${simpleToken}.${index - 1}`;
    auth.logIn(token, name);
    return { kind: "authenticated", revision: store.currentRev, token, authRevision: auth.revision };
  }

  /** Deletes the keys of a lease in one revision, then the lease. */
  *#revoke(context: ApplyContext, { ID }: LeaseRevokeRequest): Work<Effect> {
    const { store, lessor } = this.#parts;
    const revoked = yield* deletingKeys(context, lessor.attachedTo(ID));
    lessor.remove(ID);
    return { kind: "done", revision: store.currentRev, ...(revoked && { revoked }) };
  }

  #checkpoint({ checkpoints }: LeaseCheckpointRequest): void {
    const { lessor, cluster } = this.#parts;
    const persist = clusterBehavior(cluster.version).persistsLeaseCheckpoints;
    for (const checkpoint of checkpoints) lessor.checkpoint(checkpoint, persist);
  }

  #applyV2(data: Uint8Array): Applied {
    const change = readV2Change(data);
    this.#lastRequest = undefined;
    if (change.kind === "attributes") this.#parts.cluster.setAttributes(change.id, change.attributes);
    else if (change.kind === "version") this.#parts.cluster.setVersion(change.version);
    return this.#done(change.requestId);
  }

  #done(requestId: bigint): Applied {
    return { requestId, outcome: { kind: "done", revision: this.#parts.store.currentRev }, overQuota: false };
  }
}

const CORRUPT_REFUSES: ReadonlySet<InternalRaftRequestBody["kind"]> = new Set<InternalRaftRequestBody["kind"]>([
  "range",
  "put",
  "deleteRange",
  "txn",
  "compaction",
  "leaseGrant",
  "leaseRevoke",
]);

const CONF_CHANGES: ReadonlySet<ConfChangeType> = new Set(Object.values(ConfChangeType));
