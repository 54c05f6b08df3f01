/**
 * Transfers leadership before a member stops, so that clients do not wait for an election and no proposal is lost.
 * Proposals that arrive during the transfer are held by the member.
 *
 * Peers keep forwarding proposals to this member until they learn of the new leader. Stopping right after the transfer
 * would lose those proposals. So the member keeps running until no proposal has arrived for a heartbeat interval.
 */
import { idToHex, type Timers } from "@quorate/base";
import { type LeaderProgress, rankSuccessors } from "@quorate/raftkit";
import type { Runtime } from "../ports.ts";

/** After a leadership transfer, the member waits at most this many heartbeat intervals before it stops. */
const MAX_LINGER_HEARTBEATS = 10;

/** The parts of a running member that a leadership transfer needs. */
export type StoppingMember = {
  readonly raft: { readonly isLeader: boolean; status(): LeaderProgress };
  now(): number;
  activeSince(id: bigint): number | undefined;
  /** Calls back with an error code, or with undefined once the target is the leader. */
  moveLeader(target: bigint, done: (failure: string | undefined) => void): void;
};

export type HandOverDeps = {
  readonly heartbeatMs: number;
  /** Whether a member is known to have disk space. Such members are tried first, because others may refuse to lead. */
  readonly hasDiskSpace: (id: bigint) => boolean;
  /** Of members with equal logs, the one with the highest value is tried first. */
  readonly preferenceFor?: (id: bigint) => number;
  /** When a peer last forwarded a proposal to this member. */
  readonly lastForwardedMs: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly logger: Runtime["logger"];
};

/**
 * Transfers the leadership, if this member is the leader. Tries the connected voters, best first, until one takes over.
 */
export function handOver(member: StoppingMember, deps: HandOverDeps, done: () => void): void {
  const { hasDiskSpace, logger } = deps;
  const status = member.raft.status();
  const ranked = rankSuccessors(status, (id) => member.activeSince(id) !== undefined, deps.preferenceFor);
  const attempt = ([target, ...rest]: readonly bigint[]): void => {
    if (target === undefined || !member.raft.isLeader) return done();
    const fields = { "local-member-id": idToHex(status.id), "transferee-member-id": idToHex(target) };
    logger.info("leadership transfer starting", fields);
    member.moveLeader(target, (failure) => {
      if (failure !== undefined) {
        logger.warn("leadership transfer failed", { ...fields, error: failure });
        return attempt(rest);
      }
      logger.info("leadership transfer finished", fields);
      linger(MAX_LINGER_HEARTBEATS);
    });
  };
  // Peers that do not know the new leader yet still forward proposals here. So keep running until no proposal has
  // arrived for a whole heartbeat interval.
  const linger = (heartbeatsLeft: number): void => {
    const sinceMs = member.now();
    deps.timers.after(deps.heartbeatMs, () => {
      if (heartbeatsLeft === 1 || deps.lastForwardedMs() < sinceMs) done();
      else linger(heartbeatsLeft - 1);
    });
  };
  attempt([...ranked.filter(hasDiskSpace), ...ranked.filter((id) => !hasDiskSpace(id))]);
}
