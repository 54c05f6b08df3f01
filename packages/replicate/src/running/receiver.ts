/** Connects the transport to the member, which may not exist yet when the first message arrives. */
import { MessageType } from "@quorate/proto";
import { ReplicaError } from "../errors.ts";
import type { Receiver } from "../ports.ts";
import type { RaftMember } from "./raft-member.ts";

/** Messages that arrive before the member exists are dropped. Only the sender of a snapshot needs to know that. */
export function receiverFor(member: () => RaftMember | undefined): Receiver {
  return {
    process: (message) => {
      const receiving = member();
      if (receiving !== undefined) receiving.receive(message);
      else if (message.type === MessageType.MsgSnap) throw new ReplicaError("Busy", "this member is starting");
    },
    reportUnreachable: (id) => member()?.node.reportUnreachable(id),
    reportDown: (id) => member()?.reportDown(id),
    reportSnapshot: (id, outcome) => member()?.reportSnapshot(id, outcome),
    isIdRemoved: (id) => member()?.members.removed.has(id) ?? false,
    removed: () => member()?.end({ reason: "removed" }),
  };
}
