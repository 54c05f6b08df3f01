/**
 * Tracks how long dialling each peer has failed. On a leader, it also tracks how long each peer has been silent or has
 * accepted no entries.
 */
import type { PeerHealth } from "@quorate/proto";
import { ProgressState } from "@quorate/raft";
import { dialFailureOf } from "./dial-failure.ts";
import type { ProgressDeps } from "./ports.ts";

type Peer = {
  /** For how many ticks in a row the latest attempt to connect to the peer had failed. */
  undialledTicks: number;
  /** For how many ticks in a row raft has considered the peer inactive. It is 0 unless this member is the leader. */
  silentTicks: number;
  /** Ticks in a row at which the peer responded and lacked entries, but accepted none. */
  stuckTicks: number;
  /** The end of the peer's log at the last tick. */
  match: number;
  needsSnapshot: boolean;
  /** The last tick at which the peer was in raft's configuration. */
  listedAt: number;
};

type Limits = { readonly electionTicks: number; readonly stallTicks: number };

export class PeerProgress {
  readonly #limits: Limits;
  readonly #deps: ProgressDeps;
  readonly #peers = new Map<bigint, Peer>();

  constructor(limits: Limits, deps: ProgressDeps) {
    this.#limits = limits;
    this.#deps = deps;
  }

  /**
   * @param now the number of this tick.
   */
  tick(now: number, lastIndex: number): void {
    const { member, linkTo } = this.#deps;
    const { isLeader, logBounds } = member.raft;
    member.raft.withProgress((id, { match, next, recentActive, state }) => {
      if (id === member.memberId) return;
      const peer = this.#peers.get(id) ?? this.#add(id);
      peer.undialledTicks = linkTo(id)?.dialError ? peer.undialledTicks + 1 : 0;
      peer.silentTicks = isLeader && !recentActive ? peer.silentTicks + 1 : 0;
      const isStuck = isLeader && match < lastIndex && match === peer.match && this.responds(id);
      peer.stuckTicks = isStuck ? peer.stuckTicks + 1 : 0;
      peer.match = match;
      // After a failed snapshot, raft probes the peer until it sends the next one.
      peer.needsSnapshot = isLeader && (state === ProgressState.Snapshot || next < logBounds.first);
      peer.listedAt = now;
    });
    for (const [id, { listedAt }] of this.#peers) if (listedAt !== now) this.#peers.delete(id);
  }

  /** Returns true if the peer answers the heartbeats of this leader. */
  responds(id: bigint): boolean {
    const peer = this.#peers.get(id);
    return peer !== undefined && peer.silentTicks < this.#limits.electionTicks;
  }

  replicationOf(id: bigint): "silent" | "snapshot" | "stuck" | "" {
    const { stallTicks, electionTicks } = this.#limits;
    const peer = this.#peers.get(id);
    if (peer === undefined) return "";
    // Add an election timeout, because raft still considers a peer active for up to that long after its last response.
    if (peer.silentTicks + electionTicks >= stallTicks) return "silent";
    if (peer.needsSnapshot) return "snapshot";
    return peer.stuckTicks >= stallTicks ? "stuck" : "";
  }

  report(): PeerHealth[] {
    const { member, linkTo } = this.#deps;
    return Array.from(this.#peers, ([id, { undialledTicks }]) => {
      const error = undialledTicks >= this.#limits.stallTicks ? linkTo(id)?.dialError : undefined;
      return {
        ID: id,
        isConnected: member.activeSince(id) !== undefined,
        dialFailure: error ? dialFailureOf(error) : "",
        replication: this.replicationOf(id),
      };
    });
  }

  #add(id: bigint): Peer {
    const peer = { undialledTicks: 0, silentTicks: 0, stuckTicks: 0, match: 0, needsSnapshot: false, listedAt: 0 };
    this.#peers.set(id, peer);
    return peer;
  }
}
