/**
 * Tracks which peers run Quorate and which run etcd. Switching between the two takes a restart, and so a new
 * connection. Each peer is therefore asked only once per connection, and a stable cluster sends no requests.
 */

import { isReplica } from "@quorate/api";
import { idToHex, latin1FromBytes } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import { parseProgressReport } from "@quorate/raftkit";
import { PROGRESS_REPORT_PATH } from "../lost-disk/report-path.ts";
import { gather } from "../peers/gather.ts";
import { requestPeer } from "../peers/peer-request.ts";
import { type CheckerDeps, comparedMembers } from "./comparison.ts";
import { requestDigests } from "./digest-report.ts";

type MemberKind = "quorate" | "etcd";
type Known = {
  readonly id: bigint;
  readonly kind: MemberKind;
  readonly hasDigests: boolean;
  /** The start time of the connection on which the peer was identified. A new time means that it has reconnected. */
  readonly activeSince: number;
};

export class PeerKinds {
  readonly #deps: CheckerDeps;
  /**
   * The peers identified so far. A peer keeps its entry while it is down, and loses the entry when it leaves the
   * cluster.
   */
  #known: readonly Known[] = [];

  constructor(deps: CheckerDeps) {
    this.#deps = deps;
  }

  /**
   * Finds out whether newly connected peers run etcd or Quorate. Calls back with true if any result is new or changed.
   */
  refresh(done: (hasChanged: boolean) => void): void {
    const { server } = this.#deps;
    const peers = comparedMembers(server).filter(({ id }) => id !== server.memberId);
    gather<ClusterMember, Known | undefined>(
      peers,
      (peer, found) => this.#identify(peer, found),
      (results) => {
        const known = results.filter((result) => result !== undefined);
        const hasChanged = known.some(({ id, kind }) => this.kindOf(id) !== kind);
        this.#known = known;
        done(hasChanged);
      },
    );
  }

  /** Returns whether the member runs Quorate or etcd, or undefined if that is not known yet. */
  kindOf(id: bigint): MemberKind | undefined {
    return id === this.#deps.server.memberId ? "quorate" : this.#known.find((peer) => peer.id === id)?.kind;
  }

  /** Whether the cluster has a member that runs etcd, even one that is down. */
  get isMixed(): boolean {
    return this.#known.some(({ kind }) => kind === "etcd");
  }

  /** True if any member, running or stopped, cannot report digests. etcd and Quorate up to 0.2 lack these checksums. */
  get lacksDigests(): boolean {
    return this.#known.some(({ hasDigests }) => !hasDigests);
  }

  /**
   * Whether this member has the lowest ID among the running Quorate members, not counting read replicas. Each member
   * computes the same order, so no election is needed.
   */
  get isFirst(): boolean {
    const { server } = this.#deps;
    if (isReplica(server)) return false;
    return !this.#known.some(
      ({ id, kind }) => kind === "quorate" && id < server.memberId && server.activeSince(id) !== undefined,
    );
  }

  /** Finds out what a peer runs. Keeps the previous result if the peer has not reconnected, or does not respond. */
  #identify({ id, peerUrls }: ClusterMember, done: (known: Known | undefined) => void): void {
    const { server, get } = this.#deps;
    const before = this.#known.find((peer) => peer.id === id);
    const activeSince = server.activeSince(id);
    if (activeSince === undefined || activeSince === before?.activeSince) return done(before);
    // Request an endpoint that only Quorate serves. A peer that returns no valid report runs etcd.
    const path = `${PROGRESS_REPORT_PATH}${idToHex(server.memberId)}`;
    requestPeer(get, { id, peerUrls }, { path }, (response) => {
      if (response === undefined) return done(before);
      const isQuorate = response.status === 200 && parseProgressReport(latin1FromBytes(response.body)) !== undefined;
      if (!isQuorate) return done({ id, kind: "etcd", hasDigests: false, activeSince });
      requestDigests(this.#deps, { id, peerUrls }, (reply) =>
        done(reply === "silent" ? before : { id, kind: "quorate", hasDigests: reply !== "unsupported", activeSince }),
      );
    });
  }
}
