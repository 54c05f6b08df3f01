/**
 * Writes and reads checkpoints. A checkpoint is an on-disk copy of the in-memory indexes, which saves a restart from
 * reading every row. It is only a cache. If a checkpoint fails any check, the indexes are rebuilt from the rows.
 *
 *     frame    u32 checksum | u32 payload length | u32 kind | payload        the CRC-32C continues from frame to frame
 *     frames   leaves of the key index ... | leaves of the lease attachments ... | summary (four f64)
 *
 * The writer copies the leaves of the B+ trees in key order while the store keeps changing. If the copy begins at
 * revision R, the checkpoint has every change up to R, but only some later changes. A restart replays the rows after R
 * to complete the indexes. That works only if no compaction has removed any of those rows.
 */
import { type BackendReader, crc32c, viewOf } from "@quorate/base";
import { MvccError } from "../errors.ts";
import type { Indexes } from "../indexes/indexes.ts";
import { LeaseIndex } from "../indexes/lease-index.ts";
import { insertOldList } from "../indexes/revision-list.ts";
import { TreeIndex } from "../indexes/tree-index.ts";
import { RowCheck } from "../integrity/row-check.ts";
import { KeyBuffer } from "../pages/key-buffer.ts";
import { Page } from "../pages/page.ts";
import { PagePool } from "../pages/page-pool.ts";
import { keyAt, PageTree } from "../pages/page-tree.ts";
import { RowWalk } from "../rows/row-walk.ts";
import { META_FINISHED_COMPACT, META_SCHEDULED_COMPACT, readCompaction } from "../rows/schema.ts";
import type { Store } from "../store.ts";

/**
 * The version of the file format. It seeds the checksum, so a file of an unknown version is rejected as damaged.
 * Version 1 lacks the rows' lengths (revision-list.ts).
 */
const VERSION = 2;
const CHECKSUM_BYTES = 4;
const HEADER_BYTES = 12;
const FRAME_BYTES = 512 * 1024;
const KIND = { keys: 1, leases: 2, summary: 3 } as const;
const RELINK_KEYS = 1_000;
const KEY = new KeyBuffer();

/**
 * The fields of a checkpoint's last frame. `revision` and `finishedCompactRev` are the store's values when writing
 * began. `newestMain` and `compactRev` are its values when writing ended.
 */
const SUMMARY_FIELDS = ["revision", "finishedCompactRev", "newestMain", "compactRev"] as const;
type Summary = Readonly<Record<(typeof SUMMARY_FIELDS)[number], number>>;

export type CheckpointSource = { readonly size: number; read(offset: number, length: number): Uint8Array };

/**
 * Serializes the indexes as a checkpoint file, and yields it in parts (frames). The frames share a buffer, so use each
 * frame before requesting the next. The store may change between frames. Make the file available to a restart only
 * after the backend has committed all changes made up to the last frame.
 */
export function* writeCheckpoint(
  store: Store,
  leases: LeaseIndex,
  frameBytes: number = FRAME_BYTES,
): Generator<Uint8Array, void, void> {
  const { currentRev: revision, finishedCompactRev, index } = store;
  const frames = new FrameWriter(frameBytes);
  yield* writeLeaves(frames, KIND.keys, index.pages);
  yield* writeLeaves(frames, KIND.leases, leases.byKey);
  const newestMain = Math.max(revision, index.newestMain);
  const summary: Summary = { revision, finishedCompactRev, newestMain, compactRev: store.compactRev };
  const view = frames.begin(8 * SUMMARY_FIELDS.length);
  for (const [i, field] of SUMMARY_FIELDS.entries()) view.setFloat64(HEADER_BYTES + 8 * i, summary[field], true);
  yield frames.seal(KIND.summary, view, HEADER_BYTES + 8 * SUMMARY_FIELDS.length);
}

/**
 * Loads the indexes from a checkpoint file, and yields regularly so that other work can run.
 * @throws MvccError `Corrupt` if the file is damaged or does not match the backend.
 */
export function* readCheckpoint(source: CheckpointSource, backend: BackendReader): Generator<void, Indexes, void> {
  const pool = new PagePool();
  const keys = new PageTree(pool);
  const leases = new LeaseIndex(pool);
  let frame = readFrame(source, 0, [VERSION, 1]);
  const addKeys = frame.seed === VERSION ? appendLeaf : convertLeaf;
  for (; frame.kind !== KIND.summary; frame = readFrame(source, frame.end, [frame.checksum])) {
    const [tree, add] = frame.kind === KIND.keys ? [keys, addKeys] : [leases.byKey, appendLeaf];
    for (const leaf of leavesIn(frame.payload, pool)) add(tree, leaf, pool);
    yield;
  }
  const fields = SUMMARY_FIELDS.map((field, i) => [field, frame.payload.getFloat64(8 * i, true)]);
  const summary = Object.fromEntries(fields) as Summary;
  checkReplayable(summary, backend);
  const { revision, finishedCompactRev, newestMain } = summary;
  const indexes = { keys: new TreeIndex(pool, keys, newestMain), leases, revision, finishedCompactRev };
  new RowCheck(backend, indexes).sample();
  for (let from: string | undefined = ""; from !== undefined; from = leases.relink(from, RELINK_KEYS)) yield;
  return indexes;
}

