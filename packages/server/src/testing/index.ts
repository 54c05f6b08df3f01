/** Test helpers of server that other packages use. */
export { AcknowledgedLoad } from "./acknowledged-load.ts";
export { ETCD_RELEASES } from "./node-etcd-releases.ts";
export { filesIn } from "./node-files-in.ts";
export { LabCluster } from "./node-lab-cluster.ts";
export { LabMember, SERVER_MAIN, spawnMember, urlOf } from "./node-lab-member.ts";
export { LabProxy } from "./node-lab-proxy.ts";
export { stateOf, writeSome } from "./some-state.ts";
