/**
 * Shares a disk between the log and everything else. A failed write to the log ends the replica, whereas a snapshot can
 * be tried again. So when space runs short, the other files give way:
 *
 * 1. The spares are removed. These are the older snapshots and segments, which could replace a damaged snapshot.
 * 2. A state that is being written fails, and its temporary file is removed.
 *
 * Both happen before the log's write, and a reserve covers what this class cannot count. Asking the file system before
 * every write would be slow, so it subtracts the writes from the last measurement.
 */
import { StorageError } from "@quorate/storage";
import type { ReplicaStorage, StateSink } from "../ports.ts";

/** A sink can hold this much in memory after its `write` has resolved. */
const BUFFERED_BYTES = 2.5 * 1024 * 1024;
/** The free space is measured again whenever this share of the reserve has been written. */
const MEASURE_AFTER = 0.25;

export type DiskSpaceDeps = {
  readonly path: string;
  readonly reserveBytes: number;
  readonly freeBytes: () => Promise<number>;
  readonly removeSpares: () => Promise<void>;
};

type Writer = {
  readonly sink: StateSink;
  bytes: number;
  /** Set once the file is being committed or removed. It never rejects. */
  ending: Promise<unknown> | undefined;
  error: StorageError | undefined;
};

/** What `fileStorage` offers beyond the port. A storage of the user's own answers for its space itself. */
export type WithSpace = {
  readonly space: DiskSpace;
  /** Removes the state of a snapshot that will not be saved. */
  readonly discardState: (index: number) => Promise<void>;
};

export function withSpace(storage: ReplicaStorage): Partial<WithSpace> {
  return "space" in storage && storage.space instanceof DiskSpace ? (storage as Partial<WithSpace>) : {};
}

export class DiskSpace {
  readonly #deps: DiskSpaceDeps;
  readonly #writers = new Set<Writer>();
  /** The free space once all writes that have been counted are on disk. */
  #freeBytes: number;
  /** All bytes that were ever counted, and their number at the last measurement. */
  #countedBytes = 0;
  #measuredAt = 0;
  /** The bytes of the log's writes that have been counted, and have not finished. */
  #pendingBytes = 0;
  #hasSpares = true;
  /** The last of the measurements and removals, which run one at a time. It never rejects. */
  #chores: Promise<void> | undefined;
  /** The last call of the log that had to wait. Later calls wait for it, to keep their order. */
  #line: Promise<void> | undefined;

  constructor(deps: DiskSpaceDeps, freeBytes: number) {
    this.#deps = deps;
    this.#freeBytes = freeBytes;
  }

