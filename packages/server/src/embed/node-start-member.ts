/** `startMember`: one member inside a program, on ports that are free. */
import type { EmbeddedMember, StartOptions } from "./embedded.ts";
import { closedOnFailure, HostedMember, onFreePorts, placeOf } from "./node-embedded-member.ts";

/**
 * Starts a member; resolves once it serves. Alone it is a cluster of its own; with the flag `initial-cluster` one of several, and serves when most
 * of them run. @throws what is wrong with the options, or keeps it from starting.
 */
export function startMember(options: StartOptions = {}): Promise<EmbeddedMember> {
  return onFreePorts(!options.clientPort || !options.peerPort, async () => {
    const member = new HostedMember(options, await placeOf(options));
    await closedOnFailure([member], () => member.start());
    return member;
  });
}
