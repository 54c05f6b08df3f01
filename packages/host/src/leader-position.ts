/**
 * Tracks the leader's commit index on a follower, to show how far the follower lags. The follower's own commit index
 * cannot show the lag, because raft caps that index at the end of the follower's log.
 */
import { type Message, MessageType } from "@quorate/proto";

export class LeaderPosition {
  /** The highest commit index that a leader has reported. */
  commitIndex = 0;
  /** The index of the last snapshot that has begun to arrive. */
  snapshotIndex = 0;

  /**
   * Updates the position from a peer's message. A Quorate leader puts its commit index in a heartbeat's `index` field.
   * etcd and Quorate 0.2 leave that field at 0.
   */
  note({ type, commit, index, snapshot }: Message): void {
    if (type === MessageType.MsgApp) this.commitIndex = Math.max(this.commitIndex, commit);
    else if (type === MessageType.MsgHeartbeat || type === MessageType.MsgReadIndexResp)
      this.commitIndex = Math.max(this.commitIndex, index);
    else if (type === MessageType.MsgSnap) this.expectSnapshot(snapshot?.metadata.index ?? 0);
  }

  /** Called when a snapshot's data begins to arrive. Its MsgSnap is delivered only after all of the data. */
  expectSnapshot(index: number): void {
    this.snapshotIndex = index;
  }
}
