/**
 * Proposes a change as a MsgProp, as if a follower had forwarded it. The caller gets no error: a refused change is
 * appended as an empty entry.
 */
import { MessageType, newEntry, newMessage } from "@quorate/proto";
import { type ConfChangeAny, encodeConfChange, type RawNode } from "@quorate/raft";

export function forwardConfChange(node: RawNode, change: ConfChangeAny): void {
  node.step(newMessage({ type: MessageType.MsgProp, entries: [newEntry(encodeConfChange(change))] }));
}
