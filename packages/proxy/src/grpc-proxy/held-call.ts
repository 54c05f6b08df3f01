/**
 * Counts a call that may stay open in the budget of its client. The proxy cannot tell whose token a call has, so a
 * holder is the name in a client's certificate, or else its address.
 */
import { type ClientMemory, type HeldKind, type Holding, statusOf } from "@quorate/api";
import { originOf } from "@quorate/fronts";
import type { ServerCall } from "@quorate/grpc";
import type { GrpcPeer } from "@quorate/http";

/** Fails the call and returns undefined if its client holds too much. */
export function holdCall(
  call: Pick<ServerCall, "peer" | "handOver" | "holding" | "fail">,
  kind: HeldKind,
  memory: ClientMemory,
): Holding | undefined {
  const peer = call.peer as GrpcPeer;
  const name = { user: peer.commonName ?? "", address: originOf("grpc", peer).address };
  const holding = memory.open(name, kind);
  const { code, message } = statusOf("ClientHoldsTooMuch");
  if (holding === undefined) call.fail(code, message);
  else call.handOver();
  call.holding = holding;
  return holding;
}
