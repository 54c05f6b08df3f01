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
  withoutFiles,
} from "@quorate/backup";
import { formatBytes } from "@quorate/base";
import { Failure, usageError } from "../../ctl/failure.ts";
import type { Output } from "../../ctl/output.ts";
import type { Moment } from "./time.ts";

/** For a lease that had ended before the backup could ask for its TTL. */
export const UNKNOWN_TTL_SECONDS = 60;

/** With neither, the newest revision. */
export type Target = { readonly revision: number | undefined; readonly time: Moment | undefined };

export class Source {
  readonly plan: RestorePlan;
  readonly snapshotFile: string;
  readonly #catalog: Catalog;
  readonly #out: Output;

  private constructor(catalog: Catalog, revision: number, out: Output) {
    this.plan = planRestore(catalog, revision);
    this.snapshotFile = join(catalog.dir, this.plan.snapshot.name);
    this.#catalog = catalog;
    this.#out = out;
  }

  static async open(dir: string, { revision, time }: Target, out: Output): Promise<Source> {
    if (revision !== undefined && time !== undefined) throw usageError("give only one of --revision and --time");
    const catalog = await readCatalog(dir);
    if (revision !== undefined) return new Source(catalog, revision, out);
    if (time === undefined) {
      const source = new Source(catalog, newestRevision(catalog), out);
      out.note(`The newest revision is ${source.plan.revision}, as of ${formatTime(catalog.ranges.at(-1)!.toMs)}.`);
      return source;
    }
    const found = await revisionAt(catalog, time.ms);
    const caveat = found.isExact ? "" : "; writes were in progress, and those of the 2 s before may be missing";
    out.note(`${formatTime(time.ms)} is revision ${found.revision}${caveat}.`);
    return new Source(catalog, found.revision, out);
  }

  get changeBytes(): number {
    return this.plan.segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  async checkSnapshot(): Promise<void> {
    const { dir, snapshot } = this.plan;
    try {
      await checkSnapshot(dir, snapshot, this.#counter("checking the snapshot", snapshot.bytes));
    } catch (error) {
      if (!(error instanceof BackupError) || !this.#hasOlderSnapshot()) throw error;
      throw new Failure(`${error.message}\nMove it out of the folder to restore this revision from an older snapshot.`);
    }
  }

  /** The changes after the snapshot, in blocks. */
  changes(): AsyncIterable<readonly Change[]> {
    return readChanges(this.plan, this.#counter("reading the changes", this.changeBytes));
  }

  report(what: string, done: number, total: number): void {
    this.#out.progress(`${what}: ${formatBytes(done)} of ${formatBytes(total)}`);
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
    const { ranges } = withoutFiles(this.#catalog, [snapshot.name]);
    return ranges.some(({ first, last }) => first <= revision && revision <= last);
  }
}

/** The newest that any file has, even if it cannot be restored: an older one must not take its place unnoticed. */
function newestRevision({ snapshots, segments, gaps }: Catalog): number {
  return Math.max(snapshots.at(-1)?.revision ?? 1, segments.at(-1)?.last ?? 1, gaps.at(-1)?.last ?? 1);
}
