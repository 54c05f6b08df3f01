/** `startMember`: one member inside a program. */
import { checkOptions } from "./check-options.ts";
import type { EmbeddedMember, StartOptions } from "./embedded.ts";
import { closedOnFailure, HostedMember, onFreePorts, placeOf } from "./node-embedded-member.ts";

/**
 * Starts a member and resolves once it serves clients. By default it forms a cluster of one; with the flag
 * `initial-cluster` it serves once a quorum is running.
 * @throws if an option is invalid or the member cannot start.
 */
export async function startMember(options: StartOptions = {}): Promise<EmbeddedMember> {
  checkOptions("startMember", options);
  return onFreePorts(!options.clientPort || !options.peerPort, async () => {
    const member = new HostedMember(options, await placeOf(options));
    await closedOnFailure([member], () => member.start());
    return member;
  });
}
