/** Finds out whether another member accepts writes. A member that refuses them asks before it reports unready. */
import { Contact, decodeMemberReport, type MemberReport } from "@quorate/proto";
import type { InspectedPeers, PeerResult } from "./inspected-peers.ts";
import { REPORT_PATH } from "./peer-endpoints.ts";
import type { InspectedMember } from "./ports.ts";

/** A probe of Kubernetes fails after one second by default. */
const TIMEOUT_MS = 500;

/** Resolves to false in case of doubt, so that reads continue. */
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

/** etcd has no audit log. Release 0.2.0 has one, but does not report its state. */
export function acceptsWrites(result: PeerResult<MemberReport>): boolean {
  if ("error" in result) return result.contact === Contact.ETCD;
  const { auditLog, isCatchingUp, raft } = result.value;
  return auditLog !== "" && auditLog !== "refusing" && !isCatchingUp && (raft?.leader ?? 0n) !== 0n;
}
