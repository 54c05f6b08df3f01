/**
 * Public surface of server: starts a member from its configuration, and shares its start-up logic with the offline
 * commands. The re-exports from other packages are kept for earlier releases.
 */

/** @deprecated Import these from `@quorate/api`. */
export type {
  Confirmed,
  EtcdServer,
  HeaderSource,
  ImageExport,
  PeerAnswer,
  RaftView,
  ServiceLimits,
  Settled,
} from "@quorate/api";
/** @deprecated Import these from `@quorate/api`. */
export { KvEncoder, promoteMember, WatchPump, WatchService } from "@quorate/api";
export { claimVersion } from "@quorate/control";
/** @deprecated Import these from `@quorate/fronts`. */
export {
  type CallObserver,
  leaseHandlersOf as leasePagesOf,
  type PeerHandledServer as PeerPagesServer,
  peerHandlers as peerPages,
  ServiceRouter,
  Services,
  type ServicesDeps,
  silentObserver,
} from "@quorate/fronts";
/** @deprecated Import it from `@quorate/host`. */
export { encodePutProposal } from "@quorate/host";
/** @deprecated Import these from `@quorate/http`. */
export { type HandlerResponse as PageResponse, nodeTimers } from "@quorate/http";
/** @deprecated Import these from `@quorate/storage`. */
export { newSha256, sha1 } from "@quorate/storage";
export { planFirstStart } from "./bootstrap/node-cluster-plan.ts";
export { UNFINISHED_EXPORT, UNFINISHED_RESTORE } from "./bootstrap/node-data-checks.ts";
export { copyHistoryRecord, readHistoryRecord, writeHistoryRecord } from "./bootstrap/node-history-file.ts";
export { lockMemberDir, noteRequestedStop } from "./bootstrap/node-member-lock.ts";
export type { ClusterFlags, ClusterPlan } from "./bootstrap/plan.ts";
export { GATE_NAMES } from "./config/feature-gates.ts";
export { FLAGS, fileKeyOf, flagNamed, parseCommandLine } from "./config/flags.ts";
export { createConfigHost } from "./config/node-config-host.ts";
export type { Notice } from "./config/notice.ts";
export { type ConfigHost, type Reading, readConfig } from "./config/read-config.ts";
export { droppedRestrictions } from "./config/tls.ts";
export {
  type ClusterOptions,
  type EmbeddedCluster,
  type EmbeddedMember,
  EmbedError,
  type EmbedErrorCode,
  type MemberEnd,
  type StartOptions,
  startCluster,
  startMember,
} from "./embed.ts";
export { checkStamp, STAMP_BYTES } from "./etcd-backend/copy-stamp.ts";
export { findEtcdBackend, positionOf, readEtcdBackend, writeEtcdBackend } from "./etcd-backend/node-etcd-data.ts";
export { tuneMemory } from "./memory/node-tuned-memory.ts";
export { startServer } from "./node-start-server.ts";
export { optimizeSooner } from "./node-v8.ts";
export { dashboardFiles } from "./ports/node-dashboard-files.ts";
export type { BackupAccess, BackupCall, BackupPort, MemberRestore } from "./restore/backup-port.ts";
export type { RunningServer, ServerDeps, ServerEnd } from "./running-server.ts";
