/**
 * How a leader leaves office before it stops, so that nobody waits for an election, and no proposal is lost on the way. It picks the next leader
 * and waits; what becomes of proposals meanwhile is the member's business.
 */
import { setTimeout as after } from "node:timers/promises";
import { type HostBackend, idToHex } from "@quorate/base";
import type { ServedMember } from "@quorate/host";
import type { FailureCode } from "@quorate/member";
import type { StructuredLogger } from "@quorate/telemetry";

/** What is asked of the member that leaves. */
type Leaving = Pick<
  ServedMember<HostBackend, unknown>,
  "raft" | "memberId" | "machine" | "activeSince" | "moveLeader" | "now"
> & {
  /** When another member last passed on what its clients want. */
  readonly lastPassedOnMs: number;
};

export type HandOverOptions = {
  readonly heartbeatMs: number;
  /** Whether a member's disk is known to have room: such are asked first, for others may refuse. */
  readonly hasRoom: (id: bigint) => boolean;
  readonly logger: StructuredLogger;
};

/** Heartbeats after which it stops in any case. */
const MAX_LINGER_HEARTBEATS = 10;

/** Hands leadership to the first who takes it, if this member leads. */
export async function handOver(server: Leaving, { heartbeatMs, hasRoom, logger }: HandOverOptions): Promise<void> {
  const all = successors(server);
  for (const to of [...all.filter(hasRoom), ...all.filter((id) => !hasRoom(id))]) {
    if (!server.raft.isLeader) return;
    const names = { "local-member-id": idToHex(server.memberId), "transferee-member-id": idToHex(to) };
    logger.info("leadership transfer starting", names);
    const failure = await new Promise<FailureCode | undefined>((done) => server.moveLeader(to, done));
    if (failure !== undefined) {
      logger.warn("leadership transfer failed", { ...names, error: failure });
      continue;
    }
    logger.info("leadership transfer finished", names);
    return linger(server, heartbeatMs);
  }
}

/** Connected voters, the one with the longest log first: it is told at once, and misses nothing. */
function successors(server: Leaving): bigint[] {
  const { raft, memberId, machine } = server;
  if (!raft.isLeader) return [];
  return machine.parts.cluster
    .list()
    .filter(({ id, isLearner }) => id !== memberId && !isLearner && server.activeSince(id) !== undefined)
    .map(({ id }) => ({ id, match: raft.matchOf(id) ?? 0 }))
    .sort((a, b) => b.match - a.match)
    .map(({ id }) => id);
}

/** Who has not heard of the next leader yet still sends this one what its clients want: it goes on until a heartbeat has brought none. */
async function linger(server: Leaving, heartbeatMs: number): Promise<void> {
  for (let beats = 0; beats < MAX_LINGER_HEARTBEATS; beats++) {
    const sinceMs = server.now();
    await after(heartbeatMs);
    if (server.lastPassedOnMs < sinceMs) return;
  }
}
