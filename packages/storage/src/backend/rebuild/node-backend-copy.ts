/**
 * Copies a backend while that backend is being written to. The copy is made by the thread that later becomes its
 * writer. A scan reads the rows in key order. If a row ahead of the scan changes, the scan will see the change. All new
 * revisions fall into this case. If a row behind the scan changes, the change is buffered and applied at the end.
 */
import { dirname } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { BUCKETS } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import { checkRoomFor } from "../../node-disk-room.ts";
import { ChangeLog, type Chunk, readChanges } from "../buffer/change-log.ts";
import { CHECKSUM_BYTES } from "../row-layout.ts";
import type { CopySource } from "../writer/backend-protocol.ts";
import type { BackendWriter } from "../writer/node-backend-writer.ts";
import { BackendFiller } from "./node-backend-filler.ts";
import { LiveScan } from "./node-live-scan.ts";

/** The limit of buffered changes to rows that were already copied. It fits a compaction of 9 million revisions. */
const MAX_MISSED_BYTES = 256 * 1024 * 1024;

export class BackendCopy {
  readonly #file: string;
  readonly #source: CopySource;
  readonly #mapSizeBytes: number;
  readonly #scan: LiveScan;
  readonly #missed = new ChangeLog();
  #isStopped = false;

  constructor(file: string, source: CopySource, mapSizeBytes: number) {
    this.#file = file;
    this.#source = source;
    this.#mapSizeBytes = mapSizeBytes;
    this.#scan = new LiveScan(source.file, source.sharesThread ? undefined : mapSizeBytes);
  }

  /** Must be called with each commit of the source backend, in order, until `run` settles. */
  follow(chunks: readonly Chunk[]): void {
    for (const chunk of chunks) {
      readChanges(chunk, (bucket, key, stored) => {
        if (!this.#scan.hasPassed(BUCKETS[bucket]!, key)) return;
        if (stored === undefined) this.#missed.remove(bucket, key);
        else this.#missed.put(bucket, key, stored.subarray(0, stored.length - CHECKSUM_BYTES));
      });
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Makes the copy, and returns its writer. The copy includes every change that was passed to `follow`.
   * @throws StorageError, after removing the copy.
   */
  async run(): Promise<BackendWriter> {
    let filler: BackendFiller | undefined;
    try {
      try {
        checkRoomFor(this.#source.sizeInUseBytes, dirname(this.#file));
        filler = await BackendFiller.create(this.#file, this.#mapSizeBytes);
        await this.#fill(filler);
      } finally {
        await this.#scan.close();
      }
      const writer = await filler.finish();
      // Commit one chunk at a time. A commit duplicates the pages that it changes, so one large commit would grow the
      // file. The loop is synchronous, so `follow` cannot add changes meanwhile.
      for (const chunk of this.#missed.take()) writer.commit([chunk]);
      return writer;
    } catch (error) {
      await filler?.discard();
      throw error;
    }
  }

  async #fill(filler: BackendFiller): Promise<void> {
    while (!this.#scan.isDone) {
      if (this.#isStopped) throw this.#aborted("it was stopped");
      if (this.#missed.sizeBytes > MAX_MISSED_BYTES) throw this.#aborted("too many copied rows have changed");
      await this.#scan.step((bucket, key, value) => filler.put(bucket, key, value));
      if (filler.isDue) {
        // The source may have grown since the first check.
        checkRoomFor(0, dirname(this.#file));
        await filler.pace();
      }
      await nextTurn();
    }
  }

  #aborted(why: string): StorageError {
    return new StorageError("Aborted", `${this.#file}: the copy was aborted: ${why}`, { path: this.#file });
  }
}
