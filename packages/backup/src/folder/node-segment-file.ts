/** Reads and verifies the blocks of one segment, holding one at a time. */
import { type FileHandle, open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { inflateRaw } from "node:zlib";
import { crc32c, hasCode, messageOf } from "@quorate/base";
import { BackupError } from "../errors.ts";
import { type Block, decodeHeader, decodePayload, extend, HEADER_BYTES, MAGIC } from "./block.ts";
import { type Extent, parseName, type Segment } from "./names.ts";

/** A block, where it ends in the file, and the segment's extent up to there. */
export type ReadBlock = { readonly block: Block; readonly end: number; readonly extent: Extent };

/** The valid start of an open segment. The rest is an unfinished write, unless there is `damage`. */
export type OpenSegmentScan = { readonly last: ReadBlock | undefined; readonly damage: BackupError | undefined };

const SEARCH_BYTES = 1024 * 1024;

/** The blocks that the catalog promises. @throws BackupError `Damaged` or `Missing`, after the valid blocks. */
export async function* readSegment(dir: string, segment: Segment): AsyncGenerator<ReadBlock, void> {
  const path = join(dir, segment.name);
  const file = await openSegment(dir, segment);
  try {
    let last: ReadBlock | undefined;
    while ((last?.end ?? 0) < segment.bytes) {
      last = await nextBlock(file, path, last);
      if (last.extent.after !== segment.after) throw damaged(path, "its content does not match its name");
      yield last;
    }
    if (last?.extent.last !== segment.last || last.extent.toMs !== segment.toMs)
      throw damaged(path, "it is incomplete");
  } finally {
    await file.close();
  }
}

/** Throws the system's errors. */
export async function scanOpenSegment(path: string): Promise<OpenSegmentScan> {
  const file = await open(path, "r");
  let last: ReadBlock | undefined;
  try {
    // The file may grow meanwhile.
    const { size } = await file.stat();
    try {
      while ((last?.end ?? 0) < size) last = await nextBlock(file, path, last);
      return { last, damage: undefined };
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      // A block is synced before the next is written, so only the last one can be torn.
      return { last, damage: (await hasHeader(file, (last?.end ?? 0) + 1, size)) ? error : undefined };
    }
  } finally {
    await file.close();
  }
}

/** An open segment may have been finished, and so renamed, since the catalog was read. */
async function openSegment(dir: string, { name, sequence, isOpen }: Segment): Promise<FileHandle> {
  try {
    return await open(join(dir, name), "r");
  } catch (error) {
    if (!hasCode(error, "ENOENT")) throw error;
    const isRenamed = (other: string): boolean => {
      const file = parseName(other, 0);
      return file?.kind === "segment" && file.segment.sequence === sequence && name.includes(file.history);
    };
    const renamed = isOpen ? (await readdir(dir)).find(isRenamed) : undefined;
    if (renamed === undefined) throw new BackupError("Missing", `${join(dir, name)} is missing`);
    return open(join(dir, renamed), "r");
  }
}

async function nextBlock(file: FileHandle, path: string, previous: ReadBlock | undefined): Promise<ReadBlock> {
  const at = previous?.end ?? 0;
  const head = await readAt(file, at, HEADER_BYTES);
  const header = decodeHeader(head);
  const stored = await readAt(file, at + HEADER_BYTES, header?.storedBytes ?? 0);
  if (head.length < HEADER_BYTES || stored.length < (header?.storedBytes ?? 0)) throw damaged(path, "it is incomplete");
  if (header?.checksum !== crc32c(stored)) throw damaged(path, `the block at byte ${at} has a wrong checksum`);
  try {
    const block = decodePayload(await promisify(inflateRaw)(stored, { maxOutputLength: header.payloadBytes }));
    return { block, end: at + HEADER_BYTES + stored.length, extent: extend(previous?.extent, block) };
  } catch (error) {
    throw damaged(path, `at byte ${at}: ${messageOf(error)}`);
  }
}

async function hasHeader(file: FileHandle, from: number, to: number): Promise<boolean> {
  for (let start = from; start < to; start += SEARCH_BYTES) {
    const bytes = await readAt(file, start, Math.min(SEARCH_BYTES + HEADER_BYTES, to - start));
    for (let at = bytes.indexOf(MAGIC); at >= 0; at = bytes.indexOf(MAGIC, at + 1))
      if (decodeHeader(bytes.subarray(at)) !== undefined) return true;
  }
  return false;
}

/** As many of these bytes as there are. */
async function readAt(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length);
  let done = 0;
  while (done < length) {
    const { bytesRead } = await file.read(bytes, done, length - done, offset + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return bytes.subarray(0, done);
}

function damaged(path: string, problem: string): BackupError {
  return new BackupError("Damaged", `${path} is damaged: ${problem}`);
}
