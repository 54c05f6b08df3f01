/**
 * Public surface of host: runs a `Member`, using the disk, network and clock of a server or of the simulator. This
 * package does I/O only through its ports.
 */
export type { Confirmed } from "./apply-waits.ts";
export { type Caller, NOBODY } from "./caller.ts";
export type { LeaderPosition } from "./leader-position.ts";
export { MemberHost } from "./member-host.ts";
export type { Backends, HostEvents, Image, Opened, Peers, Waiter } from "./ports.ts";
export { encodePutProposal } from "./put-proposal.ts";
export { ServedMember } from "./served-member.ts";
export { GUARD_POLL_MS, type TransferGuard } from "./transfer-guard.ts";
