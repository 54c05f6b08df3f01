/** Bugs in the decisions around a member's start and stop. */
import type { Mutant } from "../mutant.ts";

export const START_MUTANTS: readonly Mutant[] = [
  {
    name: "old-copy-in-same-term",
    bug: "The lost-disk check compared only terms, so an old copy from the current term was accepted.",
    expects: "C20 lost disk accepted",
    module: "control/dist/lost-disk/peer-acks.js",
    find: "acknowledgedTerm === own.term && acknowledgedIndex > own.lastIndex",
    replace: "false",
    hint: { favour: ["oldCopy"], voters: 3, member: { protectsLostDisks: true } },
  },
  {
    name: "blank-log-skips-gate",
    bug: "A wiped member that had reached no peer at its start accepted messages while it was still asking their sender.",
    expects: "C20 lost disk accepted",
    module: "control/dist/lost-disk/blank-log-gate.js",
    find: 'if (state === "accepted")',
    replace: 'if (state !== "refused")',
    hint: { favour: ["wipe"], member: { protectsLostDisks: true } },
  },
  {
    name: "claims-default-version",
    bug: "A member without --advertise-version claimed the version of a new cluster, whatever its own cluster had.",
    expects: "C21 version claim",
    module: "control/dist/version-claim.js",
    find: "return newestOf(theirs.minor);",
    replace: "return newestOf(OF_NEW_CLUSTER);",
    hint: { favour: ["restart"], member: { versions: ["3.6.0"] } },
  },
  {
    name: "successor-with-shortest-log",
    bug: "A stopping leader sorted its successors the wrong way round, and waited for the slowest voter.",
    expects: "C22 successor",
    module: "control/dist/successor.js",
    find: "b.match - a.match",
    replace: "a.match - b.match",
    hint: { favour: ["restart", "diskStall"], voters: 5 },
  },
  {
    name: "forced-cluster-drops-tail",
    bug: "--force-new-cluster dropped the entries after the stored commit index, as etcd does, and lost acknowledged writes.",
    expects: "C23 forced cluster",
    module: "control/dist/force-new-cluster.js",
    find: "Math.max(last, hardState.commit,",
    replace: "Math.max(hardState.commit,",
    hint: { favour: ["forceNewCluster"], voters: 3 },
  },
];
