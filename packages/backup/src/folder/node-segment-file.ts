/** Reads and verifies the blocks of segments, with only one block in memory at a time. */
import { crc32c, hasCode, messageOf } from "@quorate/base";
import { decryptionError } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import { ChunkReader } from "../store/node-chunk-reader.ts";
import type { Store } from "../store/store.ts";
import { type Block, decodeHeader, extend, HEADER_BYTES, MAGIC_START } from "./block.ts";
import { type Access, covers } from "./catalog.ts";
import { type Extent, parseName, type Segment, segmentStem } from "./names.ts";
import { unpackBlock } from "./node-block.ts";

/** `end` is the file offset after the block. `extent` covers the segment's revisions and times up to that offset. */
export type ReadBlock = { readonly block: Block; readonly end: number; readonly extent: Extent };

/** `last` is the last valid block of an open segment. Later bytes are an unfinished write, unless `damage` is set. */
export type OpenSegmentScan = { readonly last: ReadBlock | undefined; readonly damage: BackupError | undefined };

/** A segment, and its blocks as `readSegment` yields them. */
export type FoundSegment = { readonly segment: Segment; readonly blocks: AsyncGenerator<ReadBlock, void> };

/**
 * Yields the blocks of a segment, and checks that they match its entry in the catalog.
 * @throws BackupError after the valid blocks, if the file is damaged or missing.
 */
export async function* readSegment(access: Access, segment: Segment): AsyncGenerator<ReadBlock, void> {
  const path = access.store.pathOf(segment.name);
  const reader = new ChunkReader(access.store.read(segment.name));
  try {
    let last: ReadBlock | undefined;
    while ((last?.end ?? 0) < segment.bytes) {
      last = await nextBlock(reader, { ...access, path }, last);
      if (last.extent.after !== segment.after) throw damaged(path, "its content does not match its name");
      yield last;
    }
    if (last?.extent.last !== segment.last || last.extent.toMs !== segment.toMs)
      throw damaged(path, "it is incomplete");
  } catch (error) {
    throw hasCode(error, "ENOENT") ? new BackupError("Missing", `${path} is missing`) : error;
  } finally {
    await reader.close();
  }
}

/**
 * Yields each segment with its blocks. A running backup may have finished a segment since the catalog was read. The
 * unfinished file is then gone, so the finished file is read instead.
 */
export async function* findSegments(access: Access, segments: readonly Segment[]): AsyncGenerator<FoundSegment, void> {
  let finished: Segment | undefined;
  for (const segment of segments) {
    if (finished !== undefined && covers(finished, segment)) continue;
    const blocks = readSegment(access, segment);
    const first = blocks.next();
    const isMissing = await first.then(
      () => false,
      (error: unknown) => hasCode(error, "Missing"),
    );
    finished = isMissing && segment.isOpen ? await findFinished(access.store, segment) : undefined;
    try {
      if (finished === undefined) yield { segment, blocks: resumed(first, blocks) };
      else yield { segment: finished, blocks: readSegment(access, finished) };
    } finally {
      await blocks.return();
    }
  }
}

/**
 * Verifies the segments by reading them completely.
 * @throws BackupError
 */
export async function checkSegments(access: Access, segments: readonly Segment[]): Promise<void> {
  for await (const { blocks } of findSegments(access, segments)) for await (const _ of blocks);
}

async function* resumed<T>(first: Promise<IteratorResult<T>>, rest: AsyncIterable<T>): AsyncGenerator<T, void> {
  const { done, value } = await first;
  if (!done) yield value;
  yield* rest;
}

async function findFinished(store: Store, open: Segment): Promise<Segment | undefined> {
  const stem = segmentStem(parseName(open.name, 0)!.history, open.sequence);
  const isCandidate = (name: string): boolean => name.startsWith(stem) && name.endsWith(".seg");
  const files = [...(await store.list(isCandidate))].filter(([name]) => isCandidate(name));
  return files
    .map(([name, bytes]) => parseName(name, bytes))
    .flatMap((file) => (file?.kind === "segment" ? file.segment : []))
    .find((segment) => covers(segment, open));
}

/**
 * Finds the last valid block of an open segment. It stops at `size`, because the file may still be growing. I/O errors
 * are thrown unchanged.
 */
export async function scanOpenSegment(store: Store, name: string, size: number): Promise<OpenSegmentScan> {
  const reader = new ChunkReader(store.read(name));
  let last: ReadBlock | undefined;
  try {
    while ((last?.end ?? 0) < size) last = await nextBlock(reader, { path: store.pathOf(name) }, last);
    return { last, damage: undefined };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    // A crash can tear only the last block, because each block is synced before the next is written. So the invalid
    // block counts as damage only if another block follows it.
    return { last, damage: (await hasHeader(store, name, (last?.end ?? 0) + 1, size)) ? error : undefined };
  } finally {
    await reader.close();
  }
}

async function nextBlock(
  reader: ChunkReader,
  { path, decrypt }: Pick<Access, "decrypt"> & { readonly path: string },
  previous: ReadBlock | undefined,
): Promise<ReadBlock> {
  const at = previous?.end ?? 0;
  const head = await reader.take(HEADER_BYTES);
  const header = decodeHeader(head);
  const stored = await reader.take(header?.storedBytes ?? 0);
  if (head.length < HEADER_BYTES || stored.length < (header?.storedBytes ?? 0)) throw damaged(path, "it is incomplete");
  if (header?.checksum !== crc32c(stored)) throw damaged(path, `the block at byte ${at} has a wrong checksum`);
  try {
    const block = await unpackBlock(header, stored, decrypt);
    return { block, end: at + HEADER_BYTES + stored.length, extent: extend(previous?.extent, block) };
  } catch (error) {
    if (header.isEncrypted && decrypt !== undefined) throw decryptionError(path, error);
    throw damaged(path, `at byte ${at}: ${messageOf(error)}`);
  }
}

async function hasHeader(store: Store, name: string, from: number, to: number): Promise<boolean> {
  if (from >= to) return false;
  let [position, tail] = [from, Buffer.alloc(0)];
  for await (const chunk of store.read(name, from)) {
    const bytes = Buffer.concat([tail, chunk.subarray(0, to - position)]);
    for (let at = bytes.indexOf(MAGIC_START); at >= 0; at = bytes.indexOf(MAGIC_START, at + 1))
      if (decodeHeader(bytes.subarray(at)) !== undefined) return true;
    [position, tail] = [position + chunk.length, bytes.subarray(-HEADER_BYTES)];
    if (position >= to) break;
  }
  return false;
}

function damaged(path: string, problem: string): BackupError {
  return new BackupError("Damaged", `${path} is damaged: ${problem}`);
}
