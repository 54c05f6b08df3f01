/**
 * Saves a cluster into one history (series of backup files). Four independent tasks save the changes, take snapshots,
 * poll the auth status and delete expired files. A failed task is reported and retried, unless a retry cannot help.
 */
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, InvariantViolation, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { BackupError } from "../errors.ts";
import { type Catalog, describeSpan } from "../folder/catalog.ts";
import type { Snapshot, Span } from "../folder/names.ts";
import { checkSnapshot, readSnapshotAuth } from "../folder/node-snapshot-file.ts";
import { monotonicOf, NEVER } from "./clock.ts";
import { TaskFailures } from "./failures.ts";
import type { BackupStatus, Task } from "./metrics.ts";
import { downloadSnapshot } from "./node-download.ts";
import type { FolderWriter } from "./node-folder-writer.ts";
import { follow } from "./node-follower.ts";
import { now } from "./now.ts";
import { type Probe, retryOnTimeout } from "./probe.ts";
import { coversRetention, expiryOf } from "./retention.ts";
import { isRestorable } from "./schedule.ts";
import { type Due, type SavedSnapshot, SnapshotSchedule, timeForName } from "./snapshot-schedule.ts";

/** `BackupOptions` explains the intervals and timeouts. */
export type HistoryOptions = {
  readonly client: Client;
  readonly snapshotIntervalMs: number;
  readonly flushIntervalMs: number;
  readonly retentionMs: number;
  readonly stallTimeoutMs: number;
  readonly report: (message: string) => void;
  readonly progress: ((message: string) => void) | undefined;
  /** Called when the status may have changed. */
  readonly onChange: () => void;
  /**
   * Resolves to false while another cluster's backup competes for the location. No expired file is deleted then.
   * @throws BackupError `Replaced` if a later series of backup files has replaced this series.
   */
  readonly mayDelete: () => Promise<boolean>;
  /** Removes the earlier series of backup files. Called once this series alone covers the retention period. */
  readonly removeEarlier?: (() => Promise<void>) | undefined;
};

const MINUTE_MS = 60_000;
/** Auth changes cannot be watched, so they are polled. On etcd, each poll adds an entry to the raft log. */
const AUTH_POLL_MS = 1_000;
const ACTIONS: Record<Task, string> = {
  changes: "save changes",
  snapshot: "take a snapshot",
  retention: "remove old files",
  auth: "check for changes of users and roles",
};
const REASONS: Record<Due["reason"], string> = {
  missing: "",
  interval: "",
  clock: ", because the clock was set back",
  auth: ", because auth has changed",
};
const LOGIN_CODES = ["AuthFailed", "Unauthenticated"];

