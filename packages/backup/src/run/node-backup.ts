/**
 * Runs a backup. It first asks `WriterAdmission` whether the cluster may be saved at the location, and then takes a
 * lock. It continues the cluster's history, or begins a new history after a restore or a change of recipients. It does
 * not save a fork, which is a copy of a cluster whose original kept running.
 */
import { EventEmitter, once } from "node:events";
import { existsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, InvariantViolation, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { beginAfter, type ObservedCluster, standingOf, WriterAdmission, type WriterVerdict } from "@quorate/control";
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

export type BackupOptions = {
  /** The client needs the root role if auth is enabled. The caller closes it. */
  readonly client: Client;
  /** A folder, or s3://bucket/prefix. */
  readonly dir: string;
  /** The age recipients to encrypt to. Without any, the backup is not encrypted. */
  readonly recipients?: readonly string[] | undefined;
  /** If this names the newest history, the cluster takes over the location, and all existing histories end. */
  readonly takeOver?: string | undefined;
  /** If the cluster has lost its data or is unrelated to the backup, wait for the right cluster instead of failing. */
  readonly waitsIfRefused?: boolean | undefined;
  readonly snapshotIntervalMs?: number | undefined;
  /** A segment with changes is finished after this long. */
  readonly segmentIntervalMs?: number | undefined;
  /** How long changes are gathered for one write. */
  readonly flushIntervalMs?: number | undefined;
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
  /** Resolves after `stop`, and rejects if the backup cannot continue. The location is released then. */
  readonly done: Promise<void>;
  /** Saves what has been received, and returns `done`. */
  stop(): Promise<void>;
  status(): BackupStatus;
  /** Resolves when this revision or a later one can be restored from the cluster's history. */
  saved(revision: number): Promise<void>;
};

const MINUTE_MS = 60_000;
const DEFAULTS = {
  snapshotIntervalMs: 6 * 60 * MINUTE_MS,
  segmentIntervalMs: 5 * MINUTE_MS,
  retentionMs: 7 * 24 * 60 * MINUTE_MS,
  stallTimeoutMs: 30_000,
};
/**
 * The default intervals between blocks. They are longer where blocks cost more: a restore needs a key exchange for each
 * encrypted block, and each block in a bucket is a billed request.
 */
const FLUSH_INTERVAL_MS = { clear: 200, encrypted: 1_000, bucket: 4_000 };
/** How long `stop` allows for uploading the last changes to a bucket. */
const STOP_MS = 10_000;
const MAX_RETRY_MS = 5_000;
/**
 * The longest back-off between new histories. Without a back-off, endpoints that alternate between two clusters would
 * cause a snapshot every second.
 */
const MAX_HISTORY_PAUSE_MS = 5 * MINUTE_MS;
/** How often a refused cluster is checked again, since the right cluster may appear at the same endpoints. */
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
 * Starts a backup. For a bucket, it resolves at once. For a folder, it resolves once the folder is locked, or the
 * backup has to wait.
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
  /** Resolves when a history has been read, or the backup has to wait. */
  readonly opened: Promise<unknown>;
  readonly #options: Omit<HistoryOptions, "mayDelete"> & { readonly segmentIntervalMs: number };
  readonly #root: OpenStore;
  readonly #encryption: Encryption | undefined;
  readonly #admission: WriterAdmission;
  readonly #takeOver: string | undefined;
  readonly #waitsIfRefused: boolean;
  readonly #test: RestoreTest | undefined;
  readonly #stop = new AbortController();
  /** Emits "change" when the status may have changed. */
  readonly #events = new EventEmitter().setMaxListeners(0);
  /** Tracks failures while choosing and opening a history. An open history tracks its own failures. */
  readonly #opening = new TaskFailures(MAX_RETRY_MS);
  #state: BackupState<HistoryBackup> = { kind: "deciding" };
  #milestone: Milestone = "started";
  /** Has the counters of the histories before `#current`. */
  #earlier = NOT_STARTED;
  readonly #beginnings = new TaskFailures(MAX_HISTORY_PAUSE_MS);
  #begunMs = NEVER;
  /** Says why the last history could not continue. */
  #ending: string | undefined;
  /** The last warning about a lasting condition, so that it is not logged repeatedly. */
  #warning: string | undefined;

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
    this.#takeOver = options.takeOver;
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
    // A standby suppresses the alerts. A process that cannot reach the cluster could not take over, so it is no
    // standby.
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

  get #current(): HistoryBackup | undefined {
    return this.#state.kind === "saving" ? this.#state.history : undefined;
  }

  /** Changes the state. When the backup leaves a history, that history's counters are added to `#earlier`. */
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
   * Decides whether to continue a history, begin a new history, or wait.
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
    // If reaching the cluster took retries, the listing may be stale, so start over.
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
    // This message omits `reason`, which can contain the revision and would then be logged again after each write.
    if (this.#waitsIfRefused)
      return {
        kind: "wait",
        conflict: "refused",
        reason: `nothing is saved, because ${newest.catalog.dir} belongs to another cluster. ${refusal}`,
      };
    throw new BackupError("OtherHistory", `${reason}\n${refusal}`);
  }

  /** Returns why the cluster does not continue the newest history. */
  #whyNot(cluster: ObservedCluster, newest: Catalog): string {
    if (this.#takeOver === newest.history) return "--take-over gives the location to this cluster";
    return describeMismatch(cluster, newest) ?? this.#ending ?? `the cluster does not continue ${newest.dir}`;
  }

  /** Lists the histories. A missing folder has none; taking its lock later creates it or reports the error. */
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
      // A locked folder is normally fatal. But before it begins a history, the backup of a copied cluster waits for the
      // original's writer, whose progress shows whether the copy is a fork.
      if (!hasCode(error, "Locked") || (this.#root.kind === "folder" && step.kind !== "begin")) throw error;
      this.#enter({ kind: "deciding" });
      this.#warnOnce(error.message);
      if (this.#root.kind === "folder") await sleep(FOLDER_POLL_MS, undefined, { signal });
    }
  }

  /**
   * Takes the locks and runs the step. It repeats the decision first, because the location may have changed meanwhile.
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
      const writer = await this.#openWriter(step.folder, own);
      await (confirmed.kind === "begin" ? this.#begin(confirmed, writer) : this.#saveHistory(step.folder, writer));
    } finally {
      for (const lock of locks.reverse())
        await lock.release().catch((error: unknown) => this.#options.report(`Warning: ${messageOf(error)}`));
    }
  }

  /**
   * Returns a history's lock. A history without a lineage may be from release 0.2.0, which locks only the whole
   * location, so it uses that lock.
   */
  #lockOf({ store }: HistoryFolder, catalog: Catalog | undefined): WriterLock {
    const isShared = catalog !== undefined && catalog.lineage === undefined;
    return writerLock(isShared ? this.#root : store, this.#options, store);
  }

  #openWriter({ store }: HistoryFolder, lock: WriterLock): Promise<FolderWriter> {
    const tempDirs = [tmpdir(), "."];
    const options = { ...this.#options, encryption: this.#encryption, tempDirs, checkLock: () => lock.check() };
    return this.#retry(() => FolderWriter.open(store, options));
  }

  /** Begins a history by writing its `backup.json`. The next step then saves the cluster to it. */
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

  /** Resolves after a stop, or when the history cannot continue. */
  async #saveHistory({ number }: HistoryFolder, writer: FolderWriter): Promise<void> {
    const removeEarlier = number === 1 ? undefined : () => this.#removeHistoriesBefore(number);
    const options = { ...this.#options, removeEarlier, mayDelete: () => this.#review(writer) };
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
   * Resolves to whether the writer's history is the only current one.
   * @throws BackupError `Replaced`
   */
  async #review({ catalog: own, dir }: FolderWriter): Promise<boolean> {
    const found = await scanHistories({ store: this.#root }, own).catch((cause: unknown) => {
      // Rethrow as a plain Error, so that damage in another history fails only the retention and not the backup.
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
   * Returns why the history's recipients require a new history, or undefined if they equal the configured ones.
   * @throws BackupError `BadKey` if the history is encrypted and no recipients are configured.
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
