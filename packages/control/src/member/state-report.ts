/**
 * Builds the report from which `quorate status`, the dashboard and the simulator diagnose a member's problems. The
 * report fits into one packet, so that it also arrives over a network that drops large packets.
 */
import type { EtcdServer } from "@quorate/api";
import type { Waiter } from "@quorate/host";
import type { Member } from "@quorate/member";
import { hasFewOldRevisions } from "@quorate/mvcc";
import {
  type HealthReport,
  type MemberReport,
  newHealthReport,
  newMemberReport,
  newRaftReport,
  type RaftReport,
  type StoreReport,
} from "@quorate/proto";
import type { LeaderPolicy } from "../leadership/policy.ts";
import type { ProgressMonitor } from "../progress/monitor.ts";
import type { ServingPolicy } from "../serving/policy.ts";
import type { ResourcePolicies } from "./resource-policies.ts";

/** The endpoint of the client port that serves this report, inside a `ReportedMember`. */
export const STATE_PATH = "/quorate/state";
/** Old revisions are examined only above this share of the quota, and are negligible below the second share. */
const FULL_PART = 0.7;
const NEGLIGIBLE_PART = 0.02;

export type ReportingMember = EtcdServer & {
  readonly raft: Member<Waiter>;
  readonly resources: Pick<ResourcePolicies, "status" | "needsRetention">;
  readonly leadership: Pick<LeaderPolicy, "slowness" | "priority" | "hasSteppedDown">;
  readonly serving: Pick<ServingPolicy, "state" | "isCatchingUp">;
  readonly progress: Pick<ProgressMonitor, "report" | "checkReads">;
};

/** Builds the report. It also requests a read index, so that the next report shows whether reads complete. */
export function reportState(
  member: ReportingMember,
): MemberReport & { readonly raft: RaftReport; readonly health: HealthReport } {
  const { slowness, priority, hasSteppedDown } = member.leadership;
  const auth = member.machine.parts.auth.isEnabled ? "on" : "off";
  const isSuperseded = member.history?.isSuperseded === true;
  member.progress.checkReads();
  return {
    ...newMemberReport(),
    version: member.version,
    raft: raftOf(member.raft),
    store: storeOf(member),
    slowness: slowness && { ...slowness, ownMs: Math.round(slowness.ownMs), peersMs: Math.round(slowness.peersMs) },
    isCatchingUp: member.serving.isCatchingUp,
    leaderPriority: priority,
    health: newHealthReport({ ...member.progress.report(), hasSteppedDown, auth, isSuperseded }),
  };
}

function raftOf(raft: Member<Waiter>): RaftReport {
  const { raftState: role, lead: leader, hardState } = raft.status();
  const { logBounds, commitIndex, appliedIndex } = raft;
  return newRaftReport({
    ...{ role, leader, term: hardState.term, vote: hardState.vote },
    ...{ firstIndex: logBounds.first, storedIndex: logBounds.last, commitIndex, appliedIndex },
    storedTerm: raft.lastStoredEntryId.term,
  });
}

function storeOf(member: ReportingMember): StoreReport {
  const { machine, watchable, backendSize, limits, resources } = member;
  const { store } = machine.parts;
  return {
    revision: store.currentRev,
    compactRevision: Math.max(0, store.compactRev),
    keys: store.index.living,
    leases: machine.parts.lessor.size,
    watchers: watchable.counts.synced + watchable.counts.unsynced,
    dbSize: backendSize.sizeBytes,
    dbSizeInUse: backendSize.sizeInUseBytes,
    quota: Number.isFinite(limits.quotaBytes) ? limits.quotaBytes : 0,
    memory: resources.status.memory,
    needsRetention: resources.needsRetention,
    hasFewOldRevisions: isFullOfCurrentKeys(member),
  };
}

function isFullOfCurrentKeys({ machine, backendSize, limits: { quotaBytes } }: ReportingMember): boolean {
  if (backendSize.sizeInUseBytes <= FULL_PART * quotaBytes) return false;
  try {
    return hasFewOldRevisions(machine.parts.store, NEGLIGIBLE_PART * quotaBytes);
  } catch {
    // A damaged row must not prevent the report. The store's own scan reports the damage.
    return false;
  }
}
