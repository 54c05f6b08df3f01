/** Counts a call that may stay open in the budget of its client, from its start to its end. */
import { type Call, certificateNameOf } from "../call/call.ts";
import { failCall } from "../call/statuses.ts";
import type { Identities } from "../gates/identities.ts";
import type { ClientMemory } from "./client-memory.ts";
import type { HeldKind } from "./costs.ts";

/**
 * Fails the call if its client holds too much. That can also happen after this function has returned, because a token
 * may take time to verify. The status is Unavailable, so that clients do what they do when a member has died. On
 * ResourceExhausted, clientv3 would end all its watches.
 */
export function holdCall<Req, Res>(
  call: Call<Req, Res>,
  kind: HeldKind,
  memory: ClientMemory,
  identities: Identities,
): void {
  const { credentials, origin } = call.client;
  identities.identify(call.client, (caller) => {
    if (call.isFinished) return;
    const user = identities.areAsked ? (caller?.user ?? "") : certificateNameOf(credentials);
    call.holding = memory.open({ user, address: origin?.address ?? "" }, kind);
    if (call.holding !== undefined) return call.handOver?.();
    if (caller !== undefined) call.client = { ...call.client, caller };
    const { onCancel } = call;
    failCall(call, "ClientHoldsTooMuch");
    onCancel?.();
  });
}
