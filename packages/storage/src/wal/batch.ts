/**
 * Records on their way to the log, before they are framed: one block of bytes that can be handed to another thread.
 *
 * The entries are in the layout of an `EntryBatch`. The encoded HardState follows.
 */
import { Slab } from "@quorate/base";
import { copyEntryBatch, type Entry, encodeHardState, entryBatches, type HardState } from "@quorate/proto";

/** Short batches share larger buffers, because allocating a buffer for each would cost more than filling it. */
const slab = new Slab(32 * 1024);

/** What one `save` appends. */
export type WalBatch = {
  /** The encoded entries and HardState. The storage thread frees this memory after writing it. */
  readonly bytes: Uint8Array;
  /** Whether the batch must be synced before the save completes. */
  readonly mustSync: boolean;
  /** Indexes of the first and the last entry, if there are any. */
  readonly firstIndex: number | undefined;
  readonly lastIndex: number | undefined;
  /**
   * The batch's encoded HardState, if any. The WAL keeps the newest HardState to write at the start of each segment.
   */
  readonly state: Uint8Array | undefined;
  readonly entryCount: number;
};

/**
 * Encodes the entries and then the HardState, in the order in which etcd writes them.
 * @param mustSync as `Ready.mustSync`.
 */
export function encodeBatch(hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean): WalBatch {
  const state = hardState === undefined ? undefined : encodeHardState(hardState);
  const batches = entryBatches(entries);
  let size = state?.length ?? 0;
  for (let i = 0; i < batches.length; i++) size += batches[i]!.byteLength;
  const bytes = slab.allocate(size);
  let at = 0;
  for (let i = 0; i < batches.length; i++) at = copyEntryBatch(batches[i]!, bytes, at);
  if (state !== undefined) bytes.set(state, at);
  const firstIndex = entries[0]?.index;
  const lastIndex = entries[entries.length - 1]?.index;
  return { bytes, mustSync, firstIndex, lastIndex, state, entryCount: entries.length };
}
