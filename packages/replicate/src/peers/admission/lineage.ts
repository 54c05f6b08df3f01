/**
 * Keeps replicas from working together if their logs began with different data. Raft assumes that two entries with the
 * same index and term have the same content. That is false if the replicas were restored from different backups, or if
 * only some were restored. So each restore has an id, which is stored in every later snapshot and is sent to the peers.
 * A cluster that began empty has no restore id. Its log begins with its first members, so those are compared instead.
 */
import { type Message, MessageType } from "@quorate/proto";

export type LineageStatus = {
  readonly restoreId?: string | undefined;
  /** The first members, formatted by `listOf`. It is missing if the replica does not know them. */
  readonly firstMembers?: string | undefined;
  /** True if the replica is joining and has no data yet. Such a replica accepts any restore id. */
  readonly isBlank?: boolean | undefined;
};

export class Lineage {
  #own: LineageStatus;
  readonly #onFirstMembers: (firstMembers: string | undefined) => void;

  /** @param onFirstMembers saves the first members, which the log forgets when it is compacted. */
  constructor(own: LineageStatus, onFirstMembers: (firstMembers: string | undefined) => void) {
    this.#own = own;
    this.#onFirstMembers = onFirstMembers;
  }

  get own(): LineageStatus {
    return this.#own;
  }

  isForeign(peer: LineageStatus | undefined): boolean {
    return peer !== undefined && !this.#own.isBlank && !peer.isBlank && peer.restoreId !== this.#own.restoreId;
  }

  hasOtherFirstMembers(peer: LineageStatus | undefined): boolean {
    const [own, theirs] = [this.#own.firstMembers, peer?.firstMembers];
    return own !== undefined && theirs !== undefined && own !== theirs;
  }

  /** Has no effect if the first members are known already. */
  learnFirstMembers(firstMembers: string | undefined): void {
    if (this.#own.firstMembers === undefined) this.#setFirstMembers(firstMembers);
  }

  /**
   * Returns true if the message may be passed to raft. The sender and this replica must have the same restore id, or
   * both must have none. A replica without data adopts the restore id of the first leader that sends it data. The
   * same holds for the first members, as far as the two know them.
   * @param peer the sender's last status message. Release 0.1.1 sends no status messages.
   */
  admit({ type }: Message, peer: LineageStatus = {}): boolean {
    if (this.isForeign(peer) || this.hasOtherFirstMembers(peer)) return false;
    if (type !== MessageType.MsgApp && type !== MessageType.MsgSnap) return true;
    // The sender is the leader, so it has data, and its last status is out of date. Drop its messages until a new
    // status tells us its restore id.
    if (peer.isBlank) return false;
    if (this.#own.isBlank) this.#own = { restoreId: peer.restoreId };
    // A snapshot replaces the log. A list that only this replica's options have given must not outlive that log.
    if (type === MessageType.MsgSnap) this.#setFirstMembers(peer.firstMembers);
    else this.learnFirstMembers(peer.firstMembers);
    return true;
  }

  #setFirstMembers(firstMembers: string | undefined): void {
    if (firstMembers === this.#own.firstMembers) return;
    this.#own = { ...this.#own, firstMembers };
    this.#onFirstMembers(firstMembers);
  }
}
