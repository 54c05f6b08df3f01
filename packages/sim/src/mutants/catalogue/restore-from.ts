/** Bugs in the agreement of --restore-from. */
import type { Mutant } from "../mutant.ts";

const hint = {
  only: ["restoreFrom"],
  favour: ["restoreFrom"],
  voters: 3,
  durationMs: 8_000,
  workload: { rate: 1, watchers: 0 },
} as const;

export const RESTORE_FROM_MUTANTS: readonly Mutant[] = [
  {
    name: "unreachable-backup-is-none",
    bug: "A backup that could not be listed counted as no backup, and the members started empty.",
    expects: "C32 empty cluster",
    module: "control/dist/restore/worker.js",
    find: "this.#deps.findLatest((result) => {",
    replace: "this.#deps.findLatest((result) => { result = { value: result.value };",
    hint,
  },
  {
    name: "restore-with-fixed-bump",
    bug: "Revisions were raised by a constant, so a second restore of the same backup used them again.",
    expects: "C32 revision repeats",
    module: "control/dist/restore/plan.js",
    find: "byClock > highestRevision &&",
    replace: "false &&",
    hint,
  },
  {
    name: "restores-beside-silent-peers",
    bug: "The coordinator went ahead with the members that responded, and started without a possible quorum.",
    expects: "C32 restore stalls",
    module: "control/dist/restore/agreement.js",
    find: "if (empty.length < views.length)",
    replace: 'if (views.some(({ kind }) => kind === "running"))',
    hint,
    firstSeed: 39,
  },
  {
    name: "restore-plan-outlives-its-files",
    bug: "The coordinator kept a plan whose snapshot the retention had removed.",
    expects: "C32 restore stalls",
    module: "control/dist/restore/agreement.js",
    find: "problems.some((one) => one?.attempt === this.#attempt)",
    replace: "false",
    hint,
    firstSeed: 25,
  },
  {
    name: "restore-ignores-other-listings",
    bug: "A coordinator with a wrong --restore-from found no backup and started empty, although the others had found one.",
    expects: "C32 empty cluster",
    module: "control/dist/restore/plan.js",
    find: "return earlier === later;",
    replace: "return true;",
    hint,
  },
  {
    name: "join-outlives-its-cluster",
    bug: "The first member to lose its volume kept waiting to join, and never showed the others that it was empty.",
    expects: "C32 restore stalls",
    module: "control/dist/restore/join-guard.js",
    find: "ids === undefined ? onGone() : done(result)",
    replace: "done(result)",
    hint,
  },
];
