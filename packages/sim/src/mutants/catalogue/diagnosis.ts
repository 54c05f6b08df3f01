/** Bugs in what `status` and the dashboard say of a cluster. */
import type { Mutant } from "../mutant.ts";

export const DIAGNOSIS_MUTANTS: readonly Mutant[] = [
  {
    name: "diagnosis-ignores-commits",
    bug: "`status` found no problem while the leader could not commit.",
    expects: "C38 diagnosis: missed",
    module: "diagnosis/src/diagnose.ts",
    find: "...checkCommits(cluster),",
    replace: "",
    hint: { only: [], favour: ["dropLarge"], voters: 2, diagnosis: true, workload: { rate: 4 } },
    firstSeed: 6,
  },
  {
    name: "diagnosis-trusts-followers",
    bug: "`status` called a follower healthy because it knew a leader.",
    expects: "C38 diagnosis: missed",
    module: "diagnosis/src/progress.ts",
    find: "if (stall !== undefined)",
    replace: "if (false)",
    hint: { only: ["cutLink"], voters: 3, diagnosis: true },
    firstSeed: 47,
  },
  {
    name: "healthy-leader-looks-stalled",
    bug: "A leader took every entry that it had ever stored for work without progress.",
    expects: "C38 diagnosis: false alarm",
    module: "control/src/progress/monitor.ts",
    find: "isLeader && stored > committed && committed === last.committed",
    replace: "isLeader && stored > 0",
    hint: { only: [], diagnosis: true },
  },
];
