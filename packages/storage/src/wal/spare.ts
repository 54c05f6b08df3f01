/**
 * Preallocates the next WAL segment by filling it with zeros. An append to preallocated space changes no file metadata.
 * That matters because a sync that includes metadata is 25 times slower on a shared disk. The zeros are written and
 * synced in pieces between appends, so an append waits for at most one piece.
 */
import { type Disk, type DiskFile, hasCode } from "@quorate/base";
import type { SegmentName } from "./segment.ts";

/** The bounds on how many zeros one step writes and syncs. An append may have to wait for such a step. */
const MIN_PIECE_BYTES = 256 * 1024;
const MAX_PIECE_BYTES = 1024 * 1024;
const SPARE_NAME = "0.tmp";

export class SpareSegment {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #path: string;
  readonly #size: number;
  readonly #zeros: ZeroWriter;
  #file: DiskFile | undefined;
  #written = 0;

  constructor(disk: Disk, dir: string, size: number) {
    this.#disk = disk;
    this.#dir = dir;
    this.#path = `${dir}/${SPARE_NAME}`;
    this.#size = size;
    this.#zeros = new ZeroWriter(size);
  }

  /** Removes the temporary files that an earlier run left. */
  clean(): void {
    for (const name of this.#disk.list(this.#dir)) {
      if (name.endsWith(".tmp")) this.#disk.remove(`${this.#dir}/${name}`);
    }
  }

  /** Whether `goal` bytes, or the whole segment, are already preallocated. */
  has(goal: number): boolean {
    return this.#written >= Math.min(goal, this.#size);
  }

  /** Preallocates one more piece, unless `goal` bytes are ready. Returns true while there is more to write. */
  prepare(goal: number): boolean {
    if (this.has(goal)) return false;
    this.#file ??= this.#disk.open(this.#path, "create");
    this.#written = this.#zeros.write(this.#file, this.#written, goal);
    return !this.has(goal);
  }

  /**
   * Turns the preallocated file into `segment`: writes the first records (`head`), syncs, and renames it. Returns the
   * file, open for writing, and its preallocated size.
   */
  install(segment: SegmentName, head: Uint8Array): { readonly file: DiskFile; readonly preparedTo: number } {
    const file = this.#file ?? this.#disk.open(this.#path, "create");
    const preparedTo = Math.max(this.#written, head.length);
    this.#file = undefined;
    this.#written = 0;
    file.write(head, 0);
    file.sync();
    const path = `${this.#dir}/${segment.name}`;
    this.#disk.rename(this.#path, path);
    this.#disk.syncDir(this.#dir);
    return { file, preparedTo };
  }

  /** Closes and removes the preallocated file, if there is one. */
  close(): void {
    if (this.#file === undefined) return;
    this.#file.close();
    this.#file = undefined;
    try {
      this.#disk.remove(this.#path);
    } catch (error) {
      if (!hasCode(error, "NotFound")) throw error;
    }
  }
}

/** Fills segments of one size with zeros, piece by piece. */
export class ZeroWriter {
  readonly #size: number;
  readonly #piece: Uint8Array;

  constructor(size: number) {
    this.#size = size;
    this.#piece = new Uint8Array(Math.min(size, MAX_PIECE_BYTES));
  }

  /**
   * Writes and syncs one piece of zeros at the offset `from`. The file must have no data after that offset.
   * @returns the offset of the next piece.
   */
  write(file: DiskFile, from: number, goal: number): number {
    const wanted = Math.max(1, Math.ceil((goal - from) / MIN_PIECE_BYTES)) * MIN_PIECE_BYTES;
    const length = Math.min(wanted, this.#piece.length, this.#size - from);
    if (length <= 0) return from;
    file.write(this.#piece.subarray(0, length), from);
    file.datasync();
    return from + length;
  }
}
