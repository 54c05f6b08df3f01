/**
 * Records on their way to the log, before they are framed: one block of bytes that can be handed to another thread.
 *
 * The entries are in the layout of an `EntryBatch`. The HardState follows in the same layout, with its record type in the first byte of the prefix.
 */
import {
  copyEntryBatch,
  ENTRY_PREFIX_BYTES,
  type Entry,
  encodeHardState,
  entryBatches,
  type HardState,
  readEntryPrefix,
  writeEntryPrefix,
} from "@quorate/proto";
import { RecordType } from "./record.ts";

/** What one `save` appends. */
export type WalBatch = {
  /** The storage thread frees them when they are written. */
  readonly bytes: Uint8Array;
  /** Something in it must be durable before the save is done. */
  readonly mustSync: boolean;
  /** Indexes of the first and the last entry, if there are any. */
  readonly firstIndex: number | undefined;
  readonly lastIndex: number | undefined;
  /** The HardState in it, if there is one: every later segment repeats the newest. */
  readonly state: Uint8Array | undefined;
  readonly entryCount: number;
};

/** Entries, then the HardState, as etcd orders them. @param mustSync as `Ready.mustSync`. */
export function encodeBatch(hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean): WalBatch {
  const state = hardState === undefined ? undefined : encodeHardState(hardState);
  const batches = entryBatches(entries);
  let size = state === undefined ? 0 : ENTRY_PREFIX_BYTES + state.length;
  for (let i = 0; i < batches.length; i++) size += batches[i]!.byteLength;
  const bytes = new Uint8Array(size);
  let at = 0;
  for (let i = 0; i < batches.length; i++) at = copyEntryBatch(batches[i]!, bytes, at);
  if (state !== undefined) {
    bytes[at] = RecordType.State;
    writeEntryPrefix(bytes, at, state.length);
    bytes.set(state, at + ENTRY_PREFIX_BYTES);
  }
  const firstIndex = entries[0]?.index;
  const lastIndex = entries[entries.length - 1]?.index;
  return { bytes, mustSync, firstIndex, lastIndex, state, entryCount: entries.length };
}

/** Visits the records of a batch in order; `data` is a view of it. */
export function forEachItem(bytes: Uint8Array, visit: (type: RecordType, data: Uint8Array) => void): void {
  const { buffer, byteOffset } = bytes;
  for (let at = 0; at < bytes.length; ) {
    const type = bytes[at] === RecordType.State ? RecordType.State : RecordType.Entry;
    const length = readEntryPrefix(bytes, at);
    at += ENTRY_PREFIX_BYTES;
    visit(type, new Uint8Array(buffer, byteOffset + at, length));
    at += length;
  }
}
