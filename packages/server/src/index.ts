/** Public surface of server: a server from its configuration, and the parts that benchmarks and simulators drive on their own. */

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
export { KvEncoder, promoteMember, WatchPump, WatchService } from "@quorate/api";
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
export { encodePutProposal } from "@quorate/host";
export type { HandlerResponse as PageResponse } from "@quorate/http";
export { nodeTimers } from "@quorate/http";
export { newSha256, sha1 } from "@quorate/storage";
export { claimVersion } from "./bootstrap/claim.ts";
export { planFirstStart } from "./bootstrap/node-cluster-plan.ts";
export { UNFINISHED_EXPORT, UNFINISHED_RESTORE } from "./bootstrap/node-data-checks.ts";
export type { ClusterFlags, ClusterPlan } from "./bootstrap/plan.ts";
export { parseCommandLine } from "./config/command-line.ts";
export type { Environment } from "./config/environment.ts";
export { FLAGS, FlagValues, flagNamed } from "./config/flags.ts";
export { createConfigHost } from "./config/node-config-host.ts";
export type { Notice } from "./config/notice.ts";
export { type ConfigHost, type Reading, readConfig } from "./config/read-config.ts";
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
export { type RunningServer, type ServerDeps, type ServerEnd, startServer } from "./node-server.ts";
