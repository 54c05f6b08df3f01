/** Bugs that `quorate/replicate` once had. They run in its own random schedules. */
import type { Mutant } from "../mutant.ts";

export const REPLICATE_MUTANTS: readonly Mutant[] = [
  {
    name: "replicate-read-between-restores",
    bug: "Quorate 0.5.0: a read resolved after one restore, and the next began before its caller continued.",
    expects: "reads",
    arena: "replicate",
    firstSeed: 96,
    module: "replicate/dist/raft-member.js",
    find: "this.reads.holdUntil(ready.snapshot.metadata.index);",
    replace: ";",
    also: [
      {
        module: "replicate/dist/raft-member.js",
        find: "#recover(data, index) {",
        replace: "#recover(data, index) { this.reads.applied(0);",
      },
    ],
  },
  {
    name: "replicate-state-overwritten",
    bug: "Quorate 0.5.0: a transfer that raft ignored replaced the state of another snapshot with the same index.",
    expects: "states",
    arena: "replicate",
    firstSeed: 23592,
    module: "replicate/dist/open-replica.js",
    find: "claims?.extend(receiver) ?? receiver",
    replace: "{ ...receiver, createState: storage.states?.create }",
  },
  {
    name: "replicate-removal-unchecked",
    bug: "Quorate 0.5.0: only the caller's replica checked a removal, so two at once could destroy the quorum.",
    expects: "members",
    arena: "replicate",
    firstSeed: 51219,
    module: "replicate/dist/change-gate.js",
    find: "propose(change) {",
    replace: 'propose(change) { return void this.#deps.node.proposeConfChange({ kind: "v1", change });',
    also: [
      {
        module: "replicate/dist/change-gate.js",
        find: "filter(message) {",
        replace: "filter(message) { return message;",
      },
    ],
  },
  {
    name: "replicate-old-log-accepted",
    bug: "Quorate 0.5.0: the only voter started on a log that ended before its own snapshot.",
    expects: "states",
    arena: "replicate",
    firstSeed: 800,
    module: "replicate/dist/folder-losses.js",
    find: "voters.length === 1 && voters[0] === id",
    replace: "false",
  },
  {
    name: "replicate-lost-log-accepted",
    bug: "Quorate 0.5.0: a folder that had lost its log before the first snapshot counted as new.",
    expects: "states",
    arena: "replicate",
    firstSeed: 48,
    module: "replicate/dist/folder-losses.js",
    find: "^peers$|",
    replace: "",
  },
  {
    name: "replicate-restoring-leader",
    bug: "Quorate 0.5.0: a replica that was still restoring took over, and no leader task ran until it had finished.",
    expects: "progress",
    arena: "replicate",
    firstSeed: 4477,
    module: "replicate/dist/handover.js",
    find: "return this.#deps.peers.statusOf(id)?.applied ?? 0;",
    replace: "return 0;",
  },
];
