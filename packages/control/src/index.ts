/**
 * Public surface of control: a member's operational decisions. This package does I/O only through its ports. The backup
 * writer's choices of a series are here too, so that the simulator runs them.
 */
export {
  ancestryOf,
  chooseForRestore,
  currentHistories,
  LATE_UPLOAD_MS,
  type Lineage,
  type LogObservation,
  lineageFromJson,
  lineageToJson,
  type SavedHistory,
  sourceOf,
  standingOf,
} from "./backup/lineage.ts";
export { beginAfter, type ObservedCluster, WriterAdmission, type WriterVerdict } from "./backup/writer-admission.ts";
export { CorruptionChecker } from "./corruption/checker.ts";
export { DIGESTS_PATH, type DigestReport, digestReportOf } from "./corruption/digest-report.ts";
export { type InitialMismatch, initialCheck } from "./corruption/initial-check.ts";
export { WHOLE_CLUSTER } from "./corruption/verdict.ts";
export { DEFAULT_DEFRAG_OPTIONS, type DefragOptions } from "./defrag/defrag-policy.ts";
export { checkForcedStart, membersInLog } from "./force/force-guard.ts";
export { type ForcedMember, type ForcedWrite, forceNewCluster } from "./force/force-new-cluster.ts";
export { checkRivals, forceClaimPath } from "./force/force-rivals.ts";
export { startRevisionOf } from "./force/start-revision.ts";
export { HistoryKeeper } from "./history/keeper.ts";
export { formatLabel, HISTORY_HEADER, type HistoryLabel } from "./history/label.ts";
export {
  describeHistory,
  forcedHistory,
  formatHistoryFile,
  type HistoryRecord,
  LEARNING,
  parseHistoryFile,
  UNMARKED,
} from "./history/record.ts";
export { checkHistory, HISTORY_PATH, isOpenToOtherHistories } from "./history/survey.ts";
export { Founding, type FoundingVerdict } from "./join/founding.ts";
export { type Admission, finishJoin, type JoinDeps, type JoinedMember, type JoinOptions, join } from "./join/join.ts";
export { LEARNER_LEASE_SECONDS } from "./join/learner-lease.ts";
export { describeNeighbour, withoutNeighbours } from "./join/neighbours.ts";
export type { JoinRuntime } from "./join/ports.ts";
export { confirmRemoval, type RemovedMember } from "./join/removal.ts";
export { type MemberSet, nextShrinkStep, type ShrinkView, shrinkViewOf, surplusOf } from "./join/shrink.ts";
export { DEFAULT_LEADER_TUNING } from "./leadership/options.ts";
export { LeaderPolicy } from "./leadership/policy.ts";
export { SLOW_CAUSES } from "./leadership/slowness.ts";
export { TRANSFER_REASONS } from "./leadership/transfer-history.ts";
export type { BlankLogGate } from "./lost-disk/blank-log-gate.ts";
export { blankLogGateOf, checkFirstStart, checkRestart, isBlankLog, type LostDiskDeps } from "./lost-disk/guard.ts";
export { PROGRESS_REPORT_PATH } from "./lost-disk/report-path.ts";
export { ControlledMember } from "./member/controlled-member.ts";
export type { ControlOptions, ControlPorts, HandOverObserver } from "./member/ports.ts";
export { type ReportingMember, reportState, STATE_PATH } from "./member/state-report.ts";
export { MemoryTuner, type Pace, TUNER_TICK_MS } from "./memory/memory-tuner.ts";
export { SPACE_PATH, type SpaceReport } from "./nospace/space-report.ts";
export { gather } from "./peers/gather.ts";
export { MEMORY_LEVELS, type MemberStatus, type MemoryLevel, STATUS_PATH } from "./peers/member-status.ts";
export { LONG_REQUEST_MS, PeerDistances, type PeerLimits, QUICK_REQUEST } from "./peers/peer-distances.ts";
export { MISDIRECTED, receptionOf } from "./peers/peer-reception.ts";
export { type AddressedRequest, type Addressee, type PeerAddress, requestPeer } from "./peers/peer-request.ts";
export {
  MEMORY_KINDS,
  type MemoryPort,
  type MemorySample,
  type PeerGet,
  type PeerReply,
  type PeerResponse,
} from "./ports.ts";
export { dialFailureOf } from "./progress/dial-failure.ts";
export { STALLS, type Stall, stallLimitMs } from "./progress/monitor.ts";
export type { PeerLink } from "./progress/ports.ts";
export { divergenceReason } from "./repair/monitor.ts";
export { type RepairDeps, type RepairEnd, type RepairFiles, repairBackend } from "./repair/procedure.ts";
export {
  isRepairSnapshot,
  REPAIR_PATH,
  type RepairHttpRequest,
  type RepairHttpResponse,
  type RepairState,
  repairingState,
  requestState as requestRepairState,
  stateResponse,
} from "./repair/protocol.ts";
export {
  backoffMs,
  NO_REPAIRS,
  type PendingRepair,
  parseRepairRecord,
  REPAIR_CAUSES,
  type RepairMode,
  type RepairRecord,
  type RepairRequest,
  type RepairStatus,
  repairStatusOf,
  SUSPECT_DISK_REPAIRS,
  withFinished,
  withPending,
} from "./repair/record.ts";
export { peerUrlsInLog } from "./repair/stored-log.ts";
export { RestoreAgreement, type RestoreDeps, type RestoreVerdict } from "./restore/agreement.ts";
export { formatHasData, HAS_DATA_PATH, isBackupProcess, whyNotEmpty } from "./restore/has-data.ts";
export type { BackupPoint, RestorePlan, Staged } from "./restore/plan.ts";
export type { Founders } from "./restore/report.ts";
export { requireBackup } from "./restore/require-backup.ts";

export {
  type Contents,
  type Directory,
  decideStart,
  type Force,
  type OwnLog,
  type Start,
  type StartFlags,
  type Traces,
} from "./start/decide.ts";
export { membershipAfter, votersInLog } from "./start/log-membership.ts";
export { RejoinToken } from "./start/rejoin-token.ts";
export { type RestoreOutcome, type RestoreSteps, restoreOrJoin } from "./start/restore-or-join.ts";
export {
  type ClusterVersion,
  claimVersion,
  maySkipVersions,
  skipsVersion,
  type VersionResponse,
  versionToJoin,
} from "./start/version-claim.ts";
