/** What an inspector needs of its member, and of the connections to the other members. */
import type { EtcdServer } from "@quorate/api";
import type { Timers } from "@quorate/base";
import type {
  AddressedRequest,
  Controller,
  LeaderPolicy,
  PeerAddress,
  PeerGet,
  PeerReply,
  RepairStatus,
  ServingPolicy,
} from "@quorate/control";
import type { Waiter } from "@quorate/host";
import type { Member } from "@quorate/member";

export type InspectedMember = EtcdServer & {
  readonly raft: Member<Waiter>;
  readonly controller: Pick<Controller, "status" | "needsRetention">;
  readonly leadership: Pick<LeaderPolicy, "slowness" | "priority">;
  readonly serving: Pick<ServingPolicy, "state" | "isCatchingUp">;
  readonly repairs: RepairStatus;
  /** Runs with the member's tick, if the period is a multiple of that. */
  readonly housekeeping: Pick<Timers, "every">;
};

export type PeerRequests = {
  /** Resolves to undefined if the request fails or times out. */
  askPeer(peer: PeerAddress, request: AddressedRequest): Promise<PeerReply | undefined>;
  readonly get: PeerGet;
};
