/**
 * Keeps replicas apart whose logs have different beginnings. Raft assumes that two logs with the same index and term
 * have the same content. That is false for replicas that were restored from different backups, or of which only some
 * were restored. So each restore has an id, which is part of every later snapshot and of the status. A cluster that
 * began empty has none.
 */
import { type Message, MessageType } from "@quorate/proto";

export type LineageStatus = {
  readonly restoreId?: string | undefined;
  /** The replica is joining and has no entry or snapshot yet, so it is compatible with any restore id. */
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
   * Returns whether to pass a message to raft. A replica without data adopts the restore id of the first leader that
   * sends it data.
   * @param peer The sender's last status. Release 0.1.1 sends none.
   */
  admit({ type }: Message, peer: LineageStatus = {}): boolean {
    if (this.isForeign(peer)) return false;
    if (type !== MessageType.MsgApp && type !== MessageType.MsgSnap) return true;
    // A leader always has data, so the sender's status is out of date. Drop the message until a new status arrives.
    if (peer.isBlank) return false;
    if (this.#own.isBlank) this.#own = { restoreId: peer.restoreId };
    return true;
  }
}
