/**
 * The state machine: committed entries in, results out, the same on every member. It owns only the applied index; it
 * dispatches requests to the owners of keys, leases, users, members and alarms, and refuses those that are forbidden.
 *
 * Entries at or below the applied index are skipped, so a restart may replay what the backend already holds. An entry's
 * changes and the applied index are buffered together, and the host must commit them together (base, HostBackend).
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
import { applyAuthChange } from "./auth/auth-changes.ts";
import { type AuthStore, isNameTooLong } from "./auth/auth-store.ts";
import { checkMayApply, type Requester } from "./auth/permissions.ts";
import { failureCode, MachineError } from "./errors.ts";
import { applyingDeleteRange, applyPut, deletingKeys } from "./kv/kv.ts";
import { PlainApplier } from "./kv/plain-apply.ts";
import { type ApplyContext, applyingTxn } from "./kv/txn.ts";
import type { Work } from "./kv/work.ts";
import type { Lessor } from "./lease/lessor.ts";
import { revokedKeys } from "./lease/revoked-keys.ts";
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

/** The result of an entry that is applied now. */
type Effect = Exclude<Outcome, { readonly kind: "skipped" }>;

/** An entry that is applied in part. */
type UnderWay = {
  readonly index: number;
  readonly requestId: bigint;
  readonly overQuota: boolean;
  readonly work: Work<Effect>;
};

/** An entry as it is checked and executed. */
type Request = {
  readonly index: number;
  readonly requester: Requester;
  readonly body: InternalRaftRequestBody;
  readonly cost: number;
  readonly wanted: boolean;
};

const SKIPPED: Applied = { requestId: 0n, outcome: { kind: "skipped" }, overQuota: false };

export class Machine {
  readonly #parts: MachineParts;
  #appliedIndex: number;
  readonly #plain: PlainApplier;
  /** Holds the budget of the current step; sliced work keeps a reference to it. */
  readonly #budget: Budget = { left: 0 };
  #underWay: UnderWay | undefined = undefined;
  #lastRequest: InternalRaftRequestBody["kind"] | undefined = undefined;
  #downgradeIndex = 0;

  /** @param appliedIndex the entry up to which the backend behind `parts` holds everything. */
  constructor(parts: MachineParts, appliedIndex: number) {
    this.#parts = parts;
    this.#plain = new PlainApplier(parts, this.#budget);
    this.#appliedIndex = appliedIndex;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The kind of the request that was applied last, for metrics; undefined for a v2 request. */
  get lastRequest(): InternalRaftRequestBody["kind"] | undefined {
    return this.#lastRequest;
  }

  /** The index of the last entry that has lowered the cluster version since this machine was opened, or 0. */
  get downgradeIndex(): number {
    return this.#downgradeIndex;
  }

  /** The owners of what was applied, for reading. */
  get parts(): MachineParts {
    return this.#parts;
  }

  /**
   * Applies one entry. Entries come in order and without gaps.
   * @throws UnknownEntryError, ProtoError, InvariantViolation, MvccError `Corrupt`: this member must stop, because
   * others may have understood the entry.
   */
  apply(entry: NormalEntry, options: ApplyOptions): Applied {
    return this.applyWithin(entry, options, endless()) ?? fail("an entry with an endless budget is applied at once");
  }

  /**
   * `apply` within the budget. If it returns undefined, call it again with the same entry before applying any other.
   * Until it is done, readers see nothing of the entry, and the backend must not commit.
   */
  applyWithin(entry: NormalEntry, options: ApplyOptions, budget: Budget): Applied | undefined {
    const { index, data } = entry;
    this.#budget.left = budget.left;
    if (this.#underWay === undefined) {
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
    const applied = this.#goOn(index);
    budget.left = this.#budget.left;
    return applied;
  }

  /** An entry is applied in part. */
  get isMidEntry(): boolean {
    return this.#underWay !== undefined;
  }

  /** Applies an EntryConfChange; undefined if it was applied before. @throws UnknownEntryError. */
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

  /** Undefined if the entry is still in progress. */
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
    const work = this.#applyBody({ index, requester, body, cost, wanted });
    this.#underWay = { index, requestId, overQuota, work };
    return undefined;
  }

  #goOn(at: number): Applied | undefined {
    assert(this.#underWay !== undefined, "an entry is in progress");
    const underWay = this.#underWay;
    const { index, requestId, overQuota, work } = underWay;
    assert(at === index, "an entry that was begun is ended first");
    // Work that throws has ended.
    this.#underWay = undefined;
    const step = work.next();
    if (step.done !== true) {
      this.#underWay = underWay;
      return undefined;
    }
    this.#appliedIndex = index;
    const outcome = step.value;
    // The write was admitted before the alarm, so every member applies it; the client gets a no-space error.
    if (!overQuota || outcome.kind === "failed") return { requestId, outcome, overQuota: false };
    return {
      requestId,
      outcome: { kind: "failed", revision: outcome.revision, code: "NoSpace" },
      overQuota: true,
    };
  }

  *#applyBody(request: Request): Work<Effect> {
    const { requester, body, cost } = request;
    const { auth, lessor: leases } = this.#parts;
    try {
      if (auth.isEnabled) checkMayApply({ auth, leases }, requester, body);
      this.#checkAlarms(body, cost);
      return yield* this.#dispatch(request);
    } catch (error) {
      const code = failureCode(error);
      if (code === undefined) throw error;
      return { kind: "failed", revision: this.#parts.store.currentRev, code };
    }
  }

  /** What alarms forbid: with CORRUPT all that touches keys or leases, with NOSPACE what makes the database grow. */
  #checkAlarms(body: InternalRaftRequestBody, cost: number): void {
    const { alarms } = this.#parts;
    if (alarms.has(AlarmType.CORRUPT) && CORRUPT_REFUSES.has(body.kind)) throw new MachineError("Corrupt");
    if (cost > 0 && alarms.has(AlarmType.NOSPACE) && !this.#isOverlooked(body)) throw new MachineError("NoSpace");
  }

  /** etcd 3.5 applies it despite NOSPACE, so every member of its cluster must. A downgrade starts with newer ones. */
  #isOverlooked(body: InternalRaftRequestBody): boolean {
    const { version, downgradeTo } = this.#parts.cluster;
    if (clusterBehavior(version).refusesNestedPutsOnNoSpace || downgradeTo !== undefined) return false;
    return body.kind === "txn" && putsOnlyNested(body.value);
  }

