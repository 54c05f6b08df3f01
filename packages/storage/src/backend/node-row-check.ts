/** The check of all rows' checksums after a backend is opened: at once for a small file, otherwise on a throttled thread that exits at the end. */
import { setTimeout as sleep } from "node:timers/promises";
import { BUCKETS, hasCode, messageOf } from "@quorate/base";
import type { StorageError } from "../errors.ts";
import type { BackendStats } from "./backend-protocol.ts";
import { ImageJob } from "./node-image-job.ts";
import { lmdbFailure } from "./node-lmdb-file.ts";
import { PinnedPages } from "./node-pinned-pages.ts";

/** Up to this size the check costs the event loop about as much as starting a thread. */
const MAX_INLINE_BYTES = 1024 * 1024;
/** The thread waits, so that it does not slow down the member's start. */
const START_DELAY_MS = 1_000;

export class RowCheck {
  /** Settles when the check has ended. Never rejects. */
  readonly finished: Promise<void>;
  readonly #stop = new AbortController();
  #job: ImageJob | undefined;

  constructor(file: string, stats: BackendStats, onDamage: (error: StorageError) => void) {
    const check = stats.sizeInUseBytes <= MAX_INLINE_BYTES ? checkNow(file) : this.#checkOnThread(file, stats);
    this.finished = check.catch((error: unknown) => {
      // A stop, or a lack of threads or descriptors, says nothing about the data. Reads still check each row.
      if (hasCode(error, "Corrupt") || messageOf(error).includes("EIO:")) onDamage(lmdbFailure(file, "reading", error));
    });
  }

  /** Settles when the file is no longer read. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#job?.close();
  }

  async #checkOnThread(file: string, { mapSizeBytes }: BackendStats): Promise<void> {
    await sleep(START_DELAY_MS, undefined, { signal: this.#stop.signal });
    this.#job = new ImageJob({ file, mapSizeBytes, work: "verify" });
    await this.#job.verified();
  }
}

/** It needs no pin: pages are reused two commits later, and no commit starts during this turn. */
async function checkNow(file: string): Promise<void> {
  const view = new PinnedPages(file, undefined);
  try {
    for (const bucket of BUCKETS) view.scan(bucket)(Number.POSITIVE_INFINITY, () => {});
  } finally {
    await view.close();
  }
}
