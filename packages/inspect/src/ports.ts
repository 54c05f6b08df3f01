/** What an inspector needs of its member, and of the connections to the other members. */
import type { Timers } from "@quorate/base";
import type {
  AddressedRequest,
  PeerAddress,
  PeerGet,
  PeerReply,
  RepairStatus,
  ReportingMember,
} from "@quorate/control";

export type InspectedMember = ReportingMember & {
  readonly repairs: RepairStatus;
  /** Runs with the member's tick, if the period is a multiple of that. */
  readonly housekeeping: Pick<Timers, "every">;
};

export type PeerRequests = {
  /** Resolves to undefined if the request fails or times out. */
  askPeer(peer: PeerAddress, request: AddressedRequest): Promise<PeerReply | undefined>;
  readonly get: PeerGet;
};
