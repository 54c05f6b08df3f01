/** Chooses the revision to restore, reads the backup files that it needs, and reports progress. */

import {
  type Catalog,
  type Change,
  chooseHistory,
  fetchSnapshot,
  formatTime,
  type LocalFile,
  needsIdentity,
  openBackups,
  planRestore,
  type RestorePlan,
  readChanges,
  revisionAt,
  type Snapshot,
  withoutFiles,
} from "@quorate/backup";
import { assert, formatBytes, hasCode } from "@quorate/base";
import type { Identity } from "@quorate/client";
import { type LogObservation, sourceOf } from "@quorate/control";
import { Failure, usageError } from "../../ctl/failure.ts";
import type { Output } from "../../ctl/output.ts";
import { identityFileOf, type ReadFlags } from "../flags.ts";
import { defaultHistory, describeChoice } from "./choose-history.ts";
import type { Moment } from "./time.ts";

export type Notes = Pick<Output, "note" | "progress">;

/** The point to restore. If both fields are undefined, the newest revision is restored. */
export type Target = { readonly revision: number | undefined; readonly time: Moment | undefined };

export type FetchOptions = { readonly tempDirs: readonly string[]; readonly skipHashCheck?: boolean };

type Details = {
  readonly observation: LogObservation | undefined;
  readonly timeMs?: number;
  readonly seriesFlag?: string;
  readonly endsAtRevision?: boolean;
};

type Pin = { readonly revision: number; readonly observation: LogObservation | undefined };

export class Source {
  readonly plan: RestorePlan;
  /** The value of --time. */
  readonly timeMs: number | undefined;
  /**
   * Says when the backup last saw the original cluster running. The restored cluster stores this record, so that a
   * later `backup run` can tell whether the original kept running after the restore.
   */
  readonly observation: LogObservation | undefined;
  /**
   * The --history flag that messages append when they suggest `--revision N`, or "" if it is not needed. A backup has a
   * separate series of files after each restore, and the same revision may occur in several series.
   */
  readonly seriesFlag: string;
  readonly #catalog: Catalog;
  readonly #out: Notes;
  readonly #endsAtRevision: boolean;
  #fetched: (FetchOptions & { readonly file: LocalFile }) | undefined;

  private constructor(
    catalog: Catalog,
    plan: RestorePlan,
    out: Notes,
    { observation, timeMs, seriesFlag = "", endsAtRevision = false }: Details,
  ) {
    this.#endsAtRevision = endsAtRevision;
    this.plan = plan;
    this.observation = observation;
    this.timeMs = timeMs;
    this.seriesFlag = seriesFlag;
    this.#catalog = catalog;
    this.#out = out;
  }

  /** Opens a backup. `use` says whether the restore needs only the keys, or also users, leases and alarms. */
  static async open(location: string, flags: Target & ReadFlags, use: "keys" | "all", out: Notes): Promise<Source> {
    const { revision, time } = flags;
    if (revision !== undefined && time !== undefined) throw usageError("give only one of --revision and --time");
    const histories = await openBackups(location, { identityFile: identityFileOf(flags) });
    const catalog = chooseHistory(location, histories, flags.history ?? defaultHistory(histories, time?.ms));
    if (histories.length > 1) out.note(describeChoice(catalog, histories));
    const observation = sourceOf(catalog.history, histories, Date.now());
    const isDefault = flags.history === undefined && catalog.history === defaultHistory(histories, undefined);
    const seriesFlag = isDefault || histories.length === 1 ? "" : ` --history ${catalog.history}`;
    if (time === undefined) {
      const plan = planRestore(catalog, revision ?? newestRevision(catalog));
      if (revision === undefined)
        out.note(`The newest revision is ${plan.revision}, as of ${formatTime(catalog.ranges.at(-1)!.toMs)}.`);
      return new Source(catalog, plan, out, { observation, seriesFlag });
    }
    const found = await revisionAt(catalog, time.ms);
    const caveat = found.isExact ? "" : "; writes were in progress, and those of the 2 s before may be missing";
    out.note(`${formatTime(time.ms)} is revision ${found.revision}${caveat}.`);
    if (seriesFlag !== "")
      out.note(`To choose that revision by its number, give --revision ${found.revision}${seriesFlag}.`);
    const plan =
      use === "keys" ? planRestore(catalog, found.revision) : planAsOf(catalog, found.revision, time.ms, seriesFlag);
    return new Source(catalog, plan, out, { observation, timeMs: time.ms, seriesFlag });
  }

  /** Creates a source that ignores later snapshots and revisions. Files added to the backup cannot change its data. */
  static pinned(catalog: Catalog, snapshot: Snapshot, { revision, observation }: Pin, out: Notes): Source {
    const earlier = withoutSnapshots(catalog, catalog.snapshots.slice(catalog.snapshots.indexOf(snapshot) + 1));
    return new Source(earlier, planRestore(earlier, revision), out, { observation, endsAtRevision: true });
  }