function checkReplayable(summary: Summary, backend: BackendReader): void {
  const finished = readCompaction(backend, META_FINISHED_COMPACT);
  const compactRev = Math.max(finished, readCompaction(backend, META_SCHEDULED_COMPACT));
  if (compactRev > summary.revision) throw rejected("it is older than the last compaction");
  // Check whether the backend lacks the newest revision of the saved index. With a budget of 0, `step` visits nothing,
  // and returns true only if that revision has no rows.
  const lacksNewest = new RowWalk(backend, summary.newestMain, summary.newestMain).step(0, () => {});
  const isBehind = compactRev < summary.compactRev || finished < summary.finishedCompactRev;
  if (isBehind || (lacksNewest && summary.newestMain > Math.max(1, compactRev)))
    throw rejected("it is newer than the backend");
}

function* writeLeaves(frames: FrameWriter, kind: number, tree: PageTree): Generator<Uint8Array, void, void> {
  for (let from: string | undefined = ""; from !== undefined;) {
    tree.seekLatin1(from);
    let leaf: Page | undefined = tree.leaf;
    const view = frames.begin(leaf.serializedBytes);
    let end = HEADER_BYTES;
    for (let { slot } = tree; leaf !== undefined && end + leaf.serializedBytes <= view.byteLength; slot = 0) {
      if (slot < leaf.count) end = leaf.serialize(slot, view, end);
      leaf = leaf.next;
    }
    from = leaf && keyAt(leaf, 0);
    yield frames.seal(kind, view, end);
  }
}

function* leavesIn(payload: DataView, pool: PagePool): Generator<Page, void, void> {
  for (let at = 0; at < payload.byteLength;) {
    const leaf = Page.deserialize(pool, payload, at);
    at += leaf.serializedBytes;
    yield leaf;
  }
}

function appendLeaf(tree: PageTree, leaf: Page): void {
  tree.appendLeaf(leaf);
}

/** Adds the keys of a leaf of version 1. */
function convertLeaf(tree: PageTree, leaf: Page, pool: PagePool): void {
  for (let slot = 0; slot < leaf.count; slot++) {
    tree.seek(leaf.readKey(slot, KEY).bytes, 0, KEY.length);
    insertOldList(tree, leaf, slot);
  }
  leaf.release(pool);
}

class FrameWriter {
  readonly #view: DataView;
  #checksum = VERSION;

  constructor(frameBytes: number) {
    this.#view = new DataView(new ArrayBuffer(frameBytes));
  }

  /** Returns a buffer for a frame with at least this much payload. */
  begin(payloadBytes: number): DataView {
    const size = HEADER_BYTES + payloadBytes;
    return size <= this.#view.byteLength ? this.#view : new DataView(new ArrayBuffer(size));
  }

  seal(kind: number, view: DataView, end: number): Uint8Array {
    const bytes = new Uint8Array(view.buffer, 0, end);
    view.setUint32(4, end - HEADER_BYTES, true);
    view.setUint32(8, kind, true);
    this.#checksum = crc32c(bytes, this.#checksum, CHECKSUM_BYTES);
    view.setUint32(0, this.#checksum, true);
    return bytes;
  }
}

type Frame = { readonly payload: DataView } & Readonly<Record<"kind" | "seed" | "checksum" | "end", number>>;

/** @param seeds the values from which the frame's checksum may continue. */
function readFrame(source: CheckpointSource, at: number, seeds: readonly number[]): Frame {
  const start = at + HEADER_BYTES;
  if (start > source.size) throw rejected("it is truncated");
  const header = source.read(at, HEADER_BYTES);
  const view = viewOf(header);
  const [checksum, length, kind] = [view.getUint32(0, true), view.getUint32(4, true), view.getUint32(8, true)];
  if (start + length > source.size) throw rejected("it is truncated");
  const payload = source.read(start, length);
  const seed = seeds.find((one) => crc32c(payload, crc32c(header, one, CHECKSUM_BYTES)) === checksum);
  if (seed === undefined) throw rejected("its checksum does not match");
  return { kind, payload: viewOf(payload), seed, checksum, end: start + length };
}

function rejected(reason: string): MvccError {
  return new MvccError("Corrupt", reason);
}
