/** Bugs in the decisions around a member's start and stop. */
import type { Mutant } from "../mutant.ts";

const QUIET_REPLACEMENTS = { only: [], voters: 3, durationMs: 20_000, workload: { rate: 1, watchers: 0 } } as const;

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
    name: "bootstraps-without-silent-peers",
    bug: "A member with a lost volume took peers that did not respond for new ones, and bootstrapped under its old id.",
    expects: "C24 second bootstrap",
    module: "control/dist/join/founding.js",
    find: "return finish(false);",
    replace: "return finish(true);",
    hint: { ...QUIET_REPLACEMENTS, favour: ["replace", "isolate", "partition"] },
    firstSeed: 86,
  },
  {
    name: "replaces-running-member",
    bug: "--replace removed the member of the same name although it responded.",
    expects: "C24 running member removed",
    module: "control/dist/join/next-step.js",
    find: "if (responding.has(member.id))",
    replace: "if (false)",
    hint: { ...QUIET_REPLACEMENTS, favour: ["replace"] },
    firstSeed: 115,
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
