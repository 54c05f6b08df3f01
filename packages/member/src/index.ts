/** Public surface of member: one member of the cluster as a pure function of events. Start at member.ts. */
export type { ReplicatedState } from "./applier.ts";

export type { OwnProposal } from "./duties.ts";
export { type FailureCode, isDamage, MEMBER_ERROR_TEXTS } from "./errors.ts";
export type { Append, DiskSpace, Effects, MemberEvent, MembershipChange, Settled } from "./events.ts";
export { Member } from "./member.ts";
export {
  type MemberFigures,
  type MemberOptions,
  type MemberStart,
  minLeaseTtl,
  requestTimeoutMs,
} from "./member-options.ts";
export { confStateOf, type FoundLog, hardStateOf, lastIndexOf, memberStart } from "./member-start.ts";
export { RETRY_READ_INDEX_MS } from "./reads.ts";

export { v2Document } from "./v2-document.ts";
