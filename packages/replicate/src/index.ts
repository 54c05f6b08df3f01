/** What other packages of the workspace import. The published API, `quorate/replicate`, is library.ts. */
export { addressOf } from "./check-options.ts";
export { jsonCodec } from "./codec.ts";
export {
  fileStorage,
  httpTransport,
  type Identity,
  memoryNetwork,
  memoryStorage,
  type ReplicaEnd,
  type ReplicaStorage,
  type ReplicaTransport,
  startReplica,
} from "./library.ts";
export { type CommittedEntry, Publisher } from "./loop/publisher.ts";
export { ReadyLoop, type ReadyLoopDeps, type StartPoint } from "./loop/ready-loop.ts";
export { SizedLog } from "./loop/sized-log.ts";
export { type Members, newMembers, replaceMembers } from "./members.ts";
export { nodeHost } from "./node-host.ts";
export { RaftMember } from "./running/raft-member.ts";
export { receiverFor } from "./running/receiver.ts";
export { SNAPSHOT_CATCH_UP_ENTRIES } from "./snapshots/log-retention.ts";
export { snapshotHead, splitSnapshot } from "./snapshots/snapshot-data.ts";
export { Snapshots } from "./snapshots/snapshots.ts";
export { openFiles } from "./storage/node-open-files.ts";
export { openHttpTransport } from "./transport/node-http-transport.ts";
