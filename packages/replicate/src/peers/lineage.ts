/**
 * Keeps replicas from working together if their logs began with different data. Raft assumes that two entries with the
 * same index and term have the same content. That is false if the replicas were restored from different backups, or if
 * only some were restored. So each restore has an id, which is stored in every later snapshot and is sent to the peers.
 * A cluster that began empty has no restore id.
 */
import { type Message, MessageType } from "@quorate/proto";

export type LineageStatus = {
  readonly restoreId?: string | undefined;
  /** True if the replica is joining and has no data yet, so it can follow a cluster that began with any backup. */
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
   * Returns true if the message may be passed to raft, which requires that both replicas began with the same backup or
   * with none. A replica without data adopts the restore id of the first leader that sends it data.
   * @param peer the sender's last status message. Release 0.1.1 sends none.
   */
  admit({ type }: Message, peer: LineageStatus = {}): boolean {
    if (this.isForeign(peer)) return false;
    if (type !== MessageType.MsgApp && type !== MessageType.MsgSnap) return true;
    // The sender's last status says that it has no data, but it now leads. Drop its messages until a new status shows
    // which backup, if any, its data came from.
    if (peer.isBlank) return false;
    if (this.#own.isBlank) this.#own = { restoreId: peer.restoreId };
    return true;
  }
}
