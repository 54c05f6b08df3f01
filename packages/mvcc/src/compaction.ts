/**
 * Removes what a compaction has made unreadable, in slices. Rows are hashed and deleted in one pass in revision order,
 * which is their order in the backend: a commit then rewrites a few adjacent pages, not pages all over the file.
 * Readers cannot see its progress, because they may not ask for what it removes. After a restart it starts again.
 *
 *     schedule(R) --> index: mark --> rows up to R: hash, delete --> index: drop revisions
 *                 --> finishedCompactRev = R --> next R, if one is scheduled
 */
import { assert } from "@quorate/base";
import { CompactionHashes, RowHasher } from "./hash.ts";
import { ObsoleteRows } from "./obsolete-rows.ts";
import { encodeRevision } from "./revision.ts";
import { RowWalk } from "./row-walk.ts";
import { META_FINISHED_COMPACT } from "./schema.ts";
import type { StoreState } from "./store-state.ts";

type Job = {
  readonly rev: number;
  /** The compaction that was asked for before this one, -1 for none. */
  readonly before: number;
  /** False if this member has removed other rows than its peers: its hash would wrongly indicate corruption. */
  readonly isHashed: boolean;
};

type Phase =
  | {
      readonly kind: "rows";
      readonly rev: number;
      readonly rows: RowWalk;
      readonly obsolete: ObsoleteRows;
      readonly hasher: RowHasher | undefined;
    }
  | { readonly kind: "index"; readonly rev: number; readonly from: string };

export class Compaction {
  readonly hashes: CompactionHashes = new CompactionHashes();
  /** Rows and keys visited so far. */
  visits = 0;
  readonly #state: StoreState;
  #running: Phase | undefined = undefined;
  #next: Job | undefined = undefined;
  #finished: number;

  constructor(state: StoreState, finished: number) {
    this.#state = state;
    this.#finished = finished;
  }

  get pending(): boolean {
    return this.#running !== undefined;
  }

  get finishedRev(): number {
    return this.#finished;
  }

  /** Compacts to `rev` after the current walk; of several waiting requests only the last counts. */
  schedule(rev: number, before: number): void {
    if (this.#running === undefined) this.#begin({ rev, before, isHashed: true });
    else this.#next = { rev, before, isHashed: this.#next === undefined };
  }

  /** Resumes a compaction that a restart interrupted. */
  resume(rev: number): void {
    this.#begin({ rev, before: this.#finished, isHashed: false });
  }

  /** Visits up to `budget` rows or keys. Returns true when nothing is left to do. */
  step(budget: number): boolean {
    assert(budget > 0, "a slice does something");
    const phase = this.#running;
    if (phase === undefined) return true;
    const { holds, reads, counts } = this.#state;
    // A hash or a read in progress needs what this would remove.
    if (holds > 0 || reads.isAnyBefore(phase.rev)) return false;
    const slice = (): boolean => this.#slice(phase, budget);
    return counts.timeCompaction === undefined ? slice() : counts.timeCompaction(phase.kind, slice);
  }

  #slice(phase: Phase, budget: number): boolean {
    const { rev } = phase;
    if (phase.kind === "rows") {
      if (this.#deleteRows(phase, budget)) this.#running = { kind: "index", rev, from: "" };
      return false;
    }
    this.visits += budget;
    const from = this.#state.index.compact(rev, phase.from, budget);
    if (from === undefined) return this.#finish(rev);
    this.#running = { kind: "index", rev, from };
    return false;
  }

  /** Returns true after the last row. */
  #deleteRows({ rows, obsolete, hasher }: Extract<Phase, { kind: "rows" }>, budget: number): boolean {
    if (hasher?.prepare(budget) === false || !obsolete.prepare(budget)) {
      this.visits += budget;
      return false;
    }
    const { backend, counts } = this.#state;
    const deleted: Uint8Array[] = [];
    const isDone = rows.step(budget, (key, row) => {
      this.visits++;
      const isObsolete = obsolete.has(key, row);
      hasher?.add(key, row, !isObsolete);
      if (isObsolete) deleted.push(key);
    });
    for (const key of deleted) backend.delete("key", key);
    counts.compactedKeysTotal += deleted.length;
    if (isDone && hasher !== undefined) this.hashes.add(hasher.result());
    return isDone;
  }

  #begin({ rev, before, isHashed }: Job): void {
    const { backend, index } = this.#state;
    const hasher = isHashed ? new RowHasher(index, { rev, compactRev: before, forCompaction: true }) : undefined;
    this.#running = {
      kind: "rows",
      rev,
      rows: new RowWalk(backend, rev),
      obsolete: new ObsoleteRows(index, rev),
      hasher,
    };
  }

  #finish(rev: number): boolean {
    this.#state.backend.put("meta", META_FINISHED_COMPACT, encodeRevision({ main: rev, sub: 0 }));
    this.#finished = rev;
    this.#running = undefined;
    const next = this.#next;
    this.#next = undefined;
    if (next === undefined) return true;
    this.#begin(next);
    return false;
  }
}
