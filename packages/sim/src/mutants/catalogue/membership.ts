/** Membership bugs: wrong quorums, overlapping changes, and members that count although they must not. */
import type { Mutant } from "../mutant.ts";

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  {
    name: "promotion-not-persisted",
    bug: "etcd #19563, #20387: the promotion of a learner was not saved, so after a restart the voter was a learner again.",
    expects: "C9 one configuration at one index; C5 a member starts again with the configuration it had",
    module: "member/src/conf-changes.ts",
    find: "cluster.saveConfState(this.#confState);",
    replace: 'if (!isApplied || outcome.change !== "promote") cluster.saveConfState(this.#confState);',
    hint: { spares: 2, favour: ["addMember", "promote", "crash"] },
  },
  {
    name: "removed-member-counts",
    bug: "etcd #20995: a member that was removed stayed a voter of raft, and quorums were counted with it.",
    expects: "C9 the configuration is what the log says; C11 a healed majority makes progress",
    module: "member/src/conf-changes.ts",
    find: "const effective = isApplied ? change : { ...change, nodeId: NONE };",
    replace: 'const effective = isApplied && outcome.change !== "remove" ? change : { ...change, nodeId: NONE };',
    hint: { spares: 2, favour: ["addMember", "removeMember"] },
  },
  {
    name: "joint-quorum-ignored",
    bug: "raft thesis 4.3: in a joint configuration, the new one alone decided what is committed.",
    expects: "C9 leader completeness; state machine safety",
    arena: "raft",
    module: "raft/src/quorum/joint.ts",
    find: "return this.outgoing.size === 0 ? incoming : Math.min(incoming, this.outgoing.committedIndex(acked));",
    replace: "return incoming;",
  },
  {
    name: "joint-vote-ignored",
    bug: "raft thesis 4.3: in a joint configuration, the votes of the new one alone made a leader.",
    expects: "C9 election safety; leader completeness",
    arena: "raft",
    module: "raft/src/quorum/joint.ts",
    find: "const outgoing = this.outgoing.voteResult(votes);",
    replace: "const outgoing = incoming;",
  },
  {
    name: "learner-counts",
    bug: "etcd, learners: what a learner acknowledged counted towards the quorum.",
    expects: "C9 leader completeness; a learner never counts",
    arena: "raft",
    module: "raft/src/tracker/tracker.ts",
    find: "return this.#config.voters.committedIndex(this.#matchOf);",
    replace: `if (this.#config.voters.isJoint() || this.#config.learners.size === 0)
            return this.#config.voters.committedIndex(this.#matchOf);
        const matches = this.#sorted.map((peer) => peer.match).sort((a, b) => b - a);
        return matches[this.#config.voters.incoming.quorum() - 1] ?? 0;`,
  },
  {
    name: "changes-overlap",
    bug: "raft thesis 4.1: a leader accepted a configuration change while the previous one was still pending.",
    expects: "C9 leader completeness; election safety",
    arena: "raft",
    module: "raft/src/conf-change-admission.ts",
    find: "return r.pendingConfIndex > r.log.applied;",
    replace: "return false;",
  },
  {
    name: "campaign-before-the-change-is-applied",
    bug: "etcd-io/raft, hasUnappliedConfChanges: a member campaigned in a configuration that it knew to be replaced.",
    expects: "C9 leader completeness; election safety",
    arena: "raft",
    module: "raft/src/election.ts",
    find: "if (hasUnappliedConfChanges(r)) {",
    replace: "if (r.term < 0 && hasUnappliedConfChanges(r)) {",
  },
];
