/**
 * A running backup. It holds the lock of its location, continues the newest history there, and begins another when the
 * cluster was restored or the recipients have changed.
 */
import { EventEmitter, once } from "node:events";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, InvariantViolation, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { type Encryption, encryptionFor } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import { type HistoryFolder, historyFolder, historyFolders, scanHistories } from "../folder/node-histories.ts";
import { openStore } from "../store/node-open-store.ts";
import { type OpenStore, REFUSED } from "../store/store.ts";
import { TaskFailures } from "./failures.ts";
import { addCounters, type BackupStatus, NOT_STARTED } from "./metrics.ts";
import { FolderWriter } from "./node-folder-writer.ts";
import { HistoryBackup, type HistoryOptions } from "./node-history-backup.ts";
import { removeHistory } from "./node-remove.ts";
import { RestoreTest, type VerifyOptions } from "./node-restore-test.ts";
import { type WriterLock, writerLock } from "./node-writer-lock.ts";
import { now } from "./now.ts";
import { observeCluster } from "./probe.ts";
import { ADVICE, judgeSuccession } from "./succession.ts";

export type BackupOptions = {
  /** With root's rights, if auth is enabled. The caller closes it. */
  readonly client: Client;
  /** A folder, or s3://bucket/prefix. */
  readonly dir: string;
  /** The age recipients; none for a backup in the clear. */
  readonly recipients?: readonly string[] | undefined;
  readonly snapshotIntervalMs?: number | undefined;
  /** A segment with changes is finished after this long. */
  readonly segmentIntervalMs?: number | undefined;
  /** How long changes are gathered for one write. */
  readonly flushIntervalMs?: number | undefined;
  readonly retentionMs?: number | undefined;
  /** A watch or snapshot that delivers nothing for this long is started again, and then gets twice as long. */
  readonly stallTimeoutMs?: number | undefined;
  /** Undefined: no restore is tested. */
  readonly verify?: VerifyOptions | undefined;
  /** Gets a line for each event that an operator should know of. */
  readonly report?: ((message: string) => void) | undefined;
  /** Called often during long work. */
  readonly progress?: ((message: string) => void) | undefined;
};

export type RunningBackup = {
  /** Resolves after `stop`, and rejects if the backup cannot continue. The location is released then. */
  readonly done: Promise<void>;
  /** Saves what has been received, and returns `done`. */
  stop(): Promise<void>;
  status(): BackupStatus;
  /** Resolves when this revision or a later one can be restored from the newest history. */
  saved(revision: number): Promise<void>;
};

const MINUTE_MS = 60_000;
const DEFAULTS = {
  snapshotIntervalMs: 6 * 60 * MINUTE_MS,
  segmentIntervalMs: 5 * MINUTE_MS,
  retentionMs: 7 * 24 * 60 * MINUTE_MS,
  stallTimeoutMs: 30_000,
};
/** Each encrypted block costs a restore a key exchange, and each block in a bucket is a request that is paid for. */
const FLUSH_INTERVAL_MS = { clear: 200, encrypted: 1_000, bucket: 4_000 };
/** After a stop, a bucket has this long for the last changes. */
const STOP_MS = 10_000;
const MAX_RETRY_MS = 5_000;
/** Endpoints that alternate between two clusters must not cost a snapshot each second. */
const MAX_HISTORY_PAUSE_MS = 5 * MINUTE_MS;
const REFUSALS = [REFUSED, "AuthFailed", "Unauthenticated", "PermissionDenied"];

/** Why a history cannot continue. */
type HistoryChange = { readonly reason: string };

/** Resolves when a folder is locked, and before a bucket or the cluster is reached. @throws BackupError */
export async function startBackup(options: BackupOptions): Promise<RunningBackup> {
  const encryption = await encryptionFor(options.recipients ?? [], options.report);
  const root = await openStore(options.dir);
  const backup = new Backup(options, root, encryption);
  if (root.kind === "folder") await Promise.race([backup.opened, backup.done]);
  return backup;
}