  /** The space beyond the reserve that is free, or is being filled with a state. */
  get bytesForStates(): number {
    let bytes = this.#freeBytes - this.#deps.reserveBytes;
    for (const writer of this.#writers) bytes += writer.bytes;
    return bytes;
  }

  /** Makes a write that must not fail. If the disk is short, everything else is removed first. */
  forLog(bytes: number, write: () => Promise<void>): Promise<void> {
    this.#count(bytes);
    this.#pendingBytes += bytes;
    const counted = (): Promise<void> =>
      write().then(() => {
        this.#pendingBytes -= bytes;
      });
    const canFree = this.#hasSpares || this.#writers.size > 0 || this.#chores !== undefined;
    const mustFree = this.#freeBytes < this.#deps.reserveBytes && canFree;
    if (this.#line === undefined && !mustFree) return counted();
    const line = (this.#line ?? Promise.resolve()).then(() => (mustFree ? this.#freeForLog() : undefined));
    this.#line = line;
    return line.then(() => {
      if (this.#line === line) this.#line = undefined;
      return counted();
    });
  }

  /** Returns a sink that fails with `NoSpace` instead of taking the log's space. */
  forState(sink: StateSink): StateSink {
    const writer: Writer = { sink, bytes: 0, ending: undefined, error: undefined };
    this.#writers.add(writer);
    return {
      write: async (chunk) => {
        const wanted = chunk.length + this.#deps.reserveBytes;
        if (writer.bytes === 0 || this.#freeBytes < wanted) await this.#require(wanted);
        if (writer.error !== undefined) throw writer.error;
        writer.bytes += chunk.length;
        this.#count(chunk.length);
        await sink.write(chunk).catch((error: unknown) => Promise.reject(writer.error ?? error));
      },
      commit: () => (writer.error ? Promise.reject(writer.error) : this.#end(writer, sink.commit())),
      abort: () => this.#end(writer, sink.abort()),
    };
  }

  /**
   * Resolves if a snapshot's file of this size can be written.
   * @throws StorageError `NoSpace`
   */
  makeRoom(bytes: number): Promise<void> {
    return this.#require(this.#withReserve(bytes));
  }

  /**
   * Like `makeRoom`, for a caller that cannot wait. It starts to make room for the next attempt.
   * @throws StorageError `NoSpace`
   */
  checkRoom(bytes: number): void {
    const wanted = this.#withReserve(bytes);
    if (this.#freeBytes >= wanted) return;
    if (this.#chores === undefined) void this.#free(wanted);
    throw this.#noSpace();
  }

  /** Returns true if `bytes` would not fit even without the spares. */
  isShortOf(bytes: number): boolean {
    const wanted = bytes + this.#deps.reserveBytes;
    if (this.#freeBytes >= wanted || this.#chores !== undefined) return false;
    if (this.#hasSpares) void this.#free(wanted);
    return !this.#hasSpares;
  }

  removeSpares(): void {
    if (this.#hasSpares && this.#chores === undefined) void this.#free(Number.POSITIVE_INFINITY);
  }

  /** Call this when a release has freed some files, and made spares of others. */
  released(): void {
    this.#hasSpares = true;
    void this.#free(0);
  }

  async settled(): Promise<void> {
    await this.#line;
    await this.#chores;
  }

  /** A small file needs little beyond its own size. Refusing it would keep more of the log than it saves. */
  #withReserve(bytes: number): number {
    return bytes + Math.min(this.#deps.reserveBytes, 2 * bytes);
  }

  async #require(wanted: number): Promise<void> {
    await this.#free(wanted);
    if (this.#freeBytes < wanted) throw this.#noSpace();
  }

  #count(bytes: number): void {
    this.#freeBytes -= bytes;
    this.#countedBytes += bytes;
    const isDue = this.#countedBytes - this.#measuredAt >= MEASURE_AFTER * this.#deps.reserveBytes;
    if (isDue && this.#chores === undefined) void this.#free(0);
  }

  async #freeForLog(): Promise<void> {
    const { reserveBytes } = this.#deps;
    if (this.#freeBytes < reserveBytes && (this.#hasSpares || this.#writers.size > 0)) await this.#free(reserveBytes);
    await this.#chores;
    if (this.#freeBytes >= reserveBytes || this.#writers.size === 0) return;
    for (const writer of this.#writers) {
      if (writer.ending !== undefined) continue;
      writer.error = this.#noSpace();
      this.#end(writer, writer.sink.abort()).catch(() => undefined);
    }
    for (const { ending } of [...this.#writers]) await ending;
    await this.#free(reserveBytes);
  }

  /** Measures the free space, and removes the spares if it is below `wanted`. A failure is left to the next write. */
  #free(wanted: number): Promise<void> {
    const work = async (): Promise<void> => {
      await this.#measure();
      if (this.#freeBytes >= wanted || !this.#hasSpares) return;
      this.#hasSpares = false;
      await this.#deps.removeSpares();
      await this.#measure();
    };
    const chores: Promise<void> = (this.#chores ?? Promise.resolve())
      .then(work)
      .catch(() => undefined)
      .then(() => {
        if (this.#chores === chores) this.#chores = undefined;
      });
    this.#chores = chores;
    return chores;
  }

  /** A write that is under way during the measurement may be subtracted twice, which errs on the safe side. */
  async #measure(): Promise<void> {
    let unwritten = this.#pendingBytes;
    for (const { bytes } of this.#writers) unwritten += Math.min(bytes, BUFFERED_BYTES);
    this.#measuredAt = this.#countedBytes;
    const measured = await this.#deps.freeBytes();
    this.#freeBytes = measured - unwritten - (this.#countedBytes - this.#measuredAt);
  }

  #end(writer: Writer, work: Promise<void>): Promise<void> {
    const ended = work.finally(() => {
      this.#writers.delete(writer);
      void this.#free(0);
    });
    writer.ending = ended.catch(() => undefined);
    return ended;
  }

  #noSpace(): StorageError {
    const { path, reserveBytes } = this.#deps;
    const problem = `${path} has no space for a snapshot beside the log`;
    const advice = `free some space or enlarge the volume, until a snapshot's size and ${2 * reserveBytes} bytes are free`;
    return new StorageError("NoSpace", `${problem}; ${advice}`, { path });
  }
}
