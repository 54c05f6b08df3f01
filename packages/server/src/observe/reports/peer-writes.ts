/**
 * Finds out whether any other member accepts writes. A member that refuses writes checks this before it reports itself
 * as not ready.
 */
import { Contact, decodeMemberReport, type MemberReport } from "@quorate/proto";
import type { InspectedPeers, PeerResult } from "./inspected-peers.ts";
import { REPORT_PATH } from "./peer-endpoints.ts";
import type { InspectedMember } from "./ports.ts";

/** The check must finish well before a Kubernetes probe times out, which by default takes one second. */
const TIMEOUT_MS = 500;

/**
 * Resolves to true if another voter is known to accept writes. If in doubt, it resolves to false. This member then
 * stays ready and keeps serving reads, although it refuses writes.
 */
export function anyPeerAcceptsWrites(server: InspectedMember, peers: InspectedPeers): Promise<boolean> {
  if (server.machine.parts.alarms.list().length > 0) return Promise.resolve(false);
  const voters = peers.members().filter(({ id, isLearner }) => id !== server.memberId && !isLearner);
  return new Promise((resolve) => {
    const cancel = server.timers.after(TIMEOUT_MS, () => resolve(false));
    const asked = voters.map(async ({ id }) => {
      const result = await peers.ask(id, {
        path: REPORT_PATH,
        timeoutMs: TIMEOUT_MS,
        decode: ({ body }) => decodeMemberReport(body),
      });
      if (acceptsWrites(result)) resolve(true);
    });
    void Promise.allSettled(asked).then(() => {
      cancel();
      resolve(false);
    });
  });
}

/**
 * Returns true if a peer is known to accept writes. A failing audit log can block writes, so the state of that log must
 * be known. etcd has no audit log, so the result is true for an etcd peer.
 */
export function acceptsWrites(result: PeerResult<MemberReport>): boolean {
  if ("error" in result) return result.contact === Contact.ETCD;
  const { auditLog, isCatchingUp, raft } = result.value;
  return auditLog !== "" && auditLog !== "refusing" && !isCatchingUp && (raft?.leader ?? 0n) !== 0n;
}
