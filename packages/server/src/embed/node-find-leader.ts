/** Finds the leader of an embedded cluster. A deposed or partitioned member may still believe that it leads. */
import { setTimeout as sleep } from "node:timers/promises";
import { EmbedError } from "./embedded.ts";
import type { HostedMember } from "./node-embedded-member.ts";

const POLL_MS = 5;

/** Resolves to a member that a quorum has confirmed as its leader since the call. */
export async function findLeader(members: readonly HostedMember[], timeoutMs: number): Promise<HostedMember> {
  const deadlineMs = performance.now() + timeoutMs;
  /**
   * Maps each member that claims to be the leader to the term in which a read index confirmed the claim. The value is
   * undefined while the read index is pending.
   */
  const confirmed = new Map<HostedMember, number | undefined>();
  do {
    if (members.every(({ isClosed }) => isClosed)) throw new EmbedError("Ended", "the cluster is closed");
    for (const member of members) {
      if (!member.isRunning || !member.server.member.raft.isLeader) continue;
      const { member: served } = member.server;
      const { term } = served.raft;
      // The term has not changed since the read began, so the quorum confirmed this member and not a later leader.
      if (confirmed.get(member) === term) return member;
      if (confirmed.has(member) && confirmed.get(member) === undefined) continue;
      confirmed.set(member, undefined);
      served.confirmRead((failure) => (failure === undefined ? confirmed.set(member, term) : confirmed.delete(member)));
    }
    await sleep(POLL_MS);
  } while (performance.now() < deadlineMs);
  const running = members.filter(({ isRunning }) => isRunning).length;
  const state = `${running} of ${members.length} members are running`;
  throw new EmbedError("NoLeader", `no member led a quorum within ${timeoutMs} ms; ${state}`);
}
