/**
 * How far the leader has told a follower that the cluster is. Raft's own commit index does not show this, because it
 * never exceeds the follower's log.
 */
import { type Message, MessageType } from "@quorate/proto";

export class LeaderPosition {
  /** The highest commit index that a leader has reported. */
  commitIndex = 0;
  /** The index of the last snapshot that has begun to arrive. */
  snapshotIndex = 0;

  /** Our heartbeats have the leader's commit index in `index`, where those of etcd and of 0.2 have 0. */
  note({ type, commit, index, snapshot }: Message): void {
    if (type === MessageType.MsgApp) this.commitIndex = Math.max(this.commitIndex, commit);
    else if (type === MessageType.MsgHeartbeat || type === MessageType.MsgReadIndexResp)
      this.commitIndex = Math.max(this.commitIndex, index);
    else if (type === MessageType.MsgSnap) this.expectSnapshot(snapshot?.metadata.index ?? 0);
  }

  /** A snapshot's message is delivered only after its data, so the transport reports when the data begins. */
  expectSnapshot(index: number): void {
    this.snapshotIndex = index;
  }
}
