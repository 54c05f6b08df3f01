/**
 * Decides whether a member is much slower than its peers. A ratio alone would flag a harmless 4 ms sync if the peers
 * take 1 ms. A fixed limit alone would flag every member of an overloaded cluster. So a delay must reach a fixed
 * minimum (the floor), and must also be several times the peers' median.
 */
import { type Delays, type LeaderPolicyOptions, SIGNALS, type Signal } from "./options.ts";

/** A member is much slower than another if its delay is this many times as long. */
const SLOW_RATIO = 4;
/**
 * If a peer's delay has reached the floor, the peer may become the leader only if that delay is less than this multiple
 * of the current leader's delay.
 */
const TOLERATED_RATIO = 2;
/**
 * An election takes up to four syncs in a row: first the candidate and then the voters finish a running sync and save
 * their vote. A fifth part of the election timeout is left for the network.
 */
const DELAYS_PER_ELECTION = 5;

export const SLOW_CAUSES = ["disk", "event_loop", "apply"] as const;
export type SlowCause = (typeof SLOW_CAUSES)[number];

const CAUSES: Readonly<Record<Signal, SlowCause>> = { loop: "event_loop", wal: "disk", commit: "disk", apply: "apply" };

/** Why a member is much slower than its peers: its own delay, and the median of theirs. */
export type Slowness = { readonly cause: SlowCause; readonly ownMs: number; readonly peersMs: number };

export type Finding = Slowness & { readonly signal: Signal };

export function isAboveFloor(delays: Delays, floorsMs: Delays): boolean {
  return SIGNALS.some((signal) => delays[signal] >= floorsMs[signal]);
}

/**
 * Returns the first kind of delay in which this member is slow. Its delay must reach the minimum in `floorsMs`, and be
 * at least `SLOW_RATIO` times the peers' median.
 */
export function findSlowness(own: Delays, peers: readonly Delays[], floorsMs: Delays): Finding | undefined {
  for (const signal of SIGNALS) {
    const ownMs = own[signal];
    const sorted = peers.map((peer) => comparableMs(peer, signal)).sort((a, b) => a - b);
    const peersMs = sorted[(sorted.length - 1) >> 1];
    if (peersMs !== undefined && ownMs >= floorsMs[signal] && ownMs >= SLOW_RATIO * peersMs)
      return { signal, cause: CAUSES[signal], ownMs, peersMs };
  }
  return undefined;
}

/** Returns true if the peer is much faster in the kind of delay in which this member was found to be slow. */
export function isMuchFaster(peer: Delays, { signal, ownMs }: Finding): boolean {
  return ownMs >= SLOW_RATIO * comparableMs(peer, signal);
}

/**
 * Returns true if each of the peer's delays is below `floorsMs`, or below `TOLERATED_RATIO` times the leader's delay.
 */
export function isNoWorse(peer: Delays, leader: Delays, floorsMs: Delays): boolean {
  return SIGNALS.every((signal) => peer[signal] < Math.max(floorsMs[signal], TOLERATED_RATIO * leader[signal]));
}

/** Returns true if members with these delays might not finish an election before the next one begins. */
export function endangersElection(delays: Delays, { floorsMs, electionMs }: LeaderPolicyOptions): boolean {
  const limitMs = electionMs / DELAYS_PER_ELECTION;
  return delays.wal >= Math.max(floorsMs.wal, limitMs) || delays.loop >= Math.max(floorsMs.loop, limitMs);
}

/**
 * Returns the peer's delay to compare with this member's delay of the kind `signal`. A stalled event loop or a slow WAL
 * also inflates the commit and apply delays, but not equally on all members. So the result is the largest of the peer's
 * delays that could have contributed.
 */
function comparableMs(peer: Delays, signal: Signal): number {
  return signal === "loop" ? peer.loop : Math.max(peer.loop, peer.wal, peer[signal]);
}
