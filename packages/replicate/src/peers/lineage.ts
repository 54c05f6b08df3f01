/**
 * Keeps replicas apart whose logs have different beginnings. Raft assumes that two logs with the same index and term
 * have the same content. That is false for replicas that were restored from different backups, or of which only some
 * were restored. So each restore has an id, which is part of every later snapshot and of the status. A cluster that
 * began empty has none.
 */
import { type Message, MessageType } from "@quorate/proto";

export type LineageStatus = {
  readonly restoreId?: string | undefined;
  /** The replica is joining, and has received no entry or snapshot yet. It fits any cluster. */
  readonly isBlank?: boolean | undefined;
};

export class Lineage {
  #own: LineageStatus;

  constructor(own: LineageStatus) {
    this.#own = own;
  }

  get own(): LineageStatus {
    return this.#own;
  }

  isForeign(peer: LineageStatus | undefined): boolean {
    return peer !== undefined && !this.#own.isBlank && !peer.isBlank && peer.restoreId !== this.#own.restoreId;
  }

  /**
   * Returns whether raft may get a message. A blank replica takes the lineage of the first leader that sends it data.
   * @param peer is the sender's last status. A legacy replica has none.
   */
  admit({ type }: Message, peer: LineageStatus = {}): boolean {
    if (this.isForeign(peer)) return false;
    if (type !== MessageType.MsgApp && type !== MessageType.MsgSnap) return true;
    // No leader is blank, so that status is out of date.
    if (peer.isBlank) return false;
    if (this.#own.isBlank) this.#own = { restoreId: peer.restoreId };
    return true;
  }
}
