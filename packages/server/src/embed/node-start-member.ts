/** `startMember`: one member inside a program. */
import { checkedOptions } from "./check-options.ts";
import type { EmbeddedMember, StartOptions } from "./embedded.ts";
import { closedOnFailure, HostedMember, onFreePorts, placeOf } from "./node-embedded-member.ts";

/**
 * Starts a member and resolves once it serves clients. By default it forms a cluster of one; with the flag
 * `initial-cluster` it serves once a quorum is running.
 * @throws if an option is invalid or the member cannot start.
 * @example
 * import { startMember } from "quorate";
 *
 * await using member = await startMember();
 * console.log(await member.client().increment("visits", 1)); // prints 1
 */
export async function startMember(options: StartOptions = {}): Promise<EmbeddedMember> {
  const checked = checkedOptions("startMember", options);
  return onFreePorts(!Number(checked.clientPort) || !Number(checked.peerPort), async () => {
    const member = new HostedMember(checked, await placeOf(checked));
    await closedOnFailure([member], () => member.start());
    return member;
  });
}
