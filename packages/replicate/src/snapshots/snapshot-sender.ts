/** Sends the saved snapshot to a follower, and notices when its state cannot be read from the storage. */
import { EMPTY_BYTES } from "@quorate/base";
import type { Message } from "@quorate/proto";
import type { ReplicaTransport, StateStore } from "../ports.ts";
import { decodeReplicaSnapshot, encodeReplicaSnapshot } from "./replica-snapshot.ts";
import type { Snapshots } from "./snapshots.ts";
import { collect, storedState } from "./state-stream.ts";

export type SavedStates = { readonly states: StateStore | undefined; readonly snapshots: Snapshots };

/** Yields the separately stored state of the snapshot at `index`, and reports read errors to `snapshots`. */
export async function* readSavedState({ states, snapshots }: SavedStates, index: number): AsyncGenerator<Uint8Array> {
  let isReading = true;
  try {
    for await (const chunk of storedState(states, index)) {
      // A Node stream throws its own errors into this generator at the `yield`. They must not count as read errors.
      isReading = false;
      yield chunk;
      isReading = true;
    }
  } catch (error) {
    if (isReading) snapshots.reportUnreadable(index, error);
    throw error;
  }
}

/**
 * Sends a MsgSnap. The machine's state may be stored separately from the snapshot. Such a state is streamed if both
 * replicas support streaming. Otherwise the whole state is put into the message.
 */
export async function sendSnapshot(
  message: Message,
  saved: SavedStates,
  transport: ReplicaTransport,
  acceptsStreams: boolean,
): Promise<void> {
  const { snapshot } = message;
  const parts = decodeReplicaSnapshot(snapshot?.data ?? EMPTY_BYTES);
  if (snapshot === undefined || parts.state !== undefined) return transport.send([message]);
  const state = readSavedState(saved, snapshot.metadata.index);
  if (transport.sendSnapshot !== undefined && acceptsStreams) return transport.sendSnapshot(message, state);
  const data = encodeReplicaSnapshot({ ...parts, state: await collect(state) });
  transport.send([{ ...message, snapshot: { ...snapshot, data } }]);
}
