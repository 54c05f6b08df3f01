/**
 * Holds the calls that require a leader (`hasleader: true`) during an election. New calls wait, and open streams stay
 * open. They fail with "no leader" only when the election is overdue. Failing earlier would be costly, because that
 * error makes clients such as kube-apiserver drop their watches and caches.
 */
import type { Cancel } from "@quorate/base";
import type { GatedCall } from "../call/call.ts";
import { failCall, type ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { MAX_POLLS_WITHOUT_LEADER, OpenStreams } from "./open-streams.ts";

/**
 * After the member starts, calls wait for the first leader for at most this many election timeouts. etcd needs no such
 * limit, because it accepts no connections until it has a leader. Quorate may already have connected clients. Their
 * calls must eventually fail, so that the clients try another member.
 */
const MAX_POLLS_AFTER_START = 60;
/** When this many calls are waiting, further calls fail immediately. */
export const MAX_HELD_CALLS = 10_000;
export const RELEASES_PER_TURN = 250;

type Waiter = {
  /** Whether the waiting call's client has left. */
  readonly isGone: () => boolean;
  readonly settle: (failure: ServiceErrorCode | undefined) => void;
};

export class LeaderGate {
  readonly #server: Pick<EtcdServer, "raft" | "timers">;
  readonly #streams = new OpenStreams();
  #waiters: Waiter[] = [];
  #hasSeenLeader = false;
  /** How many more election timeouts may pass without a leader before the calls that require a leader fail. */
  #pollsLeft = MAX_POLLS_AFTER_START;
  #pollsWithoutLeader = 0;
  readonly #quorumObservers = new Set<(isLost: boolean) => void>();
  #isStopped = false;

  constructor(server: Pick<EtcdServer, "raft" | "timers">) {
    this.#server = server;
    this.update();
  }

  get #hasLeader(): boolean {
    return this.#server.raft.lead !== 0n;
  }

  /** Whether the member has had no leader for longer than an election takes. */
  get #isQuorumLost(): boolean {
    return this.#pollsWithoutLeader >= MAX_POLLS_WITHOUT_LEADER;
  }

  /**
   * Notifies `observer` when this member loses its quorum and when it has a leader again. If the quorum is already
   * lost, the observer is called immediately.
   */
  observeQuorum(observer: (isLost: boolean) => void): Cancel {
    this.#quorumObservers.add(observer);
    if (this.#isQuorumLost) observer(true);
    return () => void this.#quorumObservers.delete(observer);
  }

  /** Calls `serve` once there is a leader, or fails the call. A stream also fails later if the leader stays lost. */
  admit(call: Omit<GatedCall, "client">, isStream: boolean, serve: () => void): void {
    const settle = (failure: ServiceErrorCode | undefined): void => {
      // Even a cancelled call must be failed. That releases its slot in the connection's limit on running calls.
      if (failure !== undefined || call.isFinished) return failCall(call, failure ?? "Timeout");
      if (isStream) this.#streams.add(call);
      serve();
    };
    if (this.#hasLeader) settle(undefined);
    else this.#hold({ isGone: () => call.isFinished, settle });
  }

  /** If the leader was lost, calls `done` when the election has ended or is overdue. Otherwise calls it immediately. */
  afterElection(done: () => void): void {
    if (this.#hasLeader || !this.#hasSeenLeader) done();
    else this.#hold({ isGone: () => false, settle: done });
  }

  /** Releases waiting calls if there is a leader. Call it whenever the member's raft state may have changed. */
  update(): void {
    if (!this.#hasLeader) return;
    if (this.#pollsWithoutLeader > 0) this.#setPollsWithoutLeader(0);
    this.#hasSeenLeader = true;
    this.#pollsLeft = MAX_POLLS_WITHOUT_LEADER;
    if (this.#waiters.length === 0) return;
    const released = this.#waiters.splice(0, RELEASES_PER_TURN);
    if (this.#waiters.length > 0) this.#server.timers.nextTurn(() => this.update());
    for (const { settle } of released) settle(undefined);
  }

  /** To be called once each election timeout. */
  poll(): void {
    this.#streams.sweep();
    if (this.#hasLeader) return this.update();
    this.#setPollsWithoutLeader(this.#pollsWithoutLeader + 1);
    if (--this.#pollsLeft > 0) return this.#fail("Timeout", ({ isGone }) => isGone());
    this.#fail("NoLeader");
    this.#streams.endAll("NoLeader");
  }

  /** Fails the calls that wait for a leader. From now on, a call that would have to wait fails at once. */
  stop(): void {
    this.#isStopped = true;
    this.#fail("Stopped");
  }

  #setPollsWithoutLeader(polls: number): void {
    const wasLost = this.#isQuorumLost;
    this.#pollsWithoutLeader = polls;
    if (this.#isQuorumLost !== wasLost) for (const observer of this.#quorumObservers) observer(!wasLost);
  }

  #hold(waiter: Waiter): void {
    if (this.#isStopped) waiter.settle("Stopped");
    else if (this.#pollsLeft <= 0 || this.#waiters.length >= MAX_HELD_CALLS) waiter.settle("NoLeader");
    else this.#waiters.push(waiter);
  }

  #fail(code: ServiceErrorCode, isAffected: (waiter: Waiter) => boolean = () => true): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (isAffected(waiter)) waiter.settle(code);
      else this.#waiters.push(waiter);
    }
  }
}
