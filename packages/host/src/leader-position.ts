/**
 * Tracks the leader's commit index as a follower learns it from messages. The follower's own commit index does not show
 * how far it lags, because it never exceeds the follower's log.
 */
import { type Message, MessageType } from "@quorate/proto";

export class LeaderPosition {
  /** The highest commit index that a leader has reported. */
  commitIndex = 0;
  /** The index of the last snapshot that has begun to arrive. */
  snapshotIndex = 0;

  /** Takes a peer's message. Our heartbeats carry the leader's commit index in `index`; etcd and Quorate 0.2 send 0. */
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
