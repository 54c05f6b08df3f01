/**
 * Runs a backup. It first asks `WriterAdmission` whether the cluster may be saved at the location, and then takes a
 * lock. It continues the cluster's history (its series of backup files), or begins a new history after a restore or a
 * change of recipients. It does not save a fork, which is a copy of a cluster whose original kept running.
 */
import { EventEmitter, once } from "node:events";
import { existsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, InvariantViolation, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import {
  beginAfter,
  formatHasData,
  type ObservedCluster,
  standingOf,
  WriterAdmission,
  type WriterVerdict,
} from "@quorate/control";
import { type Encryption, encryptionFor } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import type { Catalog } from "../folder/catalog.ts";
import { type HistoryFolder, historyFolder, historyFolders, scanHistories } from "../folder/node-histories.ts";
import { openStore } from "../store/node-open-store.ts";
import { type OpenStore, REFUSED } from "../store/store.ts";
import {
  type BackupState,
  conflictOf,
  type Dependency,
  exitsIfDenied,
  type Milestone,
  waitsForOtherWriter,
} from "./backup-state.ts";
import { NEVER } from "./clock.ts";
import { TaskFailures } from "./failures.ts";
import { addCounters, type BackupStatus, NOT_STARTED } from "./metrics.ts";
import { describeContest, describeMismatch, describeRefusal, observeFor } from "./node-admission.ts";
import { FolderWriter } from "./node-folder-writer.ts";
import { HistoryBackup, type HistoryOptions } from "./node-history-backup.ts";
import { removeHistory } from "./node-remove.ts";
import { RestoreTest, type VerifyOptions } from "./node-restore-test.ts";
import { type WriterLock, writerLock } from "./node-writer-lock.ts";
import { now } from "./now.ts";
import { lastRetentionOf } from "./retention.ts";

export type BackupOptions = {
  /** The client needs the root role if auth is enabled. The caller closes it. */
  readonly client: Client;
  /** A folder, or s3://bucket/prefix. */
  readonly dir: string;
  /** The age recipients to encrypt to. Without any, the backup is not encrypted. */
  readonly recipients?: readonly string[] | undefined;
  /**
   * The flag --take-over. If it names the newest series of backup files, the cluster begins a new series that replaces
   * all existing series at the location.
   */
  readonly takeOver?: string | undefined;
  /** If the cluster has lost its data or is unrelated to the backup, wait for the right cluster instead of failing. */
  readonly waitsIfRefused?: boolean | undefined;
  readonly snapshotIntervalMs?: number | undefined;
  /** After this long, a file of the change log that has changes is closed, and a new file begins. */
  readonly segmentIntervalMs?: number | undefined;
  /** How long changes are gathered for one write. */
  readonly flushIntervalMs?: number | undefined;
  /** The default is the retention of the last run at this location, or 7 days. */
  readonly retentionMs?: number | undefined;
  /** A watch or snapshot that delivers nothing for this long is restarted, with twice the timeout. */
  readonly stallTimeoutMs?: number | undefined;
  /** The options for periodic test restores. Undefined turns them off. */
  readonly verify?: VerifyOptions | undefined;
  /** Gets a line for each event that an operator should know of. */
  readonly report?: ((message: string) => void) | undefined;
  /** Called frequently with a progress message during long operations. */
  readonly progress?: ((message: string) => void) | undefined;
};

export type RunningBackup = {
  /** Resolves after `stop`, and rejects if the backup cannot continue. In both cases its lock has been released. */
  readonly done: Promise<void>;
  /** Saves what has been received, and returns `done`. */
  stop(): Promise<void>;
  status(): BackupStatus;
  /** Resolves once the backup can restore this revision or a later revision. */
  saved(revision: number): Promise<void>;
  /** Reads the location, and resolves to the response for members that would otherwise start an empty cluster. */
  describeData(): Promise<string>;
};

const MINUTE_MS = 60_000;
const DEFAULTS = {
  snapshotIntervalMs: 6 * 60 * MINUTE_MS,
  segmentIntervalMs: 5 * MINUTE_MS,
  stallTimeoutMs: 30_000,
};
/**
 * The default intervals between writes to the change log. Each write adds a block. The interval is longer where blocks
 * cost more: decrypting a block needs a key exchange, and uploading a block is a billed request.
 */
const FLUSH_INTERVAL_MS = { clear: 200, encrypted: 1_000, bucket: 4_000 };
/** How long `stop` allows for uploading the last changes to a bucket. */
const STOP_MS = 10_000;
const MAX_RETRY_MS = 5_000;
/**
 * The longest pause after beginning a new series of backup files. If the endpoints alternate between two clusters, each
 * switch begins a new series, and each series starts with a snapshot. Without a back-off, the backup could take a
 * snapshot every second.
 */
const MAX_HISTORY_PAUSE_MS = 5 * MINUTE_MS;
/** While the endpoints lead to a cluster that must not be saved here, they are checked again at this interval. */
const CONFLICT_POLL_MS = 15_000;
const FOLDER_POLL_MS = 1_000;
const REFUSALS = [REFUSED, "AuthFailed", "Unauthenticated", "PermissionDenied"];

type Found = HistoryFolder & { readonly catalog: Catalog };
type Beginning = Extract<WriterVerdict, { readonly kind: "begin" }>;

type Step =
  | { readonly kind: "continue"; readonly folder: HistoryFolder; readonly catalog?: Catalog }
  | {
      readonly kind: "begin";
      readonly folder: HistoryFolder;
      readonly awaited: Found | undefined;
      readonly cluster: ObservedCluster;
      readonly verdict: Beginning;
      readonly reason: string;
    }
  | {
      readonly kind: "wait";
      readonly conflict: "fork" | "refused";
      readonly folder?: undefined;
      readonly reason: string;
    };

/**
 * Starts a backup. For a bucket, the promise resolves at once. For a folder, the promise resolves when the backup has
 * either locked the folder or found that it must wait.
 * @throws BackupError
 */
export async function startBackup(options: BackupOptions): Promise<RunningBackup> {
  const encryption = await encryptionFor(options.recipients ?? [], options.report);
  const root = await openStore(options.dir);
  const backup = new Backup(options, root, encryption);
  if (root.kind === "folder") await Promise.race([backup.opened, backup.done]);
  return backup;
}

class Backup implements RunningBackup {
  readonly done: Promise<void>;
  /** Resolves once the backup has started saving, or has found that it must wait. */
  readonly opened: Promise<unknown>;
  readonly #options: Omit<HistoryOptions, "mayDelete" | "retentionMs"> & { readonly segmentIntervalMs: number };
  readonly #root: OpenStore;
  readonly #encryption: Encryption | undefined;
  readonly #admission: WriterAdmission;
  readonly #takeOver: string | undefined;
  readonly #retentionMs: number | undefined;
  readonly #waitsIfRefused: boolean;
  readonly #test: RestoreTest | undefined;
  readonly #stop = new AbortController();
  /** Emits "change" when the status may have changed. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  /** Tracks the failures before saving starts. After that, `HistoryBackup` tracks failures. */
  readonly #opening = new TaskFailures(MAX_RETRY_MS);
  #state: BackupState<HistoryBackup> = { kind: "deciding" };
  #milestone: Milestone = "started";
  /** The failure and gap counts from the series of backup files that this process wrote before the current series. */
  #earlier = NOT_STARTED;
  readonly #beginnings = new TaskFailures(MAX_HISTORY_PAUSE_MS);
  #begunMs = NEVER;
  /** The error message with which the previous series of backup files ended, if any. */
  #ending: string | undefined;
  /** The last warning about a lasting condition, so that it is not logged repeatedly. */
  #warning: string | undefined;
  /** The call of `describeData` that is in progress. */
  #describing: Promise<string> | undefined;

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
      stallTimeoutMs: options.stallTimeoutMs ?? DEFAULTS.stallTimeoutMs,
      onChange: () => this.#events.emit("change"),
    };
    this.#root = root;
    this.#encryption = encryption;
    this.#takeOver = options.takeOver;
    this.#retentionMs = options.retentionMs;
    this.#waitsIfRefused = options.waitsIfRefused === true;
    this.#admission = new WriterAdmission({
      writeIntervalMs: this.#options.flushIntervalMs,
      takeOver: options.takeOver,
    });
    this.#test = verify && new RestoreTest(verify, { client, report, current: () => this.#current?.currentCatalog });
    this.opened = once(this.#events, "change");
    this.done = this.#run();
    // Prevent an unhandled rejection: the caller may not await `done` until it calls `saved` or `stop`.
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
    // A standby waits to take over from another writer, and its metrics fire no alerts. A process that cannot reach the
    // cluster could not take over, so it is not reported as a standby.
    const isStandby = waitsForOtherWriter(this.#state) && !this.#opening.isFailing;
    const conflict = conflictOf(this.#state);
    return { ...status, failingTasks, failures, conflict, verify: this.#test?.status, isStandby };
  }

  async saved(revision: number): Promise<void> {
    const { signal } = this.#stop;
    while (this.status().revision < revision && !signal.aborted)
      await once(this.#events, "change", { signal }).catch(() => {});
    if (this.status().revision >= revision) return;
    await this.done;
    if (this.status().revision < revision) throw new Error(`the backup stopped before revision ${revision}`);
  }

  describeData(): Promise<string> {
    // The requests need no login, so they share one listing.
    this.#describing ??= this.#scan()
      .then((found) =>
        formatHasData(
          found.map(({ catalog }) => catalog),
          this.#takeOver,
        ),
      )
      .finally(() => {
        this.#describing = undefined;
      });
    return this.#describing;
  }

  get #current(): HistoryBackup | undefined {
    return this.#state.kind === "saving" ? this.#state.history : undefined;
  }

  /** Changes the state. On leaving "saving", it keeps that state's failure and gap counts in `#earlier`. */
  #enter(state: BackupState<HistoryBackup>): void {
    if (this.#state.kind === "saving") this.#earlier = addCounters(this.#state.history.status(), this.#earlier);
    this.#state = state;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    const tests = this.#test?.run(signal);
    try {
      while (!signal.aborted) await this.#carryOut(await this.#decide());
    } catch (error) {
      if (!signal.aborted || error instanceof BackupError) throw error;
    } finally {
      this.#stop.abort();
      await tests;
      this.#root.close();
    }
  }

  /**
   * Decides whether to continue an existing history (series of backup files), begin a new history, or wait.
   * @throws BackupError `OtherHistory` or `BadKey`
   */
  async #decide(): Promise<Step> {
    const found = await this.#retry(() => this.#scan());
    const [newest] = found;
    if (newest === undefined) return { kind: "continue", folder: historyFolder(this.#root, 1) };
    const histories = found.map(({ catalog }) => catalog);
    const failures = this.#opening.total;
    const compared = histories.filter((one) => this.#admission.needsComparison(one));
    const cluster = await this.#retry(() => observeFor(compared, this.#options.client, this.#stop.signal), "cluster");
    // If reaching the cluster took retries, the list of backup files in `found` may be stale, so start over.
    if (this.#opening.total > failures) return this.#decide();
    if (this.#milestone === "started") this.#milestone = "reachedCluster";
    const verdict = this.#admission.judge(cluster, histories, now().wallMs);
    const named = (name: string | undefined): Found | undefined =>
      found.find(({ catalog }) => catalog.history === name);
    const begin = (next: Beginning, reason: string): Step => {
      const folder = historyFolder(this.#root, newest.number + 1);
      return { kind: "begin", folder, awaited: named(next.awaits), cluster, verdict: next, reason };
    };
    if (verdict.kind === "continue") {
      const own = named(verdict.history)!;
      const change = this.#changeOfRecipients(own.catalog);
      if (change !== undefined) return begin(beginAfter(own.catalog, now().wallMs), change);
      return { kind: "continue", folder: own, catalog: own.catalog };
    }
    const reason = this.#whyNot(cluster, newest.catalog);
    if (verdict.kind === "begin") {
      this.#changeOfRecipients(newest.catalog);
      return begin(verdict, reason);
    }
    const refusal = describeRefusal(verdict, newest.catalog);
    if (verdict.kind === "fork" || verdict.kind === "dismissed")
      return { kind: "wait", conflict: "fork", reason: refusal };
    // A warning is logged again whenever its text changes. So omit `reason`, which can contain the current revision.
    if (this.#waitsIfRefused)
      return {
        kind: "wait",
        conflict: "refused",
        reason: `nothing is saved, because ${newest.catalog.dir} belongs to another cluster. ${refusal}`,
      };
    throw new BackupError("OtherHistory", `${reason}\n${refusal}`);
  }

  /** Returns a message that says why the cluster's changes cannot be appended to the newest series of backup files. */
  #whyNot(cluster: ObservedCluster, newest: Catalog): string {
    if (this.#takeOver === newest.history) return "--take-over gives the location to this cluster";
    return describeMismatch(cluster, newest) ?? this.#ending ?? `the cluster does not continue ${newest.dir}`;
  }

  /** Lists the series of backup files. A missing folder gives an empty list; it is created later, when it is locked. */
  async #scan(): Promise<Found[]> {
    const { kind, location } = this.#root;
    if (kind === "folder" && !(existsSync(location) && statSync(location).isDirectory())) return [];
    return scanHistories({ store: this.#root });
  }

  /** Runs a step until the backup stops or a new decision is needed. */
  async #carryOut(step: Step): Promise<void> {
    const { signal } = this.#stop;
    if (step.kind === "wait") {
      this.#enter({ kind: "waiting", conflict: step.conflict });
      this.#warnOnce(step.reason);
      return sleep(CONFLICT_POLL_MS, undefined, { signal });
    }
    try {
      await this.#carryOutLocked(step);
    } catch (error) {
      // If another process has locked a folder, the backup normally exits. A "begin" step waits instead, because the
      // lock may belong to the backup of the cluster from which this cluster was restored. If that backup keeps
      // writing, a later decision finds that the original cluster is still running.
      if (!hasCode(error, "Locked") || (this.#root.kind === "folder" && step.kind !== "begin")) throw error;
      this.#enter({ kind: "deciding" });
      this.#warnOnce(error.message);
      if (this.#root.kind === "folder") await sleep(FOLDER_POLL_MS, undefined, { signal });
    }
  }

  /**
   * Takes the locks and runs the step. The backup files can change before the locks are held, so this method decides
   * again under the locks. If the decision has changed, the step is skipped.
   */
  async #carryOutLocked(step: Exclude<Step, { readonly kind: "wait" }>): Promise<void> {
    const own = this.#lockOf(step.folder, step.kind === "continue" ? step.catalog : undefined);
    this.#enter({ kind: "opening", lock: own });
    const awaited = step.kind === "begin" ? step.awaited : undefined;
    const locks = awaited === undefined ? [own] : [this.#lockOf(awaited, awaited.catalog), own];
    const isSame = ({ kind, folder }: Step): boolean => kind === step.kind && folder?.number === step.folder.number;
    const isWanted = async (): Promise<boolean> => isSame(await this.#decide());
    try {
      for (const lock of locks) if (!(await this.#retry(() => lock.acquire(this.#stop.signal, isWanted)))) return;
      const confirmed = await this.#decide();
      if (!isSame(confirmed)) return;
      this.#warning = undefined;
      const retentionMs = this.#retentionMs ?? (await this.#lastRetention(step.folder));
      const writer = await this.#openWriter(step.folder, own, retentionMs);
      if (confirmed.kind === "begin") await this.#begin(confirmed, writer);
      else await this.#saveHistory(step.folder, writer, retentionMs);
    } finally {
      for (const lock of locks.reverse())
        await lock.release().catch((error: unknown) => this.#options.report(`Warning: ${messageOf(error)}`));
    }
  }

  /**
   * Returns the lock for a series of backup files. A series without a `lineage` may be written by release 0.2.0, which
   * locks only the root of the location. Such a series therefore uses the root's lock.
   */
  #lockOf({ store }: HistoryFolder, catalog: Catalog | undefined): WriterLock {
    const isShared = catalog !== undefined && catalog.lineage === undefined;
    return writerLock(isShared ? this.#root : store, this.#options, store);
  }

  async #lastRetention({ number }: HistoryFolder): Promise<number> {
    const found = await this.#retry(() => this.#scan());
    const histories = found.map(({ catalog }) => catalog);
    return lastRetentionOf(found.find((one) => one.number === number)?.catalog, histories);
  }

  #openWriter({ store }: HistoryFolder, lock: WriterLock, retentionMs: number): Promise<FolderWriter> {
    const [tempDirs, encryption] = [[tmpdir(), "."], this.#encryption];
    const options = { ...this.#options, retentionMs, encryption, tempDirs, checkLock: () => lock.check() };
    return this.#retry(() => FolderWriter.open(store, options));
  }

  /** Begins a new series of backup files by writing its `backup.json`. The next step saves the cluster's data there. */
  async #begin({ cluster, verdict, reason }: Step & { readonly kind: "begin" }, writer: FolderWriter): Promise<void> {
    const { clusterId, historyId, peerUrls, revision } = cluster;
    this.#options.report(`Beginning a new series in ${writer.dir}, because ${reason}`);
    await this.#retry(() => writer.begin({ clusterId, historyId, peerUrls, lineage: verdict.lineage }, revision));
    await writer.close();
    const nowMs = now().monotonicMs;
    const pauseMs = nowMs - this.#begunMs < MAX_HISTORY_PAUSE_MS ? this.#beginnings.failed(reason, nowMs).retryMs : 0;
    this.#begunMs = nowMs;
    await sleep(pauseMs, undefined, { signal: this.#stop.signal });
  }

  /**
   * Saves the cluster into the writer's folder. Returns when the backup stops, when the cluster no longer matches the
   * saved files, or when a later history replaces them.
   */
  async #saveHistory({ number }: HistoryFolder, writer: FolderWriter, retentionMs: number): Promise<void> {
    const removeEarlier = number === 1 ? undefined : () => this.#removeHistoriesBefore(number);
    const options = { ...this.#options, retentionMs, removeEarlier, mayDelete: () => this.#review(writer) };
    const backup = await this.#retry(() => HistoryBackup.start(options, writer, this.#stop.signal));
    this.#enter({ kind: "saving", history: backup, isInDoubt: false });
    this.#milestone = "openedHistory";
    this.#events.emit("change");
    try {
      await backup.done;
    } catch (error) {
      const history = writer.catalog?.history ?? "";
      if (backup.hasFollowed) this.#admission.followed(history);
      if (hasCode(error, "OtherHistory")) this.#admission.diverged(history);
      else if (!hasCode(error, "Replaced")) throw error;
      this.#ending = messageOf(error);
      this.#enter({ kind: "deciding" });
    }
  }

  /**
   * Resolves to true if expired files may be deleted, because no other cluster's backup competes for the location.
   * @throws BackupError `Replaced` if a later series of backup files has replaced the writer's series.
   */
  async #review({ catalog: own, dir }: FolderWriter): Promise<boolean> {
    const found = await scanHistories({ store: this.#root }, own).catch((cause: unknown) => {
      // A BackupError would stop the backup. Damage in another series of files should only postpone the deletion of
      // expired files, so rethrow it as a plain Error.
      throw new Error(messageOf(cause), { cause });
    });
    const histories = found.map(({ catalog }) => catalog);
    const standing = standingOf(own?.history ?? "", histories);
    if (standing === "ended") throw new BackupError("Replaced", `a later series has replaced ${dir}`);
    if (standing === "contested" && conflictOf(this.#state) !== "doubt")
      this.#options.report(`Warning: ${describeContest(own?.history, histories)}`);
    if (this.#state.kind === "saving") this.#state = { ...this.#state, isInDoubt: standing === "contested" };
    return standing === "sole";
  }

  #warnOnce(message: string): void {
    if (message !== this.#warning) this.#options.report(`Warning: ${message}`);
    this.#warning = message;
    this.#events.emit("change");
  }

  /**
   * Returns a message if the saved files are not encrypted to the configured keys, so that a new series must begin.
   * @throws BackupError `BadKey` if the files are encrypted and no keys are configured.
   */
  #changeOfRecipients({ recipients: saved, dir }: Catalog): string | undefined {
    const recipients = this.#encryption?.recipients;
    if (saved?.join() === recipients?.join()) return undefined;
    if (recipients === undefined)
      throw new BackupError("BadKey", `${dir} is encrypted: give --encrypt-to, or use a new location`);
    return `${dir} is ${saved ? "encrypted to other recipients" : "not encrypted"}`;
  }

  async #removeHistoriesBefore(number: number): Promise<void> {
    for (const folder of (await historyFolders(this.#root)).filter((one) => one.number < number).reverse()) {
      const name = await removeHistory(folder, this.#stop.signal);
      if (name !== undefined) this.#options.report(`Removed the series ${name}, which is older than the retention`);
    }
  }

  /** Repeats `work` with a back-off until it succeeds, the error is fatal, or the backup stops. */
  async #retry<T>(work: () => Promise<T>, what: Dependency = this.#root.kind): Promise<T> {
    const { signal } = this.#stop;
    for (;;) {
      try {
        const result = await work();
        if (this.#opening.isFailing) this.#opening.worked();
        return result;
      } catch (error) {
        const isAtStart = exitsIfDenied(this.#milestone, what);
        const isRefusal = what === "folder" || REFUSALS.some((code) => hasCode(error, code));
        const isFatal = error instanceof BackupError || error instanceof InvariantViolation || (isAtStart && isRefusal);
        if (isFatal || signal.aborted) throw error;
        const { retryMs, shouldReport } = this.#opening.failed(error, now().monotonicMs);
        const message = `Warning: cannot use the ${what}, and will keep trying: ${messageOf(error)}`;
        if (shouldReport) this.#options.report(message);
        this.#events.emit("change");
        await sleep(retryMs, undefined, { signal });
      }
    }
  }
}
