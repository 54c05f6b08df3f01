/** Connects the transport to the member, which may not exist yet when the first message arrives. */
import { ReplicaError } from "../errors.ts";
import type { Receiver } from "../ports.ts";
import type { RaftMember } from "./raft-member.ts";

/** Messages that arrive before the member exists are dropped. */
export function receiverFor(member: () => RaftMember | undefined): Receiver {
  return {
    process: (message) => {
      const receiving = member();
      if (receiving === undefined) throw new ReplicaError("Busy", "this member is starting");
      receiving.receive(message);
    },
    reportUnreachable: (id) => member()?.node.reportUnreachable(id),
    reportDown: (id) => member()?.reportDown(id),
    reportSnapshot: (id, outcome) => member()?.reportSnapshot(id, outcome),
    isIdRemoved: (id) => member()?.members.removed.has(id) ?? false,
    removed: () => member()?.end({ reason: "removed" }),
  };
}
