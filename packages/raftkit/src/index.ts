/**
 * Public surface of raftkit: what both the database and `quorate/replicate` need around raft. This package never
 * depends on what an entry means.
 */
export { commitInLog } from "./commit-in-log.ts";
export type { LogRange } from "./log-reads.ts";
export { PackedLog } from "./packed-log.ts";
export {
  checkLogRegression,
  formatProgressReport,
  type LogBounds,
  type LogPosition,
  PeerAckTracker,
  type PeerProgressReport,
  parseProgressReport,
  startsInTermOne,
} from "./peer-acks.ts";
export { RepeatedAcks } from "./repeated-acks.ts";
export { Succession } from "./succession.ts";
export { type LeaderProgress, rankSuccessors } from "./successor.ts";
