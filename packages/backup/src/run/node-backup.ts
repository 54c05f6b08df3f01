/**
 * A running backup: three tasks that do not wait for each other save the changes, take snapshots and apply the
 * retention. A task that fails is reported and repeated, unless repeating cannot help.
 */
import { EventEmitter, once } from "node:events";
import { rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, InvariantViolation, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { BackupError } from "../errors.ts";
import type { Mark } from "../folder/block.ts";
import { type Catalog, describeSpan } from "../folder/catalog.ts";
import type { Span } from "../folder/names.ts";
import { checkSnapshot } from "../folder/node-snapshot-file.ts";
import type { BackupStatus, Task } from "./metrics.ts";
import { downloadSnapshot } from "./node-download.ts";
import { FolderWriter } from "./node-folder-writer.ts";
import { follow } from "./node-follower.ts";
import { expiryOf, isIntervalOver, isRestorable } from "./schedule.ts";

export type BackupOptions = {
  /** With root's rights, if auth is enabled. The caller closes it. */
  readonly client: Client;
  readonly dir: string;
  readonly snapshotIntervalMs?: number | undefined;
  /** A segment with changes is finished after this long. */
  readonly segmentIntervalMs?: number | undefined;
  readonly retentionMs?: number | undefined;
  /** Gets a line for each event that an operator should know of. */
  readonly report?: ((message: string) => void) | undefined;
  /** Called often during long work. */
  readonly progress?: ((message: string) => void) | undefined;
};

export type RunningBackup = {
  /** Resolves after `stop`, and rejects if the backup cannot continue. The folder is released then. */
  readonly done: Promise<void>;
  /** Saves what has been received, and returns `done`. */
  stop(): Promise<void>;
  status(): BackupStatus;
  /** Resolves when this revision or a later one can be restored. */
  saved(revision: number): Promise<void>;
};

const MINUTE_MS = 60_000;
const DEFAULTS = {
  snapshotIntervalMs: 6 * 60 * MINUTE_MS,
  segmentIntervalMs: 5 * MINUTE_MS,
  retentionMs: 7 * 24 * 60 * MINUTE_MS,
};
const FIRST_RETRY_MS = 250;
/** A failed snapshot may have cost the cluster much work. */
const MAX_RETRY_MS: Record<Task, number> = { changes: 1_000, snapshot: MINUTE_MS, retention: MINUTE_MS };
const ACTIONS: Record<Task, string> = {
  changes: "save changes",
  snapshot: "take a snapshot",
  retention: "remove old files",
};
const AUTH_CODES = ["AuthFailed", "Unauthenticated", "PermissionDenied"];

/** Resolves when the folder is locked, before the cluster is reached. @throws BackupError */
export async function startBackup(options: BackupOptions): Promise<RunningBackup> {
  const { dir, segmentIntervalMs = DEFAULTS.segmentIntervalMs, report = () => {} } = options;
  return new Backup(options, await FolderWriter.open(dir, { segmentIntervalMs, report }));
}

class Backup implements RunningBackup {
  readonly done: Promise<void>;
  readonly #options: BackupOptions;
  readonly #snapshotIntervalMs: number;
  readonly #folder: FolderWriter;
  readonly #stop = new AbortController();
  /** Emits "change" when the folder has changed. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  readonly #failures = { changes: 0, snapshot: 0, retention: 0 };
  /** The tasks that are failing: how often, and what was last reported when. */
  readonly #troubles = new Map<Task, { readonly count: number; readonly reportedMs: number }>();
  readonly #hasWorked = new Set<Task>();
  /** The newest mark that the log has reached in this run, and how many it has reached. */
  #mark: Mark | undefined;
  #markCount = 0;
  #restorableMs: number;
  #gaps = 0;

  constructor(options: BackupOptions, folder: FolderWriter) {
    this.#options = options;
    this.#snapshotIntervalMs = options.snapshotIntervalMs ?? DEFAULTS.snapshotIntervalMs;
    this.#folder = folder;
    this.#restorableMs = folder.catalog?.ranges.at(-1)?.toMs ?? Date.now();
    this.done = this.#run();
    // A caller may look only after `saved` or `stop`.
    this.done.catch(() => {});
  }

  stop(): Promise<void> {
    this.#stop.abort();
    return this.done;
  }

  status(): BackupStatus {
    const { ranges = [], snapshots = [], segments = [] } = this.#folder.catalog ?? {};
    return {
      revision: ranges.at(-1)?.last ?? 0,
      ageMs: Math.max(0, Date.now() - this.#restorableMs),
      lastSnapshotMs: snapshots.at(-1)?.timeMs ?? 0,
      snapshotIntervalMs: this.#snapshotIntervalMs,
      bytes: [...snapshots, ...segments].reduce((sum, { bytes }) => sum + bytes, 0),
      gaps: this.#gaps,
      failures: { ...this.#failures },
    };
  }

  async saved(revision: number): Promise<void> {
    await this.#until(() => this.status().revision >= revision).catch(async () => {
      await this.done;
      if (this.status().revision < revision) throw new Error(`the backup stopped before revision ${revision}`);
    });
  }

  async #run(): Promise<void> {
    const tasks = [
      this.#repeat("changes", () => this.#saveChanges()),
      this.#repeat("snapshot", () => this.#takeSnapshot()),
      this.#repeat("retention", () => this.#applyRetention()),
    ];
    try {
      await Promise.all(tasks);
    } finally {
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

  /** Returns the time until the next attempt. Throws the error if there should be none. */
  #failed(task: Task, error: unknown): number {
    const lacksRights = !this.#hasWorked.has(task) && AUTH_CODES.some((code) => hasCode(error, code));
    if (lacksRights || error instanceof BackupError || error instanceof InvariantViolation) throw error;
    this.#failures[task]++;
    const { count = 0, reportedMs = Number.NEGATIVE_INFINITY } = this.#troubles.get(task) ?? {};
    const isReported = performance.now() - reportedMs >= MINUTE_MS;
    if (isReported) this.#report(`Warning: cannot ${ACTIONS[task]}, and will keep trying: ${messageOf(error)}`);
    this.#troubles.set(task, { count: count + 1, reportedMs: isReported ? performance.now() : reportedMs });
    return Math.min(FIRST_RETRY_MS * 2 ** count, MAX_RETRY_MS[task]);
  }

  #worked(task: Task): void {
    this.#hasWorked.add(task);
    this.#troubles.delete(task);
  }

  #saveChanges(): Promise<void> {
    const { client, progress } = this.#options;
    const onGap = (span: Span): void => {
      this.#gaps++;
      this.#report(`Warning: the cluster was compacted past the backup, so the log lacks ${describeSpan(span)}`);
    };
    const onSaved = (mark: Mark | undefined): void => {
      if (!this.#hasWorked.has("changes") || this.#troubles.has("changes"))
        this.#report(`Saving changes to ${this.#folder.dir}, now at revision ${this.#folder.end?.revision}`);
      this.#worked("changes");
      if (mark !== undefined) [this.#mark, this.#markCount] = [mark, this.#markCount + 1];
      this.#changed();
    };
    const onBehind = (revision: number, last: number): void =>
      progress?.(`catching up: revision ${revision} of ${last}`);
    return follow({ client, folder: this.#folder, onGap, onSaved, onBehind }, this.#stop.signal);
  }

  async #takeSnapshot(): Promise<void> {
    const folder = this.#folder;
    // Only a cluster that has been checked may add files to the folder.
    await this.#until(() => this.#hasWorked.has("changes") && this.#isSnapshotDue());
    try {
      const { revision, timeMs } = await downloadSnapshot(this.#options.client, folder, {
        attempt: this.#failures.snapshot,
        signal: this.#stop.signal,
        onProgress: (received, total) => this.#options.progress?.(`taking a snapshot: ${percent(received, total)}`),
      });
      await this.#confirm(revision);
      await folder.addSnapshot(revision, timeMs);
      this.#report(`Saved a snapshot of revision ${revision}`);
    } finally {
      await rm(folder.downloadPath, { force: true });
    }
    this.#worked("snapshot");
    this.#changed();
  }

  /** Waits until the log has passed the snapshot, which shows that both are of the same history. */
  async #confirm(revision: number): Promise<void> {
    const [count, failures] = [this.#markCount, this.#failures.changes];
    const isConfirmed = (): boolean => this.#markCount > count && (this.#mark?.revision ?? 0) >= revision;
    // If the disk is full, the log needs the space more.
    const hasFailed = (): boolean => this.#failures.changes > failures;
    await this.#until(() => isConfirmed() || hasFailed());
    if (!isConfirmed()) throw new Error("the change log has not reached its revision");
  }

  async #applyRetention(): Promise<void> {
    const { retentionMs = DEFAULTS.retentionMs } = this.#options;
    const { signal } = this.#stop;
    // Also while the disk is full. A new folder has nothing to remove.
    if (this.#folder.catalog !== undefined) {
      await this.#folder.refresh();
      await this.#removeExpired(this.#folder.catalog, Date.now() - retentionMs);
      this.#worked("retention");
    }
    await sleep(Math.min(MINUTE_MS, Math.max(1_000, retentionMs)), undefined, { signal });
  }

  async #removeExpired(catalog: Catalog, cutoffMs: number): Promise<void> {
    const expiry = expiryOf(catalog, cutoffMs);
    if (expiry === undefined) return;
    const { base, names } = expiry;
    const hasOlder = base !== catalog.snapshots[0];
    try {
      // If this one is damaged, an older one is needed instead.
      if (hasOlder) await checkSnapshot(catalog.dir, base, () => this.#stop.signal.throwIfAborted());
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.#folder.markDamaged(base.name);
      throw new Error(error.message);
    }
    await this.#folder.remove(names);
    if (hasOlder) this.#report(`Removed the files before revision ${base.revision}`);
  }

  /** Whether the end of the log can be restored. */
  #isRestorable(): boolean {
    const { catalog, end } = this.#folder;
    return catalog !== undefined && end !== undefined && isRestorable(catalog, end.revision);
  }

  #isSnapshotDue(): boolean {
    const lastMs = this.#folder.catalog?.snapshots.at(-1)?.timeMs ?? 0;
    return !this.#isRestorable() || isIntervalOver(lastMs, Date.now(), this.#snapshotIntervalMs);
  }

  #changed(): void {
    if (this.#mark !== undefined && this.#isRestorable()) this.#restorableMs = this.#mark.sentMs;
    this.#events.emit("change");
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) await once(this.#events, "change", { signal: this.#stop.signal });
  }

  #report(message: string): void {
    this.#options.report?.(message);
  }
}

function percent(done: number, total: number): string {
  return `${Math.floor((100 * done) / total)}% of ${Math.ceil(total / 1e6)} MB`;
}