export class HistoryBackup {
  /** Resolves after a stop, and rejects on a fatal error. In both cases the folder's writer has been closed. */
  readonly done: Promise<void>;
  readonly #options: HistoryOptions;
  readonly #folder: FolderWriter;
  readonly #schedule: SnapshotSchedule;
  readonly #stop = new AbortController();
  /** Emits "change" when the folder has changed, or a snapshot may have become due. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  /**
   * Tracks each task's failures. The argument is the longest back-off, which is long for costly tasks like snapshots.
   */
  readonly #tasks: Record<Task, TaskFailures> = {
    changes: new TaskFailures(1_000),
    snapshot: new TaskFailures(MINUTE_MS),
    retention: new TaskFailures(MINUTE_MS),
    auth: new TaskFailures(5_000),
  };
  /**
   * True once auth was seen disabled. A later permission error then means that an operator has enabled auth, so the
   * request is retried instead of ending the backup.
   */
  #hasSeenAuthDisabled = false;
  /** The newest reading of the cluster's revision that the log has caught up with. `#markCount` counts its updates. */
  #mark: Probe | undefined;
  #markCount = 0;
  /** When all of the cluster's data was last known to be restorable. This and `#gapMs` are monotonic times. */
  #restorableMs: number;
  #gapMs: number;
  #gaps = 0;
  /** The snapshot that a restore of the newest revision would use. */
  #lastSnapshot: SavedSnapshot | undefined;
  #removeEarlier: HistoryOptions["removeEarlier"];

  /** Starts the tasks. When `signal` is aborted, they save the changes that they have received, and stop. */
  static async start(options: HistoryOptions, folder: FolderWriter, signal: AbortSignal): Promise<HistoryBackup> {
    return new HistoryBackup(options, folder, await readLastSnapshot(folder, options.report), signal);
  }

  private constructor(
    options: HistoryOptions,
    folder: FolderWriter,
    last: SavedSnapshot | undefined,
    stop: AbortSignal,
  ) {
    this.#options = options;
    this.#lastSnapshot = last;
    this.#removeEarlier = options.removeEarlier;
    this.#folder = folder;
    const start = now();
    this.#schedule = new SnapshotSchedule(this.#options.snapshotIntervalMs, last, start);
    const savedMs = this.#isRestorable() ? folder.recoveredMarkMs : folder.catalog?.ranges.at(-1)?.toMs;
    this.#restorableMs = monotonicOf(savedMs, start);
    // If the clock was set back, the last gap in the log may be dated in the future. Treat it as having happened now.
    const gap = folder.catalog?.gaps.at(-1);
    this.#gapMs = gap === undefined ? NEVER : monotonicOf(Math.min(gap.timeMs, start.wallMs), start);
    if (stop.aborted) this.#stop.abort();
    else stop.addEventListener("abort", () => this.#stop.abort(), { signal: this.#stop.signal });
    this.done = this.#run();
  }

  /** True once this run has saved a change, or has found that the log is up to date with the cluster. */
  get hasFollowed(): boolean {
    return this.#tasks.changes.hasWorked;
  }

  /** The catalog if the backup is up to date, and otherwise undefined. */
  get currentCatalog(): Catalog | undefined {
    const { flushIntervalMs, stallTimeoutMs } = this.#options;
    return this.hasFollowed && this.status().ageMs < flushIntervalMs + stallTimeoutMs
      ? this.#folder.catalog
      : undefined;
  }

  status(): BackupStatus {
    const { ranges = [], snapshots = [], segments = [], missing = [] } = this.#folder.catalog ?? {};
    const { changes, snapshot, retention, auth } = this.#tasks;
    const { monotonicMs: nowMs } = now();
    return {
      revision: ranges.at(-1)?.last ?? 0,
      ageMs: nowMs - (ranges.length === 0 ? NEVER : this.#restorableMs),
      lastSnapshotMs: snapshots.length === 0 ? 0 : this.#schedule.last.wallMs,
      snapshotAgeMs: nowMs - this.#schedule.last.monotonicMs,
      snapshotIntervalMs: this.#options.snapshotIntervalMs,
      authAgeMs: nowMs - this.#schedule.authSavedMs,
      bytes: [...snapshots, ...segments].reduce((sum, { bytes }) => sum + bytes, 0),
      gapAgeMs: nowMs - this.#gapMs,
      missingRevisions: missing.reduce((sum, { after, last }) => sum + last - after, 0),
      damagedFiles: this.#folder.damagedFiles,
      failingTasks: Object.values(this.#tasks).filter(({ isFailing }) => isFailing).length,
      gaps: this.#gaps,
      failures: { changes: changes.total, snapshot: snapshot.total, retention: retention.total, auth: auth.total },
    };
  }

  async #run(): Promise<void> {
    const tasks = [
      this.#repeat("changes", () => this.#saveChanges()),
      this.#repeat("snapshot", () => this.#takeSnapshot()),
      this.#repeat("retention", () => this.#applyRetention()),
      this.#repeat("auth", () => this.#pollAuth()),
    ];
    const lagCheck = setInterval(() => this.#reportLag(), 2 * this.#options.stallTimeoutMs);
    try {
      await Promise.all(tasks);
    } finally {
      clearInterval(lagCheck);
      this.#stop.abort();
      await Promise.allSettled(tasks);
      await this.#folder.close().catch((error: unknown) => this.#report(`Warning: ${messageOf(error)}`));
    }
  }

  async #repeat(task: Task, work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      try {
        await work();
      } catch (error) {
        if (signal.aborted) return;
        await sleep(this.#failed(task, error), undefined, { signal }).catch(() => {});
      }
    }
  }

  /** Records a failure, and returns the delay before the next attempt. Rethrows errors that a retry cannot fix. */
  #failed(task: Task, error: unknown): number {
    const failures = this.#tasks[task];
    const hadRights = failures.hasWorked || this.#hasSeenAuthDisabled || task === "auth";
    // A login error is fatal only if the "changes" task has never succeeded. Another task may fail its first login even
    // with valid credentials. For example, the first snapshot can come hours after the start, just when the token has
    // expired during an outage.
    const cannotLogIn = !this.#tasks.changes.hasWorked && LOGIN_CODES.some((code) => hasCode(error, code));
    const lacksRights = !hadRights && (cannotLogIn || hasCode(error, "PermissionDenied"));
    if (lacksRights || error instanceof BackupError || error instanceof InvariantViolation) throw error;
    const { retryMs, shouldReport } = failures.failed(error, now().monotonicMs);
    if (shouldReport) this.#report(`Warning: cannot ${ACTIONS[task]}, and will keep trying: ${messageOf(error)}`);
    this.#notify();
    return retryMs;
  }

  /** Warns if the backup lags without failing, for example because its disk hangs or the cluster writes too fast. */
  #reportLag(): void {
    const { ageMs } = this.status();
    const { flushIntervalMs, stallTimeoutMs } = this.#options;
    if (ageMs <= flushIntervalMs + 2 * stallTimeoutMs || this.#tasks.changes.isFailing) return;
    const age = Number.isFinite(ageMs) ? `${Math.round(ageMs / 1000)} s` : "an unknown time";
    this.#report(`Warning: the backup is behind the cluster by ${age}`);
  }

  async #saveChanges(): Promise<void> {
    const { client, progress, flushIntervalMs } = this.#options;
    const [folder, task] = [this.#folder, this.#tasks.changes];
    const onGap = (span: Span, cause: string): void => {
      this.#gaps++;
      this.#gapMs = now().monotonicMs;
      this.#report(`Warning: ${cause}, so the log lacks ${describeSpan(span)}`);
    };
    const onSaved = (mark: Probe | undefined): void => {
      if (task.worked()) this.#report(`Saving changes to ${folder.dir}, now at revision ${folder.end?.revision}`);
      if (mark !== undefined) [this.#mark, this.#markCount] = [mark, this.#markCount + 1];
      this.#changed();
    };
    const onBehind = (revision: number, last: number): void =>
      progress?.(`catching up: revision ${revision} of ${last}`);
    const stallTimeoutMs = task.stallTimeoutMs(this.#options.stallTimeoutMs);
    const deps = { client, folder, flushIntervalMs, stallTimeoutMs, onGap, onSaved, onBehind };
    const interruption = await follow(deps, this.#stop.signal);
    if (interruption !== undefined && task.interrupted(now().monotonicMs)) throw new Error(interruption);
  }

  async #pollAuth(): Promise<void> {
    const { signal } = this.#stop;
    const sentMs = now().monotonicMs;
    const { client } = this.#options;
    const auth = await retryOnTimeout(client, signal, (options) => client.auth.status(options));
    this.#hasSeenAuthDisabled ||= !auth.enabled;
    this.#schedule.observeAuth(auth, sentMs);
    this.#tasks.auth.worked();
    this.#changed();
    await sleep(AUTH_POLL_MS, undefined, { signal });
  }

  async #takeSnapshot(): Promise<void> {
    const [folder, task] = [this.#folder, this.#tasks.snapshot];
    const due = await this.#until(() => this.#dueSnapshot());
    // A failed multipart upload may have left parts in the bucket.
    if (task.isFailing && folder.store.kind === "bucket") await folder.store.removeUnfinished().catch(() => {});
    const staged = folder.stageSnapshot();
    try {
      const taken = await downloadSnapshot(this.#options.client, folder, {
        staged,
        attempt: task.total,
        stallTimeoutMs: task.stallTimeoutMs(this.#options.stallTimeoutMs),
        signal: this.#stop.signal,
        onProgress: (received, total) => this.#options.progress?.(`taking a snapshot: ${percent(received, total)}`),
      });
      await this.#confirm(taken.revision);
      const timeMs = timeForName(taken, this.#lastSnapshot);
      const name = await folder.addSnapshot(staged, { ...taken, timeMs }, this.#stop.signal);
      if (folder.catalog?.snapshots.at(-1)?.name === name) this.#lastSnapshot = { ...taken, name, timeMs };
      this.#schedule.saved(name, taken, due);
      this.#report(`Saved a snapshot of revision ${taken.revision}${REASONS[due.reason]}`);
    } finally {
      await staged.close();
    }
    this.#changed();
    // If the newest revision still cannot be restored, another snapshot would be due at once. Count this attempt as a
    // failure, so that the back-off applies.
    if (!this.#isRestorable()) throw new Error("the change log does not continue the last one");
    task.worked();
  }

  #dueSnapshot(): Due | undefined {
    const { hasWorked, isFailing } = this.#tasks.changes;
    // Take snapshots only while the task that saves changes works. That task verifies the cluster's identity, and a
    // snapshot is stored only once the change log has reached its revision.
    if (!hasWorked || isFailing) return undefined;
    return this.#schedule.due(this.#folder.catalog?.snapshots ?? [], this.#isRestorable(), now());
  }

  /** Waits until the change log reaches the snapshot's revision, which shows that both come from the same cluster. */
  async #confirm(revision: number): Promise<void> {
    const [count, failures] = [this.#markCount, this.#tasks.changes.total];
    const isConfirmed = (): boolean => this.#markCount > count && (this.#mark?.revision ?? 0) >= revision;
    // Give up if saving changes fails. The disk may be full, and discarding the snapshot frees space for the log.
    const hasFailed = (): boolean => this.#tasks.changes.total > failures;
    await this.#until(() => isConfirmed() || hasFailed());
    if (!isConfirmed()) throw new Error("the change log has not reached its revision");
  }

  async #applyRetention(): Promise<void> {
    const { retentionMs } = this.#options;
    const { signal } = this.#stop;
    // A new folder has nothing to remove. Otherwise the retention runs even while writes fail, to free a full disk.
    if (this.#folder.catalog !== undefined) {
      // Delete nothing before the first attempt to save changes. That attempt compares the cluster's data with the log,
      // and so detects a copy of the cluster that has the same IDs.
      await this.#until(() => this.#tasks.changes.hasWorked || this.#tasks.changes.isFailing);
      await this.#folder.sweep(signal);
      await this.#folder.refresh();
      if (await this.#options.mayDelete()) {
        await this.#removeExpired(this.#folder.catalog);
        await this.#removeEarlierHistories(this.#folder.catalog);
      }
      this.#tasks.retention.worked();
    }
    await sleep(Math.min(MINUTE_MS, Math.max(1_000, retentionMs)), undefined, { signal });
  }

  async #removeExpired(catalog: Catalog): Promise<void> {
    const expiry = expiryOf(catalog, this.#options, now().wallMs);
    if (expiry === undefined) return;
    const { base, names } = expiry;
    const hasOlder = base !== catalog.snapshots[0];
    if (hasOlder) await this.#checkBase(catalog, base);
    await this.#folder.remove(names, this.#stop.signal);
    if (hasOlder) this.#report(`Removed the files before revision ${base.revision}`);
  }

  async #removeEarlierHistories(catalog: Catalog): Promise<void> {
    if (this.#removeEarlier === undefined || !coversRetention(catalog, this.#options, now().wallMs)) return;
    await this.#checkBase(catalog, catalog.snapshots[0]!);
    // Verifying the snapshot takes time. Check again that no other cluster has resumed its backup here meanwhile.
    if (!(await this.#options.mayDelete())) return;
    await this.#removeEarlier();
    this.#removeEarlier = undefined;
  }

  /** Verifies the oldest snapshot that will be kept. If it is damaged, older snapshots must not be deleted. */
  async #checkBase({ access }: Catalog, base: Snapshot): Promise<void> {
    try {
      await checkSnapshot(access, base, () => this.#stop.signal.throwIfAborted());
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.#folder.markDamaged(base.name);
      throw new Error(error.message);
    }
  }

  /** Returns true if the last revision in the change log can be restored. */
  #isRestorable(): boolean {
    const { catalog, end } = this.#folder;
    return catalog !== undefined && end !== undefined && isRestorable(catalog, end.revision);
  }

  #changed(): void {
    if (this.#mark !== undefined && this.#isRestorable()) this.#restorableMs = this.#mark.monotonicMs;
    this.#notify();
  }

  #notify(): void {
    this.#events.emit("change");
    this.#options.onChange();
  }

  async #until<T>(find: () => T | false | undefined): Promise<T> {
    for (;;) {
      const found = find();
      if (found) return found;
      await once(this.#events, "change", { signal: this.#stop.signal });
    }
  }

  #report(message: string): void {
    this.#options.report(message);
  }
}

async function readLastSnapshot(
  folder: FolderWriter,
  report: HistoryOptions["report"],
): Promise<SavedSnapshot | undefined> {
  const last = folder.catalog?.snapshots.at(-1);
  if (last === undefined) return undefined;
  try {
    return { ...last, auth: await readSnapshotAuth(folder.store, last) };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    report(`Warning: ${error.message}`);
    folder.markDamaged(last.name);
    return { ...last, auth: undefined };
  }
}

function percent(done: number, total: number): string {
  return `${Math.floor((100 * done) / total)}% of ${Math.ceil(total / 1e6)} MB`;
}
