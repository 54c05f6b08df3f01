/**
 * Measures the round trip to each peer. A status carries its sender's time, and the peer's next status returns that
 * time plus how long it has held it. Load only lengthens a round trip, so the shortest one shows the distance.
 * A route can also become longer. So the distance may rise again, but only while the cluster is idle.
 */

export type DistanceReport = {
  readonly sentMs: number;
  /** The recipient's last `sentMs` in its run `run`, plus the time since that has arrived. */
  readonly echo: { readonly run: string; readonly ms: number } | undefined;
  /** The round trip from the sender to a majority of the voters. */
  readonly quorumMs: number;
};

type Peer = {
  readonly run: string;
  /** The peer's clock minus ours, when its last status arrived. */
  readonly offsetMs: number;
  readonly roundTripMs: number | undefined;
  readonly quorumMs: number;
};

export type DistancesDeps = {
  readonly id: bigint;
  readonly run: string;
  readonly now: () => number;
  readonly voters: () => readonly bigint[];
};

/** An unknown distance counts as 0. Releases before 0.7.0 report none. */
export class Distances {
  readonly #deps: DistancesDeps;
  readonly #peers = new Map<bigint, Peer>();

  constructor(deps: DistancesDeps) {
    this.#deps = deps;
  }

  /** Returns the time that a command from this replica spends on its way, even in an idle cluster. */
  commitMs(leader: bigint): number {
    if (leader === this.#deps.id) return this.#quorumMs();
    const { roundTripMs = 0, quorumMs = 0 } = this.#peers.get(leader) ?? {};
    return roundTripMs + quorumMs;
  }

  /** @param isIdle true if neither replica has applied anything since the peer's previous status. */
  learn(id: bigint, run: string, report: DistanceReport | undefined, isIdle: boolean): void {
    if (report === undefined) return;
    const { sentMs, echo, quorumMs } = report;
    const nowMs = this.#deps.now();
    const known = this.#peers.get(id);
    // A peer that has restarted may have moved.
    let roundTripMs = known?.run === run ? known.roundTripMs : undefined;
    // It only doubles, because one status may just have met a pause.
    if (isIdle && roundTripMs !== undefined && echo?.run === this.#deps.run) roundTripMs = 2 * roundTripMs + 1;
    if (echo?.run === this.#deps.run)
      roundTripMs = Math.max(0, Math.min(nowMs - echo.ms, roundTripMs ?? Number.POSITIVE_INFINITY));
    this.#peers.set(id, { run, offsetMs: sentMs - nowMs, roundTripMs, quorumMs });
  }

  reportTo(id: bigint): DistanceReport {
    const peer = this.#peers.get(id);
    const nowMs = this.#deps.now();
    return {
      sentMs: Math.round(nowMs),
      echo: peer && { run: peer.run, ms: Math.round(nowMs + peer.offsetMs) },
      quorumMs: Math.round(this.#quorumMs()),
    };
  }

  forget(id: bigint): void {
    this.#peers.delete(id);
  }

  #quorumMs(): number {
    const roundTrips = this.#deps.voters().map((id) => this.#peers.get(id)?.roundTripMs ?? 0);
    return roundTrips.sort((a, b) => a - b)[roundTrips.length >> 1] ?? 0;
  }
}
