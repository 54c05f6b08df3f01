/** Public surface of control: a member's decisions about its memory and about defragmentation. */
export { Controller } from "./controller.ts";
export { DEFAULT_DEFRAG_OPTIONS, type DefragOptions } from "./defrag-policy.ts";
export {
  checkLogRegression,
  formatProgressReport,
  type LogPosition,
  PeerAckTracker,
  type PeerProgressReport,
  PROGRESS_REPORT_PATH,
  parseProgressReport,
} from "./lost-disk/peer-acks.ts";
export { clusterPortOf } from "./member-ports.ts";
export { MEMORY_LEVELS, type MemberStatus, type MemoryLevel, STATUS_PATH } from "./member-status.ts";
export { type ClusterPort, MEMORY_KINDS, type MemoryPort, type MemorySample } from "./ports.ts";
export { chooseSuccessor } from "./successor.ts";
