/**
 * Copies committed rows on another thread, so that long responses use a second core. The thread starts at the first
 * request and ends when it is idle. It is only an aid: whatever it does not copy, the event loop reads itself.
 */
import type { Worker } from "node:worker_threads";
import type { CopiedRows, RowCopy } from "@quorate/base";
import { startLmdbThread } from "./lmdb/node-lmdb-thread.ts";

const IDLE_MS = 60_000;
const MAIN = new URL("./node-row-worker-main.ts", import.meta.url);

export type RowThreadInit = { readonly file: string; readonly mapSizeBytes: number };

type Done = (copied: CopiedRows | undefined) => void;

type Run = {
  readonly worker: Worker;
  readonly idle: NodeJS.Timeout;
  readonly exited: Promise<void>;
  /** The thread replies in order. Each response has only a few requests open. */
  readonly waiting: Done[];
  state: "starting" | "ready" | "closing";
};

export class RowThread {
  readonly #init: () => RowThreadInit;
  readonly #idleMs: number;
  #run: Run | undefined;
  /** A thread that has failed is not started again, because it would probably fail at every large read. */
  #hasFailed = false;

  constructor(init: () => RowThreadInit, idleMs: number = IDLE_MS) {
    this.#init = init;
    this.#idleMs = idleMs;
  }

  /** Works like `Backend.copyRows`. It declines until the thread has started. */
  copy(request: RowCopy, done: Done): boolean {
    if (!this.#hasFailed) this.#run ??= this.#start();
    const run = this.#run;
    if (run?.state !== "ready") return false;
    run.idle.refresh();
    run.waiting.push(done);
    run.worker.postMessage(request);
    return true;
  }

  /** Resolves when the thread has replied to its requests and closed the file. A later request starts it again. */
  async close(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    if (run.state !== "closing") run.worker.postMessage("close");
    run.state = "closing";
    await run.exited;
  }

  #start(): Run | undefined {
    try {
      return this.#follow(startLmdbThread(MAIN, this.#init()));
    } catch {
      // The process may have reached its limit of threads.
      this.#hasFailed = true;
      return undefined;
    }
  }

  #follow(worker: Worker): Run {
    const { promise: exited, resolve } = Promise.withResolvers<void>();
    const idle = setTimeout(() => void this.close(), this.#idleMs).unref();
    const run: Run = { worker, idle, exited, waiting: [], state: "starting" };
    worker.on("message", (reply: CopiedRows | "ready") => {
      if (reply !== "ready") run.waiting.shift()?.(reply);
      else if (run.state === "starting") run.state = "ready";
    });
    worker.on("error", () => {
      this.#hasFailed = true;
    });
    worker.on("exit", () => {
      clearTimeout(idle);
      this.#hasFailed ||= run.state !== "closing";
      this.#run = undefined;
      for (const done of run.waiting) done(undefined);
      resolve();
    });
    return run;
  }
}
