/** Public surface of host: drives a member over ports that a server or the simulator provides. */
export { ApplyWaits, type Confirmed } from "./apply-waits.ts";
export { type Caller, NOBODY } from "./caller.ts";
export type { LeaderPosition } from "./leader-position.ts";
export { MemberHost } from "./member-host.ts";
export type { Backends, HostEvents, HostLog, HostPorts, Image, Opened, Peers, Waiter } from "./ports.ts";
export { encodePutProposal } from "./put-proposal.ts";
export { ServedMember } from "./served-member.ts";
export { GUARD_POLL_MS, type TransferGuard } from "./transfer-guard.ts";
