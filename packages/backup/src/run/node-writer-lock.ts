/**
 * Keeps a second writer out of a history. A folder has a lock of the system. A bucket has `writer.json`, which a
 * second process replaces only after the backup has stood still. No clock is compared, and no conditional write is
 * needed: a writer that has lost the lock notices before its next write, and what both have written is valid.
 */
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, messageOf } from "@quorate/base";
import { lockDataDir } from "@quorate/storage";
import { BackupError } from "../errors.ts";
import { objectOf } from "../folder/names.ts";
import { readText } from "../store/node-open-store.ts";
import type { Store } from "../store/store.ts";
import { IDLE_INTERVAL_MS } from "./marks.ts";

export interface WriterLock {
  /** Says whether `acquire` is waiting for another writer. */
  readonly isWaiting?: boolean;
  /**
   * For a bucket it waits for another writer, and resolves to false if the lock is no longer wanted by then.
   * @throws BackupError `Locked` or `NotABackup` for a folder.
   */
  acquire(signal: AbortSignal, isWanted?: () => Promise<boolean>): Promise<boolean>;
  /** @throws BackupError `Locked` if another process has taken over. */
  check(): Promise<void>;
  release(): Promise<void>;
}

export type LockOptions = { readonly flushIntervalMs: number; readonly report: (message: string) => void };

/** `silenceMs` is the longest that it adds no file while it reaches its cluster. */
type Holder = { readonly id: string; readonly host: string; readonly silenceMs: number };

const LOCK_NAME = "writer.json";
const POLL_MS = 1_000;
const MAX_SILENCE_MS = 3_600_000;

/** The lock is in `root`, and its holder writes to `watched`. */
export function writerLock(root: Store, options: LockOptions, watched: Store = root): WriterLock {
  return root.kind === "folder" ? folderLock(root.location) : new BucketLock(root, options, watched);
}

function folderLock(dir: string): WriterLock {
  let release: (() => Promise<void>) | undefined;
  return {
    async acquire() {
      ({ release } = await lockDataDir(dir).catch((error: unknown) => {
        if (hasCode(error, "Locked")) throw new BackupError("Locked", `${dir} is in use by another process`);
        throw new BackupError("NotABackup", messageOf(error).replace("a data directory", "a backup folder"), error);
      }));
      return true;
    },
    async check() {},
    release: async () => release?.(),
  };
}

class BucketLock implements WriterLock {
  isWaiting = false;
  readonly #root: Store;
  readonly #watched: Store;
  readonly #own: Holder;
  readonly #report: LockOptions["report"];
  #mayHold = false;

  constructor(root: Store, { flushIntervalMs, report }: LockOptions, watched: Store) {
    this.#watched = watched;
    this.#root = root;
    this.#own = { id: randomUUID(), host: hostname(), silenceMs: IDLE_INTERVAL_MS + 2 * flushIntervalMs };
    this.#report = report;
  }

  async acquire(signal: AbortSignal, isWanted?: () => Promise<boolean>): Promise<boolean> {
    let holder = await this.#otherHolder();
    if (holder !== undefined) {
      const name = `a process on ${JSON.stringify(holder.host)}`;
      this.#report(`${this.#root.location} is in use by ${name}; waiting until it stops writing`);
    }
    this.isWaiting = true;
    try {
      while (holder !== undefined) {
        const silent = (await this.#isSilent(holder, signal)) ? holder : undefined;
        if ((await isWanted?.()) === false) return false;
        holder = await this.#otherHolder();
        if (holder?.id === silent?.id) break;
      }
    } finally {
      this.isWaiting = false;
    }
    this.#mayHold = true;
    await this.#root.write(LOCK_NAME, Buffer.from(`${JSON.stringify(this.#own)}\n`));
    return true;
  }

  async check(): Promise<void> {
    if ((await this.#holder())?.id !== this.#own.id)
      throw new BackupError("Locked", `another process has taken over ${this.#root.location}`);
  }

  async release(): Promise<void> {
    if (this.#mayHold && (await this.#holder())?.id === this.#own.id) await this.#root.remove(LOCK_NAME);
  }

  /** False as soon as the lock changes hands. */
  async #isSilent({ id, silenceMs }: Holder, signal: AbortSignal): Promise<boolean> {
    const before = await this.#newestFile();
    for (const endMs = performance.now() + silenceMs; performance.now() < endMs; ) {
      await sleep(POLL_MS, undefined, { signal });
      if ((await this.#holder())?.id !== id) return false;
    }
    return (await this.#newestFile()) === before;
  }

  async #newestFile(): Promise<string | undefined> {
    const pieces = [...(await this.#watched.list()).keys()].filter((name) => name.startsWith("changes-"));
    return pieces.sort().at(-1);
  }

  async #otherHolder(): Promise<Holder | undefined> {
    const holder = await this.#holder();
    return holder?.id === this.#own.id ? undefined : holder;
  }

  /** A damaged file holds nothing. */
  async #holder(): Promise<Holder | undefined> {
    const { id, host, silenceMs } = objectOf((await readText(this.#root, LOCK_NAME)) ?? "");
    if (typeof id !== "string" || typeof silenceMs !== "number") return undefined;
    return { id, host: String(host), silenceMs: Math.min(silenceMs, MAX_SILENCE_MS) };
  }
}
