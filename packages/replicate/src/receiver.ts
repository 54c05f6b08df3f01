/** Connects the transport to the member, which may not exist yet when the first message arrives. */
import { hasCode } from "@quorate/base";
import type { DiskSpace } from "./disk-space.ts";
import { ReplicaError } from "./errors.ts";
import type { Receiver } from "./ports.ts";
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

/**
 * Returns a receiver that reports the snapshots which it cannot store. Once raft has accepted a snapshot, a failure to
 * save it would end the replica. So one that does not fit is refused before.
 */
export function checkingTransfers(
  receiver: Receiver,
  space: DiskSpace | undefined,
  onFailed: (index: number, error: unknown) => void,
): Receiver {
  const { createState } = receiver;
  const fail = (index: number, error: unknown): never => {
    if (!hasCode(error, "Busy")) onFailed(index, error);
    throw error;
  };
  const create: Receiver["createState"] = async (index) => {
    const failed = (error: unknown): never => fail(index, error);
    const sink = await createState!(index).catch(failed);
    return { ...sink, write: (chunk) => sink.write(chunk).catch(failed), commit: () => sink.commit().catch(failed) };
  };
  return {
    ...receiver,
    ...(createState && { createState: create }),
    process: (message) => {
      const { snapshot } = message;
      try {
        if (snapshot?.data?.length) space?.checkRoom(snapshot.data.length);
      } catch (error) {
        fail(snapshot!.metadata.index, error);
      }
      receiver.process(message);
    },
  };
}
