/** Bugs between the log and the backend: applying entries, saving the applied index, and installing snapshots. */
import type { Mutant } from "../mutant.ts";

const MANY_SNAPSHOTS = { snapshotCount: 10, catchUpEntries: 2 };

export const BACKEND_MUTANTS: readonly Mutant[] = [
  {
    name: "applied-index-before-data",
    bug: "etcd #13766: the applied index reached the disk in another transaction than the changes of its entries.",
    expects: "C6 rebuilding from the log gives the live state; equal hashes",
    module: "base/src/memory-backend.ts",
    find: "this.#sealed = { changes: this.#buffered, applied };",
    replace: "this.#sealed = { changes: this.#buffered, applied }; this.#committed = applied;",
    hint: { favour: ["crash"] },
  },
  {
    name: "applied-index-from-commit",
    bug: "etcd 3.5.0 post-mortem (#13766): a periodic commit came between moving the applied index and applying the entry.",
    expects: "C6 rebuilding from the log gives the live state; equal hashes",
    module: "member/src/member.ts",
    find: "maintenance.step(applier, confChanges.confState, nowMs, effects);",
    replace: "maintenance.step(applier, confChanges.confState, nowMs, effects, raft.commitIndex);",
    also: [
      {
        module: "member/src/upkeep/maintenance.ts",
        find: "effects: Effects<W>): number | undefined {",
        replace: "effects: Effects<W>, commitIndex: number): number | undefined {",
      },
      {
        module: "member/src/upkeep/maintenance.ts",
        find: "this.#commits.step(backend, { index, term }, nowMs);",
        replace: "this.#commits.step(backend, { index: commitIndex, term }, nowMs);",
      },
    ],
    hint: { favour: ["crash"], member: { backendBatchMs: 1 } },
  },
  {
    name: "reads-back-replaced-entries",
    bug: "An entry that a later leader had replaced was read from the WAL again, and sent to a follower.",
    expects: "log matching; C6 equal hashes",
    module: "storage/src/wal/extents.ts",
    find: "encoded.length = position;",
    replace: "if (position < encoded.length) { at = frame.end; continue; }",
    hint: {
      favour: ["partition", "crash"],
      member: { residentLogBytes: 0, snapshotCount: 1000, catchUpEntries: 1000 },
    },
    firstSeed: 27,
  },
  {
    name: "commits-while-installing",
    bug: "etcd #13933: while a snapshot was being installed, the old backend was committed with the index of the new one.",
    expects: "C6 equal hashes; C5 durability",
    module: "member/src/applier.ts",
    find: "get isInstalling(): boolean { return this.#installing !== undefined; }",
    replace: "get isInstalling() { return false; } get installing() { return this.#installing; }",
    also: [
      {
        module: "member/src/upkeep/maintenance.ts",
        find: "const { index, term, backend, machine } = applier;",
        replace: "const { backend, machine } = applier; const { index, term } = applier.installing ?? applier;",
      },
    ],
    // A slow disk makes an installation long enough for a crash to hit it.
    hint: {
      only: [],
      favour: ["isolate", "crash", "crashInDisk"],
      scenarios: ["crashLoop"],
      voters: 3,
      spares: 0,
      disk: { meanSyncMs: 60, maxSyncMs: 240 },
      member: { ...MANY_SNAPSHOTS, tickMs: 100, backendBatchMs: 1 },
      workload: { profile: "uniform", rate: 30, watchers: 0 },
    },
    firstSeed: 110,
  },
  {
    name: "received-leases-unverified",
    bug: "A snapshot's index checkpoint was used although it lacked lease attachments, so keys outlived their lease.",
    expects: "a member that stops by itself, because an accepted index equals a rebuilt one",
    module: "mvcc/src/checkpoint/checkpoint-verification.ts",
    find: "openedWith.leases.leaseOf(key) !== expectedLease",
    replace: "false",
    hint: { favour: ["isolate", "crash"], voters: 3, member: MANY_SNAPSHOTS, workload: { profile: "leaseStorm" } },
  },
  {
    name: "log-compacted-beyond-applied",
    bug: "etcd #11888: the log was compacted further than what the backend, and so a snapshot of it, holds.",
    expects: "a member that stops by itself; C6 equal hashes",
    module: "member/src/upkeep/log-retention.ts",
    find: "this.#snapshotIndex - this.#options.catchUpEntries;",
    replace: "Math.min(this.#snapshotIndex + this.#options.catchUpEntries, log.lastIndex());",
    hint: { member: { snapshotCount: 10, catchUpEntries: 20 } },
  },
  {
    name: "acknowledged-to-raft-before-applied",
    bug: "etcd-io/raft, async storage writes: entries were reported as applied while they were still queued, so membership changes overlapped.",
    expects: "C9 one configuration change at a time; raft's applied index is never beyond the machine's",
    module: "member/src/ready-loop.ts",
    find: "applier.add(update.committed);",
    replace:
      "{ const { entries, responses } = update.committed; applier.add({ entries, responses: [] }); raft.respond(responses, this.#effects); }",
    hint: {
      spares: 2,
      favour: ["addMember", "promote", "removeMember", "crash", "isolate"],
      member: { sliceUnits: 1 },
    },
  },
  {
    name: "half-an-entry-committed",
    bug: "Long entries are applied in slices: the backend committed between two, and after a crash half of the entry was applied twice.",
    expects: "C6 rebuilding from the log gives the live state; equal hashes",
    module: "member/src/upkeep/maintenance.ts",
    find: "if (applier.isMidEntry) return undefined;",
    replace: "",
    hint: { favour: ["crash"], member: { backendBatchMs: 1, sliceUnits: 1 } },
  },
  {
    name: "half-a-transaction-read",
    bug: "Long entries are applied in slices: a range between two saw half of a transaction.",
    expects: "C1 a transaction has its whole effect or none",
    module: "mvcc/src/store.ts",
    find: "return { rows, index, currentRev, compactRev };",
    replace: "return { rows, index, currentRev: this.#state.writing ? currentRev + 1 : currentRev, compactRev };",
    hint: { member: { sliceUnits: 1 } },
  },
  {
    name: "entries-applied-twice",
    bug: "etcd #11935: entries that the backend already held were applied again after a restart.",
    expects: "C6 equal hashes; C9 applied index monotone",
    module: "member/src/raft-driver.ts",
    find: "raftConfig(options, this.#log, start.machine.appliedIndex)",
    replace: "raftConfig(options, this.#log, start.snapshotIndex)",
    also: [
      { module: "machine/src/apply.ts", find: "if (index <= this.#appliedIndex) return false;", replace: "" },
      {
        module: "machine/src/apply.ts",
        find: 'assert(index === this.#appliedIndex + 1, "entries are applied without gaps");',
        replace: "",
      },
    ],
    hint: { favour: ["crash"] },
  },
  {
    name: "rows-share-memory",
    bug: "etcd #17247: rows in a cache shared the memory of a buffer that was written again.",
    expects: "C1 every response matches the model; C6 equal hashes",
    module: "base/src/memory-backend.ts",
    find: "rows.set(name, { key: slab.copy(key), value: slab.copy(value) })",
    replace: "rows.set(name, { key: slab.copy(key), value })",
  },
];
