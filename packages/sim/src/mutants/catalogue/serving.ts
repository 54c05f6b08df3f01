/** Bugs in the decision when a member serves clients. */
import type { Mutant } from "../mutant.ts";

const POLICY = "control/src/serving/policy.ts";

export const SERVING_MUTANTS: readonly Mutant[] = [
  {
    name: "serves-without-read-index",
    bug: "A member that returned served as soon as it knew a leader.",
    expects: "C33 old data",
    module: POLICY,
    find: "this.#deps.member.confirmRead(",
    replace: "((done) => done(undefined))(",
  },
  {
    name: "stays-open-when-leader-returns",
    bug: "A member that had started without a leader continued to serve old data when one appeared.",
    expects: "C33 old data",
    module: POLICY,
    find: 'if (this.state === "leaderless")',
    replace: "if (false)",
  },
  {
    name: "new-member-serves-empty-store",
    bug: "A member that had joined and found no leader said that existing keys do not exist.",
    expects: "C33 old data",
    module: POLICY,
    find: "return !beganEmpty ||",
    replace: "return true ||",
    hint: { only: ["replace", "partition", "isolate"], member: { keepsHistory: true }, workload: { rate: 10 } },
    firstSeed: 80,
  },
  {
    name: "leader-sends-clients-away",
    bug: "A leader whose disk stalled closed like a follower.",
    expects: "C33 availability",
    module: POLICY,
    find: "&& isFollower",
    replace: "",
    hint: { only: ["diskStall"], voters: 3, workload: { rate: 10 } },
  },
];
