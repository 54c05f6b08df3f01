/**
 * Reports the snapshots from the leader that this replica cannot store. Once raft has accepted a snapshot, a failure to
 * save it would end the replica. So one that does not fit is refused before.
 */
import { hasCode } from "@quorate/base";
import type { Receiver } from "../ports.ts";
import type { DiskSpace } from "../storage/disk-space.ts";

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
