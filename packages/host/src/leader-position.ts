/**
 * How far the leader has told a follower that the cluster is. Raft's own commit index does not show this, because it
 * never exceeds the follower's log.
 */
import { type Message, MessageType } from "@quorate/proto";

export class LeaderPosition {
  /** The leader's commit index, as of its last append. */
  commitIndex = 0;
  /** The index of the last snapshot that has begun to arrive. */
  snapshotIndex = 0;

  note(message: Message): void {
    if (message.type === MessageType.MsgApp) this.commitIndex = message.commit;
    else if (message.type === MessageType.MsgSnap) this.expectSnapshot(message.snapshot?.metadata.index ?? 0);
  }

  /** A snapshot's message is delivered only after its data, so the transport reports when the data begins. */
  expectSnapshot(index: number): void {
    this.snapshotIndex = index;
  }
}
