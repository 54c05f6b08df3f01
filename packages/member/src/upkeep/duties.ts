/**
 * A member's background work. The leader revokes expired leases, checkpoints long leases, maintains the cluster
 * version, disarms the alarms of removed members, and compacts. Every member publishes its attributes, and raises an
 * alarm when it is out of space.
 *
 * Each of these actions is a proposal to the raft log. This class does not track the outcome of a proposal. Instead it
 * proposes again until the state machine shows the intended change.
 */
import { idToHex } from "@quorate/base";
import {
  clusterBehavior,
  decideClusterVersion,
  isDowngraded,
  type MachineParts,
  MIN_CLUSTER_VERSION,
  memberBehavior,
} from "@quorate/machine";
import { AlarmAction, AlarmType, encodeUtf8, type InternalRaftRequestBody, newAlarmRequest } from "@quorate/proto";
import { AutoCompaction, type AutoCompactionOptions } from "./auto-compaction.ts";

/**
 * How often the leader looks for expired leases, and how many it revokes at once (etcd: 500 ms, 1000 a second). This
 * bounds the work, so expiries need not be spread after a leader change, as etcd does.
 */
const EXPIRY_INTERVAL_MS = 500;
const MAX_REVOKES = 500;
const MAX_CHECKPOINTS = 1_000;
/** How often the leader asks all members for their versions (etcd: monitorVersionInterval). */
const VERSION_INTERVAL_MS = 4_000;
/** A lost proposal is repeated after this long. */
const REPEAT_MS = 1_000;

export type DutiesOptions = {
  readonly id: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
  /** The version of etcd that this member claims. */
  readonly version?: string;
  readonly autoCompaction: AutoCompactionOptions;
};

/** An action that the member must perform now. */
export type Duty =
  | { readonly kind: "propose"; readonly body: InternalRaftRequestBody }
  /** Propose a v2 request, the format of etcd before 3.5, that puts `value` at `path`. */
  | { readonly kind: "proposeV2"; readonly path: string; readonly value: Uint8Array }
  /** Confirm that this member still leads. Then call `leaseRound`, which revokes expired leases. */
  | { readonly kind: "confirmLeadership" }
  | { readonly kind: "askVersions" };

export type OwnProposal = Extract<Duty, { readonly kind: "propose" | "proposeV2" }>;

export class Duties {
  readonly #options: DutiesOptions;
  readonly #compaction: AutoCompaction;
  #expiryMs = 0;
  #versionMs = 0;
  #publishMs = -REPEAT_MS;
  #alarmMs = -REPEAT_MS;
  #disarmMs = -REPEAT_MS;
  #isOverQuota = false;
  #isConfirming = false;
  /** A member has reported a version before 3.5. */
  #hasOldPeer = false;

  constructor(options: DutiesOptions) {
    this.#options = options;
    this.#compaction = new AutoCompaction(options.autoCompaction);
  }

