/**
 * Writes one snapshot file in short steps, so that WAL appends on the same thread can run between the steps. The first
 * steps compute the checksum. The next steps write a temporary file, and sync it periodically. The last step renames
 * the file, so the snapshot appears atomically.
 */
import { concatBytes, crc32c, type Disk, type DiskFile } from "@quorate/base";
import { encodeSnapshot, type Snapshot, sizeNumber, Writer } from "@quorate/proto";
import { snapFileName } from "./snap-file.ts";

/** How many bytes one step checksums or writes. That takes about a millisecond. */
const PIECE_BYTES = 1024 * 1024;
/** The bytes between two syncs. Each sync has a fixed cost, but a single sync at the end would block for too long. */
const UNSYNCED_BYTES = 8 * PIECE_BYTES;
/** Tags of raftpb.Snapshot.data, and of the wrapper's crc and data: field number * 8 + wire type. */
const TAG_SNAPSHOT_DATA = 10;
const TAG_CRC = 8;
const TAG_DATA = 18;

export class SnapshotWriter {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #path: string;
  /** The encoded snapshot in parts, so that its data need not be copied. */
  #parts: Uint8Array[];
  #crc = 0;
  #file: DiskFile | undefined;
  /** Where the next step continues: the part, and the offset in it. */
  #part = 0;
  #from = 0;
  #written = 0;
  #unsynced = 0;

  constructor(disk: Disk, dir: string, snapshot: Snapshot) {
    this.#disk = disk;
    this.#dir = dir;
    this.#path = `${dir}/${snapFileName(snapshot.metadata.term, snapshot.metadata.index)}`;
    const { data } = snapshot;
    const rest = encodeSnapshot({ ...snapshot, data: undefined });
    this.#parts = data === undefined ? [rest] : [dataHead(data.length), data, rest];
  }

  /** Checksums or writes the next piece. Returns true while there is more to do. Disk errors are thrown. */
  step(): boolean {
    if (this.#file === undefined) {
      const piece = this.#next();
      if (piece !== undefined) this.#crc = crc32c(piece, this.#crc);
      else this.#create();
      return true;
    }
    const piece = this.#next();
    if (piece === undefined) {
      this.#finish(this.#file);
      return false;
    }
    this.#file.write(piece, this.#written);
    this.#written += piece.length;
    this.#unsynced += piece.length;
    if (this.#unsynced >= UNSYNCED_BYTES) {
      this.#file.datasync();
      this.#unsynced = 0;
    }
    return true;
  }

  #next(): Uint8Array | undefined {
    const part = this.#parts[this.#part];
    if (part === undefined) return undefined;
    const to = Math.min(this.#from + PIECE_BYTES, part.length);
    const piece = part.subarray(this.#from, to);
    this.#from = to;
    if (to === part.length) {
      this.#part++;
      this.#from = 0;
    }
    return piece;
  }

  /** Creates the temporary file once the checksum is known. Then rewinds, so that the next steps write the parts. */
  #create(): void {
    const temporary = `${this.#path}.tmp`;
    if (this.#disk.exists(temporary)) this.#disk.remove(temporary);
    this.#file = this.#disk.open(temporary, "create");
    const length = this.#parts.reduce((sum, part) => sum + part.length, 0);
    const parts = [fileHead(this.#crc, length), ...this.#parts];
    // Join the parts of a small snapshot, so that it takes a single write.
    this.#parts = length < PIECE_BYTES ? [concatBytes(parts)] : parts;
    this.#part = 0;
  }

  #finish(file: DiskFile): void {
    file.sync();
    file.close();
    this.#disk.rename(`${this.#path}.tmp`, this.#path);
    this.#disk.syncDir(this.#dir);
  }
}

/** What precedes the data in a raftpb.Snapshot. */
function dataHead(length: number): Uint8Array {
  const w = new Writer(new Uint8Array(1 + sizeNumber(length)));
  w.number(TAG_SNAPSHOT_DATA);
  w.number(length);
  return w.bytes;
}

/** What precedes the snapshot in the file. */
function fileHead(crc: number, length: number): Uint8Array {
  const w = new Writer(new Uint8Array(2 + sizeNumber(crc) + sizeNumber(length)));
  w.number(TAG_CRC);
  w.number(crc);
  w.number(TAG_DATA);
  w.number(length);
  return w.bytes;
}