class Backup implements RunningBackup {
  readonly done: Promise<void>;
  /** Resolves when the newest history has been read. */
  readonly opened: Promise<unknown>;
  readonly #options: HistoryOptions & { readonly segmentIntervalMs: number };
  readonly #root: OpenStore;
  readonly #encryption: Encryption | undefined;
  readonly #lock: WriterLock;
  readonly #test: RestoreTest | undefined;
  readonly #stop = new AbortController();
  /** Emits "change" when the status may have changed. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  /** Tracks the failures of the steps that precede a history's own tasks. */
  readonly #opening = new TaskFailures(MAX_RETRY_MS);
  #current: HistoryBackup | undefined;
  /** Has the counters of the histories before `#current`. */
  #earlier = NOT_STARTED;
  #hasFollowed = false;

  constructor(options: BackupOptions, root: OpenStore, encryption: Encryption | undefined) {
    const { client, verify, progress, report = () => {} } = options;
    const kind = root.kind === "bucket" ? "bucket" : encryption ? "encrypted" : "clear";
    this.#options = {
      client,
      report,
      progress,
      snapshotIntervalMs: options.snapshotIntervalMs ?? DEFAULTS.snapshotIntervalMs,
      segmentIntervalMs: options.segmentIntervalMs ?? DEFAULTS.segmentIntervalMs,
      flushIntervalMs: options.flushIntervalMs ?? FLUSH_INTERVAL_MS[kind],
      retentionMs: options.retentionMs ?? DEFAULTS.retentionMs,
      stallTimeoutMs: options.stallTimeoutMs ?? DEFAULTS.stallTimeoutMs,
      onChange: () => this.#events.emit("change"),
    };
    this.#root = root;
    this.#encryption = encryption;
    this.#lock = writerLock(root, this.#options);
    this.#test = verify && new RestoreTest(verify, { client, report, current: () => this.#current?.currentCatalog });
    this.opened = once(this.#events, "change");
    this.done = this.#run();
    // A caller may look only after `saved` or `stop`.
    this.done.catch(() => {});
  }