  /** True once this member has published its name and URLs. */
  isPublished({ cluster }: MachineParts): boolean {
    const own = cluster.members.get(this.#options.id);
    return own !== undefined && own.name === this.#options.name && sameTexts(own.clientUrls, this.#options.clientUrls);
  }

  tick(parts: MachineParts, nowMs: number, raft: { readonly isLeader: boolean; readonly hasLeader: boolean }): Duty[] {
    const duties: (Duty | undefined)[] = [];
    if (raft.hasLeader) duties.push(this.#publish(parts, nowMs), this.raiseAlarm(parts, nowMs));
    const revision = this.#compaction.tick(nowMs, parts.store.currentRev, raft.isLeader);
    if (revision !== undefined) duties.push(propose({ kind: "compaction", value: { revision, physical: false } }));
    if (raft.isLeader) {
      duties.push(this.#disarmRemoved(parts, nowMs));
      if (nowMs - this.#versionMs >= VERSION_INTERVAL_MS) duties.push(this.#askVersions(nowMs));
      if (nowMs - this.#expiryMs >= EXPIRY_INTERVAL_MS) duties.push(this.#startLeaseRound(parts, nowMs));
    }
    return duties.filter((duty) => duty !== undefined);
  }

  /** Called when the first entry of a leader's term has been applied. */
  firstCommitInTerm(nowMs: number): Duty {
    this.#isConfirming = false;
    return this.#askVersions(nowMs);
  }

  /** A write exceeded this member's quota. */
  overQuota(): void {
    this.#isOverQuota = true;
  }

  /**
   * Returns the proposals that revoke expired leases and checkpoint long leases. Call it right after confirming
   * leadership, because a leader whose process was paused may have been replaced without knowing it.
   */
  leaseRound({ lessor }: MachineParts, stillLeads: boolean): Duty[] {
    this.#isConfirming = false;
    if (!stillLeads || !lessor.isPrimary) return [];
    const duties = lessor.expired(MAX_REVOKES).map((ID) => propose({ kind: "leaseRevoke", value: { ID } }));
    const checkpoints = lessor.checkpointsDue(MAX_CHECKPOINTS);
    if (checkpoints.length > 0) duties.push(propose({ kind: "leaseCheckpoint", value: { checkpoints } }));
    return duties;
  }

  /**
   * Takes the versions that the members have reported. Returns a proposal if the cluster version must change or a
   * downgrade is complete.
   */
  versions({ cluster }: MachineParts, serverVersions: readonly (string | undefined)[]): Duty | undefined {
    this.#hasOldPeer ||= serverVersions.some(needsV2);
    const state = { current: cluster.version, serverVersions, downgradeTo: cluster.downgradeTo };
    if (isDowngraded(state)) return propose({ kind: "downgradeInfoSet", value: { enabled: false, ver: "" } });
    const decided = decideClusterVersion(state);
    if (decided === undefined) return undefined;
    if (this.#speaksV3(decided)) return propose({ kind: "clusterVersionSet", value: { ver: decided } });
    return { kind: "proposeV2", path: "/0/version", value: encodeUtf8(decided) };
  }

  #askVersions(nowMs: number): Duty {
    this.#versionMs = nowMs;
    return { kind: "askVersions" };
  }

  #startLeaseRound({ lessor }: MachineParts, nowMs: number): Duty | undefined {
    this.#expiryMs = nowMs;
    if (this.#isConfirming || lessor.size === 0) return undefined;
    this.#isConfirming = true;
    return { kind: "confirmLeadership" };
  }

  /**
   * Proposes this member's name and client URLs. It waits until the member is in the cluster and the cluster version is
   * known, because the version decides the format of the request.
   */
  #publish(parts: MachineParts, nowMs: number): Duty | undefined {
    const { version, members } = parts.cluster;
    const { id, name, clientUrls } = this.#options;
    if (version === undefined || !members.has(id) || this.isPublished(parts)) return undefined;
    if (nowMs - this.#publishMs < REPEAT_MS) return undefined;
    this.#publishMs = nowMs;
    if (this.#speaksV3(version)) {
      const memberAttributes = { name, clientUrls: [...clientUrls] };
      return propose({ kind: "clusterMemberAttrSet", value: { memberID: id, memberAttributes } });
    }
    const value = encodeUtf8(JSON.stringify({ name, clientURLs: clientUrls }));
    return { kind: "proposeV2", path: `/0/members/${idToHex(id)}/attributes`, value };
  }

  /**
   * Whether to propose attributes and the cluster version as v3 requests, as etcd 3.5 and later do. An older etcd
   * crashes permanently if its log has such a request, and etcd 3.7 crashes on a v2 request. So v2 is used only if some
   * member is known to need it.
   */
  #speaksV3(clusterVersion: string): boolean {
    const own = this.#options.version;
    if (clusterBehavior(clusterVersion).hasV3Membership || memberBehavior(own ?? "").neverProposesV2) return true;
    return !this.#hasOldPeer && !needsV2(own) && !needsV2(clusterVersion);
  }

  /**
   * Disarms an alarm that belongs to a removed member. This differs from etcd, which keeps the alarm and continues to
   * refuse writes. The request goes through the log, so etcd members of a mixed cluster disarm the alarm too.
   */
  #disarmRemoved({ alarms, cluster }: MachineParts, nowMs: number): Duty | undefined {
    if (!alarms.isAnyRaised || nowMs - this.#disarmMs < REPEAT_MS) return undefined;
    const stale = alarms.list().find(({ memberID }) => cluster.removed.has(memberID));
    if (stale === undefined) return undefined;
    this.#disarmMs = nowMs;
    return propose({ kind: "alarm", value: newAlarmRequest({ ...stale, action: AlarmAction.DEACTIVATE }) });
  }

  /**
   * Returns a proposal to raise this member's NOSPACE alarm, if `overQuota` has been called. The proposal is repeated
   * every `REPEAT_MS` until the alarm is raised.
   */
  raiseAlarm({ alarms, cluster }: MachineParts, nowMs: number): Duty | undefined {
    if (!this.#isOverQuota) return undefined;
    const { id } = this.#options;
    // A read replica raises no alarm. A joining member only knows whether it is a replica once it has applied the entry
    // that adds it.
    if (!cluster.members.has(id)) return undefined;
    if (cluster.isReplica(id) || alarms.list(AlarmType.NOSPACE).some(({ memberID }) => memberID === id)) {
      this.#isOverQuota = false;
      this.#alarmMs = -REPEAT_MS;
      return undefined;
    }
    if (nowMs - this.#alarmMs < REPEAT_MS) return undefined;
    this.#alarmMs = nowMs;
    const value = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID: id, alarm: AlarmType.NOSPACE });
    return propose({ kind: "alarm", value });
  }
}

/** Whether `version` is before 3.5. `MIN_CLUSTER_VERSION` does not count: it means that no version is agreed yet. */
function needsV2(version: string | undefined): boolean {
  return version !== undefined && version !== MIN_CLUSTER_VERSION && !clusterBehavior(version).hasV3Membership;
}

function propose(body: InternalRaftRequestBody): Duty {
  return { kind: "propose", body };
}

function sameTexts(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, i) => text === b[i]);
}