  /** The cluster ID and history ID of the saved keys. The history ID is 0n if the backup does not have it. */
  get history(): Identity {
    return { clusterId: this.#catalog.clusterId, historyId: this.#catalog.historyId ?? 0n };
  }

  canRestore(revision: number): boolean {
    return canRestore(this.#catalog, revision);
  }

  /**
   * The snapshots with the same revision as `plan.snapshot`, oldest first. There can be several, because changes of
   * users, roles and leases do not create a revision.
   */
  get peers(): Snapshot[] {
    return this.#catalog.snapshots.filter(({ revision }) => revision === this.plan.snapshot.revision);
  }

  get nextSnapshot(): Snapshot | undefined {
    return this.#laterSnapshots[0];
  }

  /** False if the backup is encrypted and no age identity was given. */
  get isReadable(): boolean {
    return this.#catalog.recipients === undefined || this.plan.access.decrypt !== undefined;
  }

  /**
   * The backup's folder, as a last resort for temporary files. The list is empty if the backup is in a bucket. It is
   * also empty if the backup is encrypted, because decrypted data must not be written to the backup's folder.
   */
  get localDirs(): string[] {
    return this.plan.access.store.kind === "folder" && this.#catalog.recipients === undefined ? [this.plan.dir] : [];
  }

  /** The plan's snapshot as a local file, between `fetch` and `close`. */
  get snapshotFile(): string {
    assert(this.#fetched !== undefined, "the snapshot has been fetched");
    return this.#fetched.file.path;
  }

  /** Makes the plan's snapshot available as a local file, downloading, decrypting and verifying it as needed. */
  async fetch(options: FetchOptions): Promise<void> {
    if (!this.isReadable) throw needsIdentity(this.plan.dir);
    try {
      this.#fetched = { ...options, file: await this.#fetch(this.plan.snapshot, options) };
    } catch (error) {
      if (!(hasCode(error, "Damaged") || hasCode(error, "Missing")) || !this.#hasOlderSnapshot()) throw error;
      throw new Failure(`${error.message}\nMove it out of the folder to restore this revision from an older snapshot.`);
    }
  }

  /**
   * Fetches and verifies another snapshot of the backup. The caller must close the file.
   * @throws BackupError
   */
  fetchOther(snapshot: Snapshot): Promise<LocalFile> {
    return this.#fetch(snapshot, { tempDirs: this.#fetched?.tempDirs ?? [] });
  }

  close(): void {
    this.#fetched?.file.close();
    this.#fetched = undefined;
  }

  /** The changes after the snapshot, in blocks. */
  changes(): AsyncIterable<readonly Change[]> {
    return this.#read(this.plan);
  }

  /** Like `changes`, but continues past the restored revision, up to the next snapshot or the last saved change. */
  changesToNextSnapshot(): AsyncIterable<readonly Change[]> {
    if (this.#endsAtRevision) return this.changes();
    const { revision } = this.plan;
    const catalog = withoutSnapshots(this.#catalog, this.#laterSnapshots);
    const end = catalog.ranges.at(-1)?.last ?? revision;
    return this.#read(planRestore(catalog, Math.max(revision, Math.min(end, this.nextSnapshot?.revision ?? end))));
  }

  report(what: string, done: number, total: number): void {
    this.#out.progress(`${what}: ${formatBytes(done)} of ${formatBytes(total)}`);
  }

  get #laterSnapshots(): Snapshot[] {
    const { snapshots } = this.#catalog;
    return snapshots.slice(snapshots.findIndex(({ name }) => name === this.plan.snapshot.name) + 1);
  }

  #fetch(snapshot: Snapshot, options: FetchOptions): Promise<LocalFile> {
    const onProgress = this.#counter("checking the snapshot", snapshot.bytes);
    return fetchSnapshot(this.plan.access, snapshot, { ...options, onProgress });
  }

  #read(plan: RestorePlan): AsyncIterable<readonly Change[]> {
    const total = plan.segments.reduce((sum, { bytes }) => sum + bytes, 0);
    return readChanges(plan, this.#counter("reading the changes", total));
  }

  #counter(what: string, total: number): (bytes: number) => void {
    let done = 0;
    return (bytes) => {
      done += bytes;
      this.report(what, done, total);
    };
  }

  #hasOlderSnapshot(): boolean {
    const { snapshot, revision } = this.plan;
    return canRestore(withoutSnapshots(this.#catalog, [snapshot, ...this.#laterSnapshots]), revision);
  }
}

/**
 * Plans a restore from a snapshot taken no later than `timeMs`. A later snapshot may have the same revision, but newer
 * users, leases and alarms.
 */
function planAsOf(catalog: Catalog, revision: number, timeMs: number, seriesFlag: string): RestorePlan {
  const { snapshot } = planRestore(catalog, revision);
  const earlier = withoutSnapshots(
    catalog,
    catalog.snapshots.filter((one) => one.timeMs > timeMs),
  );
  if (canRestore(earlier, revision)) return planRestore(earlier, revision);
  throw new Failure(
    `no snapshot from before ${formatTime(timeMs)} leads to revision ${revision}, so the users of that time are not known\n` +
      `--revision ${revision}${seriesFlag} restores the same keys with the users of ${formatTime(snapshot.timeMs)}.`,
  );
}

function withoutSnapshots(catalog: Catalog, snapshots: readonly Snapshot[]): Catalog {
  return withoutFiles(
    catalog,
    snapshots.map(({ name }) => name),
  );
}

function canRestore({ ranges }: Catalog, revision: number): boolean {
  return ranges.some(({ first, last }) => first <= revision && revision <= last);
}

/**
 * Returns the newest revision in any file, even if that revision cannot be restored. In that case the restore should
 * fail, and not silently fall back to an older revision.
 */
function newestRevision({ lastRevision }: Catalog): number {
  return Math.max(lastRevision, 1);
}
