/**
 * Notices that the only voter has started on an old copy of its storage. No quorum can outvote its log, so it would
 * continue from there, and repeat terms and indexes that its non-voters already have with other commands.
 *
 * The only voter commits an entry only once that is on its own disk. So it has lost data if a peer has committed an
 * entry that it lacks. An entry that a peer has merely stored proves nothing, because a leader sends before it syncs.
 *
 * New entries soon make an old log look long enough. So a replica that leads by its own vote sends a peer no entries
 * until that peer has checked this start. All that the peer has committed by then must have been in the log at the
 * start. If the copy has run before, its log may have grown then, so the peer's last entry is compared too.
 */
import { type Message, MessageType } from "@quorate/proto";
import type { PeerStatus } from "../status.ts";
import { differsAt } from "./commit-points.ts";
import { isOnlyVoter, type Self } from "./decide.ts";

/** A replica gets these only if it has other voters. */
const FROM_VOTERS: readonly MessageType[] = [
  MessageType.MsgApp,
  MessageType.MsgHeartbeat,
  MessageType.MsgSnap,
  MessageType.MsgVoteResp,
];

/** A peer has committed the entry at `index`, which this replica lacks. */
export type Loss = { readonly peer: bigint; readonly index: number };

export class OnlyVoterCheck {
  readonly #self: Self;
  readonly #startIndex: number;
  /** Another voter has taken part in this run, so peers may have committed entries without this replica. */
  #hasOtherVoters = false;
  /** The first status in which each peer has checked this start, until it has been compared with the log. */
  readonly #unchecked = new Map<bigint, PeerStatus>();
  /** The peers that may get entries. */
  readonly #cleared = new Set<bigint>();

  constructor(self: Self) {
    this.#self = self;
    this.#startIndex = self.log.lastIndex();
  }

  /** Call it for each message that raft gets. */
  note({ type }: Message): void {
    this.#hasOtherVoters ||= FROM_VOTERS.includes(type);
  }

  learn(peer: bigint, status: PeerStatus): void {
    const { startCheck } = status;
    if (this.#cleared.has(peer) || this.#unchecked.has(peer)) return;
    if (startCheck?.run === this.#self.run && startCheck.problem === undefined) this.#unchecked.set(peer, status);
  }

  forget(peer: bigint): void {
    this.#unchecked.delete(peer);
    this.#cleared.delete(peer);
  }

  /** Returns false for entries that must not reach their recipient yet. Raft sends them again. */
  allows({ type, to }: Message): boolean {
    const bringsData = type === MessageType.MsgApp || type === MessageType.MsgSnap;
    return this.#hasOtherVoters || !bringsData || this.#cleared.has(to);
  }

  /** Compares what the peers have reported, once this replica leads or its log shows that it is the only voter. */
  findLoss(isLeader: boolean): Loss | undefined {
    if (this.#hasOtherVoters || this.#unchecked.size === 0 || !(isLeader || isOnlyVoter(this.#self))) return undefined;
    const { lineage, members, log } = this.#self;
    for (const [peer, { startCheck, applied, firstMembers }] of this.#unchecked) {
      // Releases before 0.8.0 report only their applied index.
      const point = startCheck?.committed;
      const index = Math.max(applied, point?.index ?? 0);
      // A peer that does not know the same first members may have the entries of another cluster.
      const counts = firstMembers === lineage.own.firstMembers && !members().removed.has(peer);
      if (counts && (index > this.#startIndex || (point !== undefined && differsAt(log, point))))
        return { peer, index };
      this.#unchecked.delete(peer);
      this.#cleared.add(peer);
    }
    return undefined;
  }
}
