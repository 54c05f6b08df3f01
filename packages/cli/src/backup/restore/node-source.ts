/** Chooses the revision to restore, and reads the files that lead to it with progress. */

import { join } from "node:path";
import {
  BackupError,
  type Catalog,
  type Change,
  checkSnapshot,
  formatTime,
  planRestore,
  type RestorePlan,
  readCatalog,
  readChanges,
  revisionAt,
  type Snapshot,
  withoutFiles,
} from "@quorate/backup";
import { formatBytes } from "@quorate/base";
import { Failure, usageError } from "../../ctl/failure.ts";
import type { Output } from "../../ctl/output.ts";
import type { Moment } from "./time.ts";

/** With neither, the newest revision. */
export type Target = { readonly revision: number | undefined; readonly time: Moment | undefined };

export class Source {
  readonly plan: RestorePlan;
  readonly snapshotFile: string;
  /** The value of --time. */
  readonly timeMs: number | undefined;
  readonly #catalog: Catalog;
  readonly #out: Output;

  private constructor(catalog: Catalog, plan: RestorePlan, out: Output, timeMs?: number) {
    this.plan = plan;
    this.snapshotFile = join(catalog.dir, plan.snapshot.name);
    this.timeMs = timeMs;
    this.#catalog = catalog;
    this.#out = out;
  }

  /** `use` is what the restore takes from the snapshot. */
  static async open(dir: string, { revision, time }: Target, use: "keys" | "all", out: Output): Promise<Source> {
    if (revision !== undefined && time !== undefined) throw usageError("give only one of --revision and --time");
    const catalog = await readCatalog(dir);
    if (time === undefined) {
      const plan = planRestore(catalog, revision ?? newestRevision(catalog));
      if (revision === undefined)
        out.note(`The newest revision is ${plan.revision}, as of ${formatTime(catalog.ranges.at(-1)!.toMs)}.`);
      return new Source(catalog, plan, out);
    }
    const found = await revisionAt(catalog, time.ms);
    const caveat = found.isExact ? "" : "; writes were in progress, and those of the 2 s before may be missing";
    out.note(`${formatTime(time.ms)} is revision ${found.revision}${caveat}.`);
    const plan = use === "keys" ? planRestore(catalog, found.revision) : planAsOf(catalog, found.revision, time.ms);
    return new Source(catalog, plan, out, time.ms);
  }

  /** The snapshots with the revision of the plan's, oldest first. Users, roles and leases change without a revision. */
  get peers(): Snapshot[] {
    return this.#catalog.snapshots.filter(({ revision }) => revision === this.plan.snapshot.revision);
  }

  get nextSnapshot(): Snapshot | undefined {
    return this.#laterSnapshots[0];
  }

  async checkSnapshot(): Promise<void> {
    try {
      await this.checkFile(this.plan.snapshot);
    } catch (error) {
      if (!(error instanceof BackupError) || !this.#hasOlderSnapshot()) throw error;
      throw new Failure(`${error.message}\nMove it out of the folder to restore this revision from an older snapshot.`);
    }
  }

  /** @throws BackupError */
  checkFile(snapshot: Snapshot): Promise<void> {
    return checkSnapshot(this.plan.dir, snapshot, this.#counter("checking the snapshot", snapshot.bytes));
  }

  /** The changes after the snapshot, in blocks. */
  changes(): AsyncIterable<readonly Change[]> {
    return this.#read(this.plan);
  }

  /** Like `changes`, but continues past the revision, up to the next snapshot or as far as the log goes. */
  changesToNextSnapshot(): AsyncIterable<readonly Change[]> {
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

/** A later snapshot may have the same revision, but later users, leases and alarms. */
function planAsOf(catalog: Catalog, revision: number, timeMs: number): RestorePlan {
  const { snapshot } = planRestore(catalog, revision);
  const earlier = withoutSnapshots(
    catalog,
    catalog.snapshots.filter((one) => one.timeMs > timeMs),
  );
  if (canRestore(earlier, revision)) return planRestore(earlier, revision);
  throw new Failure(
    `no snapshot from before ${formatTime(timeMs)} leads to revision ${revision}, so the users of that time are not known\n` +
      `--revision ${revision} restores the same keys with the users of ${formatTime(snapshot.timeMs)}.`,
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

/** The newest that any file has, even if it cannot be restored: an older one must not take its place unnoticed. */
function newestRevision({ snapshots, segments, gaps }: Catalog): number {
  return Math.max(snapshots.at(-1)?.revision ?? 1, segments.at(-1)?.last ?? 1, gaps.at(-1)?.last ?? 1);
}
