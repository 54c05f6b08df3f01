/**
 * What other packages of the workspace import. The published API, `quorate/replicate`, is library.ts.
 *
 * The library never interprets a command, prints, or exits the process. A command takes these steps:
 *
 * 1. `propose` checks and encodes it (running/running-replica.ts).
 * 2. It gets a sequence number, and waits for a leader and for capacity in the send window (commands/proposals.ts).
 * 3. The leader appends it, and sends it to the followers while its own disk syncs (loop/ready-loop.ts).
 * 4. Committed entries are applied in order, a few milliseconds at a time (loop/apply-queue.ts).
 * 5. Unless it is a duplicate, the program's `apply` runs, and the call gets its result (commands/machine-runner.ts).
 *
 * peers/admission/decide.ts decides whose messages reach raft.
 */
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