  stop(): Promise<void> {
    this.#stop.abort();
    setTimeout(() => this.#root.close(), STOP_MS).unref();
    return this.done;
  }

  status(): BackupStatus {
    const { snapshotIntervalMs } = this.#options;
    const status = addCounters(this.#current?.status() ?? { ...NOT_STARTED, snapshotIntervalMs }, this.#earlier);
    const failingTasks = status.failingTasks + Number(this.#opening.isFailing);
    const failures = { ...status.failures, changes: status.failures.changes + this.#opening.total };
    return { ...status, failingTasks, failures, verify: this.#test?.status, isStandby: this.#lock.isWaiting };
  }

  async saved(revision: number): Promise<void> {
    const { signal } = this.#stop;
    while (this.status().revision < revision && !signal.aborted)
      await once(this.#events, "change", { signal }).catch(() => {});
    if (this.status().revision >= revision) return;
    await this.done;
    if (this.status().revision < revision) throw new Error(`the backup stopped before revision ${revision}`);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    const tests = this.#test?.run(signal);
    try {
      while (!signal.aborted) await this.#holdLock();
    } catch (error) {
      if (!signal.aborted || error instanceof BackupError) throw error;
    } finally {
      this.#stop.abort();
      await tests;
      await this.#lock.release().catch((error: unknown) => this.#options.report(`Warning: ${messageOf(error)}`));
      this.#root.close();
    }
  }

  /** Returns after a stop, or when another process has taken over the bucket. */
  async #holdLock(): Promise<void> {
    try {
      await this.#retry(() => this.#lock.acquire(this.#stop.signal));
      await this.#saveHistories();
    } catch (error) {
      if (this.#root.kind === "folder" || !hasCode(error, "Locked")) throw error;
      this.#options.report(`Warning: ${error.message}`);
      this.#leaveHistory();
    }
  }

  async #saveHistories(): Promise<void> {
    const { signal } = this.#stop;
    const pauses = new TaskFailures(MAX_HISTORY_PAUSE_MS);
    let folder = (await this.#retry(() => historyFolders(this.#root)))[0]!;
    for (;;) {
      const startMs = now().monotonicMs;
      const change = await this.#saveHistory(folder);
      if (change === undefined) return;
      await this.#checkSuccession(change);
      folder = historyFolder(this.#root, folder.number + 1);
      this.#options.report(`Beginning a new history in ${folder.store.location}, because ${change.reason}`);
      if (now().monotonicMs - startMs < MAX_HISTORY_PAUSE_MS)
        await sleep(pauses.failed(change, now().monotonicMs).retryMs, undefined, { signal });
    }
  }

  /** Resolves after a stop, or to why the history cannot continue. */
  async #saveHistory({ number, store }: HistoryFolder): Promise<HistoryChange | undefined> {
    const { signal } = this.#stop;
    const tempDirs = [tmpdir(), "."];
    const options = { ...this.#options, encryption: this.#encryption, tempDirs, checkLock: () => this.#lock.check() };
    const writer = await this.#retry(() => FolderWriter.open(store, options));
    const change = this.#changeOfRecipients(writer);
    if (change !== undefined) {
      this.#events.emit("change");
      return change;
    }
    const removeEarlier = number === 1 ? undefined : () => this.#removeHistoriesBefore(number);
    const backup = await this.#retry(() => HistoryBackup.start({ ...this.#options, removeEarlier }, writer, signal));
    this.#current = backup;
    this.#events.emit("change");
    try {
      await backup.done;
      return undefined;
    } catch (error) {
      if (!hasCode(error, "OtherHistory")) throw error;
      this.#leaveHistory();
      return { reason: error.message };
    }
  }

  #leaveHistory(): void {
    if (this.#current === undefined) return;
    this.#hasFollowed ||= this.#current.hasFollowed;
    this.#earlier = addCounters(this.#current.status(), this.#earlier);
    this.#current = undefined;
  }

  /** One history has one set of keys. @throws BackupError `BadKey` */
  #changeOfRecipients({ catalog, dir }: FolderWriter): HistoryChange | undefined {
    const recipients = this.#encryption?.recipients;
    if (catalog === undefined || catalog.recipients?.join() === recipients?.join()) return undefined;
    if (recipients === undefined)
      throw new BackupError("BadKey", `${dir} is encrypted: give --encrypt-to, or use a new location`);
    return { reason: `${dir} is ${catalog.recipients ? "encrypted to other recipients" : "not encrypted"}` };
  }

  /** @throws BackupError `OtherHistory` */
  async #checkSuccession({ reason }: HistoryChange): Promise<void> {
    const cluster = await this.#retry(() => observeCluster(this.#options.client, this.#stop.signal), "cluster");
    const histories = (await this.#retry(() => scanHistories({ store: this.#root }))).map(({ catalog }) => catalog);
    const verdict = judgeSuccession({ ...cluster, isAtSameEndpoints: this.#hasFollowed }, histories);
    if (verdict !== "successor") throw new BackupError("OtherHistory", `${reason}\n${ADVICE[verdict]}`);
  }

  async #removeHistoriesBefore(number: number): Promise<void> {
    for (const folder of (await historyFolders(this.#root)).filter((one) => one.number < number).reverse()) {
      const name = await removeHistory(folder, this.#stop.signal);
      if (name !== undefined) this.#options.report(`Removed the history ${name}, which is older than the retention`);
    }
  }

  /** Waits for a bucket or the cluster. A refusal ends the backup only at its start, when somebody is watching. */
  async #retry<T>(work: () => Promise<T>, what: "cluster" | "bucket" | "folder" = this.#root.kind): Promise<T> {
    const { signal } = this.#stop;
    for (;;) {
      try {
        const result = await work();
        if (this.#opening.isFailing) this.#opening.worked();
        return result;
      } catch (error) {
        const isAtStart = this.#current === undefined && this.#earlier === NOT_STARTED;
        const isRefusal = what === "folder" || REFUSALS.some((code) => hasCode(error, code));
        const isFatal = error instanceof BackupError || error instanceof InvariantViolation || (isAtStart && isRefusal);
        if (isFatal || signal.aborted) throw error;
        const { retryMs, shouldReport } = this.#opening.failed(error, now().monotonicMs);
        const message = `Warning: cannot use the ${what}, and will keep trying: ${messageOf(error)}`;
        if (shouldReport) this.#options.report(message);
        await sleep(retryMs, undefined, { signal });
      }
    }
  }
}
