/** Bugs in the leader policy, and in the transfers that it starts. */
import type { Mutant } from "../mutant.ts";

const NO_PRIORITIES = { priorities: [] };

export const LEADERSHIP_MUTANTS: readonly Mutant[] = [
  {
    name: "transfers-without-backoff",
    bug: "Every slow leader gave up its leadership, so a load that slows any leader passed it around.",
    expects: "C31 no flapping",
    module: "control/src/leadership/policy.ts",
    find: "if (this.#history.allowsSlow(",
    replace: "if (true || this.#history.allowsSlow(",
    hint: { only: ["slowLeaders"] },
  },
  {
    name: "new-leader-forgets-backoff",
    bug: "A leader counted only its own transfers, so each member in turn made its first one.",
    expects: "C31 no flapping",
    module: "control/src/leadership/transfer-history.ts",
    find: "const theirs = recent[kind];",
    replace: "const theirs = undefined;",
    hint: { only: ["slowLeaders"] },
  },
  {
    name: "transfers-when-all-are-slow",
    bug: "A leader compared its delays with a fixed limit and not with its peers.",
    expects: "C31 no needless transfer",
    module: "control/src/leadership/slowness.ts",
    find: "const SLOW_RATIO = 4;",
    replace: "const SLOW_RATIO = 0;",
    hint: { only: ["slowAll"], member: NO_PRIORITIES },
  },
  {
    name: "priority-beats-health",
    bug: "A preferred member got the leadership although it was slow.",
    expects: "C31 no slow target",
    module: "control/src/leadership/target.ts",
    find: "isNoWorse(report.delaysMs, leader.delaysMs, leader.floorsMs)",
    replace: "true",
    also: [
      {
        module: "control/src/leadership/policy.ts",
        find: "!isDefragmenting() && this.#finding === undefined",
        replace: "!isDefragmenting()",
      },
      {
        module: "control/src/leadership/policy.ts",
        find: "!endangersElection(report.delaysMs, this.#options)",
        replace: "true",
      },
    ],
    hint: { only: ["slowDisk"], voters: 3, member: { priorities: [0, 0, 1] } },
    firstSeed: 55,
  },
  {
    name: "target-without-quorum",
    bug: "The slow centre of a star transferred its leadership to a member that reached nobody else.",
    expects: "C31 no target without a quorum",
    module: "control/src/leadership/target.ts",
    find: "2 * countReached(candidate, others) > leader.voters.length",
    replace: "true",
    hint: { only: ["star", "slowDisk"], voters: 5 },
  },
  {
    name: "starved-leader-stays",
    bug: "The policy timed the disk only, so a leader that was starved of CPU stayed.",
    expects: "C31 a slow leader is replaced",
    module: "control/src/leadership/options.ts",
    find: '["loop", "wal", "commit", "apply"]',
    replace: '["wal", "commit"]',
    hint: { only: ["starve"], member: NO_PRIORITIES },
  },
  {
    name: "priorities-never-requested",
    bug: "A healthy leader sent no requests to its peers, so it never learned of a preferred member.",
    expects: "C31 a preferred member leads",
    module: "control/src/leadership/policy.ts",
    find: "this.#peers.requestUnknown();",
    replace: ";",
    hint: { only: ["cutLink"], voters: 5, member: { priorities: [1, 2, 3, 4, 5] } },
  },
  {
    name: "transfer-drops-forwarded-writes",
    bug: "As in etcd, a leader dropped the proposals that followers forwarded during a transfer.",
    expects: "C30 no write fails",
    module: "member/src/raft-driver.ts",
    find: "return this.#held.add(message);",
    replace: "return;",
    hint: { only: ["starve"] },
  },
];
