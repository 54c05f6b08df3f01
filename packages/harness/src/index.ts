/** The test harness: starts Quorate or etcd, in this process or in child processes, and sends them requests. */
export { ETCD_RELEASES } from "@quorate/testkit";
export { authenticate, enableAuth } from "./auth.ts";
export * from "./bulk-data.ts";
export { assertSameHash, haveEqualHashes } from "./equal-hashes.ts";
export { type Answered, CallError, LabClient, type OpenStream } from "./lab-client.ts";
export { workBesideLeak } from "./node-beside-leak.ts";
export { filesIn } from "./node-files-in.ts";
export { LabCluster, moveLeader, STABLE_LEADER, suiteCluster } from "./node-lab-cluster.ts";
export {
  initialCluster,
  LabMember,
  type LabMode,
  type LabPlace,
  newPlace,
  restoreFlags,
  runQuorate,
  SERVER_MAIN,
  spawnMember,
  urlOf,
} from "./node-lab-member.ts";
export { LabProxy } from "./node-lab-proxy.ts";
export { type LabUi, startUi } from "./node-lab-ui.ts";
export { LEAK_KINDS, LEAK_PREFIX, Leak, type LeakKind } from "./node-leak.ts";
export { type LiveEtcd, startEtcd } from "./node-live-etcd.ts";
export { automaticTransfers, metricSum } from "./node-metrics.ts";
export { MixedCluster } from "./node-mixed-cluster.ts";
export { buildSlowSync, type Wrapper } from "./node-slow-sync.ts";
export { starve } from "./node-starve.ts";
export { tlsFlags, writeIn } from "./node-tls-files.ts";
export { detachedKeys, keysAt, RandomWrites } from "./random-writes.ts";
export * from "./requests.ts";
export { stateOf, writeSome } from "./some-state.ts";
export { type LabLoad, readerOf, startFailoverLoad, startSteadyLoad } from "./write-loads.ts";
