/**
 * Public surface of member: one member of the cluster as a pure function of events. Start at member.ts. This package
 * never reads a clock, or carries out its own effects.
 */
export type { ReplicatedState } from "./applier.ts";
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
export { RETRY_READ_INDEX_MS } from "./requests/reads.ts";
export type { OwnProposal } from "./upkeep/duties.ts";

export { v2Document } from "./upkeep/v2-document.ts";
