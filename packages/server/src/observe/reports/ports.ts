/** The interfaces through which the inspector reads its own member and sends requests to other members. */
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
  /** Periodic timers. A timer whose period is a multiple of the member's tick runs as part of that tick. */
  readonly housekeeping: Pick<Timers, "every">;
};

export type PeerRequests = {
  /** Resolves to undefined if the request fails or times out. */
  askPeer(peer: PeerAddress, request: AddressedRequest): Promise<PeerReply | undefined>;
  readonly get: PeerGet;
};
