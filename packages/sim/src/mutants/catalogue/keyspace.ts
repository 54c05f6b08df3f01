/** Bugs of the keyspace: revisions, compaction, transactions, ranges. */
import type { Mutant } from "../mutant.ts";

const SLOW_COMPACTION = { compactionBatchRows: 1 };

/** Half of all revisions are deletions, and watchers often start again at the compacted one. */
const COMPACTED_DELETIONS = {
  voters: 1,
  spares: 0,
  member: { autoCompactionMs: 500, compactionBatchRows: 1_000 },
  workload: { profile: "lock", rate: 60, keys: 12, watchers: 12 },
} as const;

export const KEYSPACE_MUTANTS: readonly Mutant[] = [
  {
    name: "revision-lost-by-compaction",
    bug: "etcd #17780: after a crash in a compaction the revision was taken from the rows that were left, and went back.",
    expects: "C1 revisions never decrease; C6 equal hashes",
    module: "mvcc/src/indexes/key-index.ts",
    find: "if (this.tombstoneAt(newest) && this.mainAt(newest) < rev) return newest + 1;",
    replace: "if (this.tombstoneAt(newest)) return newest + 1;",
    also: [
      {
        module: "mvcc/src/restore.ts",
        find: "currentRev: Math.max(FIRST_REVISION, this.#lastMain, compactRev),",
        replace: "currentRev: Math.max(FIRST_REVISION, this.#lastMain),",
      },
      {
        module: "mvcc/src/restore.ts",
        find: "compactRev, writing: false,",
        replace: "compactRev: Math.min(compactRev, Math.max(FIRST_REVISION, this.#lastMain)), writing: false,",
      },
    ],
    hint: { ...COMPACTED_DELETIONS, favour: ["crash"] },
  },
  {
    name: "checkpoint-replay-skips-a-revision",
    bug: "A start from an index checkpoint replays the rows from one revision too late.",
    expects: "C6 equal hashes; C3 reads equal the state at their revision",
    module: "mvcc/src/restore.ts",
    find: "indexes.revision + 1",
    replace: "indexes.revision + 2",
    hint: { favour: ["crash"], workload: { profile: "kubernetes" } },
  },
  {
    name: "scheduled-compaction-forgotten",
    bug: "etcd #17780: a compaction that a crash had interrupted was not resumed, so a member had an older compacted revision than the others.",
    expects: "C6 equal compacted revisions; C1 reads below the compacted revision are refused",
    module: "mvcc/src/restore.ts",
    find: "const compactRev = Math.max(finished, readCompaction(this.#backend, META_SCHEDULED_COMPACT));",
    replace: "const compactRev = finished;",
    hint: { favour: ["crash"], member: { ...SLOW_COMPACTION, backendBatchMs: 1 }, workload: { profile: "kubernetes" } },
  },
  {
    name: "tombstone-dropped-by-compaction",
    bug: "etcd #18089, #19179: compacting at the revision of a deletion removed it, and watches from that revision missed it.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/indexes/key-index.ts",
    find: "if (this.tombstoneAt(newest) && this.mainAt(newest) < rev)",
    replace: "if (this.tombstoneAt(newest) && this.mainAt(newest) <= rev)",
    hint: COMPACTED_DELETIONS,
  },
  {
    name: "compaction-removes-visible-version",
    bug: "A relative of etcd #19179: a compaction removed the version that a reader at the compacted revision sees, if a newer one was there.",
    expects: "C3 historic reads equal the state at their revision",
    module: "mvcc/src/indexes/key-index.ts",
    find: "first--; return first;",
    replace: "first--; return newest < this.length - 1 ? newest + 1 : first;",
    hint: { workload: { profile: "hotKey" } },
  },
  {
    name: "compaction-judged-locally",
    bug: "etcd PR 21432: whether a revision counted as compacted depended on each member's progress in removing rows.",
    expects: "C1 reads below the compacted revision are refused; C6 equal hashes",
    module: "mvcc/src/range/range-run.ts",
    find: "if (rev < view.compactRev)",
    replace: "if (rev < (view.finishedCompactRev ?? 0))",
    also: [
      {
        module: "machine/src/kv/txn.ts",
        find: "checkRevision( { currentRev, compactRev }:",
        replace: "checkRevision({ currentRev, finishedCompactRev: compactRev }:",
      },
      {
        module: "mvcc/src/store.ts",
        find: "return { rows, index, currentRev, compactRev };",
        replace: "return { rows, index, currentRev, compactRev, finishedCompactRev: this.finishedCompactRev };",
      },
    ],
    hint: { member: SLOW_COMPACTION },
  },
  {
    name: "txn-range-checked-late",
    bug: "etcd #18667: a range at a compacted revision failed in the middle of a transaction, only on the member that had the caller, and left half of it applied.",
    expects: "C1 a transaction has its whole effect or none; C6 equal hashes",
    module: "machine/src/kv/txn.ts",
    find: "checkRanges(store, path); const txn = store.write(); const outcome = yield* executing(txn, path, context);",
    replace: `const txn = store.write();
    let outcome;
    try {
        outcome = yield* executing(txn, path, context);
    } catch (error) {
        txn.end();
        throw error;
    }`,
    also: [
      // As in etcd, the API layer checks ranges first on the member that gets the request, which would hide the bug.
      {
        module: "api/src/kv/kv-service.ts",
        find: "if (!isReadOnly && !readsRevisions(request) &&",
        replace: "if (!isReadOnly &&",
      },
    ],
  },
  {
    name: "compare-greater-or-equal",
    bug: "A GREATER comparison also held for equal values; etcd's own model does not cover GREATER.",
    expects: "C1 every response matches the model",
    module: "machine/src/kv/compare.ts",
    find: "case CompareResult.GREATER: return order > 0;",
    replace: "case CompareResult.GREATER: return order >= 0;",
  },
  {
    name: "keys-only-ignores-revision",
    bug: "A keys-only range at an older revision took each key's newest version and lease from the index.",
    expects: "C3 historic reads equal the state at their revision",
    module: "mvcc/src/range/valueless-rows.ts",
    find: " || at !== key.length - 1",
    replace: "",
  },
  {
    name: "range-more-at-limit",
    bug: "A range that ended exactly at its limit set `more`; etcd's own model does not cover limits.",
    expects: "C1 every response matches the model",
    module: "mvcc/src/range/range-run.ts",
    find: "return this.#passed > this.#limit;",
    replace: "return this.#passed >= this.#limit;",
  },
];