  *#dispatch({ index, body, wanted }: Request): Work<Effect> {
    const { store, lessor, cluster, alarms, auth } = this.#parts;
    const context: ApplyContext = { store, leases: lessor, wanted, budget: this.#budget };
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
      // etcd sends reads through the log too, and a request that only asks whether a member knows it.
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
        // Members of etcd up to 3.4 leave the hashing to the member that applies the entry, and each stores another
        // hash.
        if (body.value.password !== "") throw new UnknownEntryError(index, "a password that is not hashed");
        if (isNameTooLong(body.value.name)) throw new UnknownEntryError(index, "a user whose name is too long");
        applyAuthChange(auth, body);
        break;
      case "authRoleAdd":
        if (isNameTooLong(body.value.name)) throw new UnknownEntryError(index, "a role whose name is too long");
        applyAuthChange(auth, body);
        break;
      case "authEnable":
      case "authDisable":
      case "authUserDelete":
      case "authUserGrantRole":
      case "authUserRevokeRole":
      case "authRoleDelete":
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

  /** The receiving member has verified the password. Every member stores the token, so it is valid on all of them. */
  #logIn(index: number, { name, simpleToken }: InternalAuthenticateRequest): Effect {
    const { store, auth } = this.#parts;
    if (!auth.isEnabled) throw new MachineError("AuthNotEnabled");
    const user = auth.user(name);
    if (user === undefined) throw new MachineError("AuthFailed");
    if (user.options?.noPassword === true) throw new MachineError("NoPasswordUser");
    // Uses the previous entry's index, as etcd does: all members must issue the same token.
    const token = `${simpleToken}.${index - 1}`;
    auth.logIn(token, name);
    return { kind: "authenticated", revision: store.currentRev, token, authRevision: auth.revision };
  }

  /** Deletes the keys of a lease in one revision, then the lease. */
  *#revoke(context: ApplyContext, { ID }: LeaseRevokeRequest): Work<Effect> {
    const { store, lessor } = this.#parts;
    const keys = lessor.attachedTo(ID);
    const listed = context.wanted && keys.size > 0 ? { revoked: revokedKeys(keys) } : undefined;
    yield* deletingKeys(context, keys);
    lessor.remove(ID);
    return { kind: "done", revision: store.currentRev, ...listed };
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
