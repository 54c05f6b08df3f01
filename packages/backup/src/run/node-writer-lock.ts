/**
 * Keeps two backup processes from writing the same series of files. A folder is locked through the operating system. In
 * a bucket, the object `writer.json` names the lock's holder. A second process overwrites that object only after the
 * holder has stopped adding files.
 *
 * The bucket's lock needs neither synchronized clocks nor conditional writes. A writer checks the lock before each
 * write. If two writers still overlap briefly, the files of both are valid.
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
   * Takes the lock. For a bucket, this method waits until any other writer stops. If `isWanted` returns false during
   * that wait, the method gives up and resolves to false.
   * @throws BackupError `Locked` or `NotABackup` for a folder.
   */
  acquire(signal: AbortSignal, isWanted?: () => Promise<boolean>): Promise<boolean>;
  /**
   * @throws BackupError `Locked` if another process has taken over.
   */
  check(): Promise<void>;
  release(): Promise<void>;
}

export type LockOptions = { readonly flushIntervalMs: number; readonly report: (message: string) => void };

/**
 * The content of `writer.json`, which names the process that holds the lock. As long as that process can reach its
 * cluster, it adds a backup file at least every `silenceMs`.
 */
type Holder = { readonly id: string; readonly host: string; readonly silenceMs: number };

const LOCK_NAME = "writer.json";
const POLL_MS = 1_000;
const MAX_SILENCE_MS = 3_600_000;

/** Returns the lock of `root`. In a bucket, new files in `watched` show that the holder is still alive. */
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

  /**
   * Resolves to true if the lock's holder adds no file within `silenceMs`, and to false as soon as the holder changes.
   */
  async #isSilent({ id, silenceMs }: Holder, signal: AbortSignal): Promise<boolean> {
    const before = await this.#newestFile();
    for (const endMs = performance.now() + silenceMs; performance.now() < endMs;) {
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

  /** Reads the lock's holder. A missing or damaged lock file counts as unlocked. */
  async #holder(): Promise<Holder | undefined> {
    const { id, host, silenceMs } = objectOf((await readText(this.#root, LOCK_NAME)) ?? "");
    if (typeof id !== "string" || typeof silenceMs !== "number") return undefined;
    return { id, host: String(host), silenceMs: Math.min(silenceMs, MAX_SILENCE_MS) };
  }
}
