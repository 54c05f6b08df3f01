/** Bugs in raft itself, run on testkit's raft members: elections, the log, the commit index. */
import type { Mutant } from "../mutant.ts";

const MUTANTS: readonly Mutant[] = [
  {
    name: "old-term-commit-counted",
    bug: "raft thesis figure 3.7: an entry of an older term was committed because a majority held it, and was overwritten.",
    expects: "C9 leader completeness; state machine safety",
    module: "raft/src/log.ts",
    find: "if (id.term === 0 || id.index <= this.committed || !this.matchTerm(id)) return false;",
    replace: "if (id.term === 0 || id.index <= this.committed) return false;",
    firstSeed: 364,
  },
  {
    name: "vote-twice-in-a-term",
    bug: "raft figure 3.1, RequestVote: a member granted its vote to every candidate of a term.",
    expects: "C9 election safety; one vote in a term",
    module: "raft/src/election.ts",
    find: "r.vote === m.from || (r.vote === 0n && r.lead === 0n) ||",
    replace: "r.vote === m.from || r.lead === 0n ||",
  },
  {
    name: "vote-not-persisted",
    bug: "raft thesis 3.8 and issues of raft implementations: term and vote needed no sync, and a restart forgot them.",
    expects: "C9 term and vote durable before a message that depends on them is sent",
    module: "raft/src/ready.ts",
    find: "return entryCount !== 0 || state.vote !== previous.vote || state.term !== previous.term;",
    replace: "return entryCount !== 0;",
  },
  {
    name: "promises-leave-at-once",
    bug: "etcd-io/raft, MustSync and async storage writes: acknowledgements and votes were sent along with the entries they depend on, not after them.",
    expects: "C9 nothing acknowledged that is not durable on that member",
    module: "raft/src/outbox.ts",
    find: "if (leavesAfterAppend(r, m.type)) {",
    replace: "if (leavesAfterAppend(r, m.type) && (m.to === r.id || m.reject)) {",
  },
  {
    name: "election-restriction-missing",
    bug: "raft thesis 3.6.1: a member voted for a candidate whose log was less up to date than its own.",
    expects: "C9 leader completeness",
    module: "raft/src/log.ts",
    find: "return other.term > last.term || (other.term === last.term && other.index >= last.index);",
    replace: "return other.term + last.term >= 0;",
  },
  {
    name: "election-restriction-by-length",
    bug: "raft thesis 3.6.1, misread: the longer log won, whatever its last term.",
    expects: "C9 leader completeness",
    module: "raft/src/log.ts",
    find: "return other.term > last.term || (other.term === last.term && other.index >= last.index);",
    replace: "return other.index >= last.index;",
    firstSeed: 95,
  },
  {
    name: "stale-entries-kept",
    bug: "raft figure 3.1, AppendEntries step 3: entries that conflict with the leader's were left in the log.",
    expects: "C9 log matching; state machine safety",
    module: "raft/src/log.ts",
    find: "const held = this.termOrUndefined(index); if (held === term) continue;",
    replace: "const held = this.termOrUndefined(index); if (held !== undefined) continue;",
  },
  {
    name: "truncates-for-an-old-append",
    bug: "raft figure 3.1, AppendEntries step 3, misread: an old append that came late cut off newer entries that agree with it.",
    expects: "C9 leader completeness; nothing acknowledged that is not durable on that member",
    module: "raft/src/log.ts",
    find: "const conflict = this.findConflict(slice.entries);",
    replace:
      "const conflict = (slice.entries[0]?.index ?? 0) > this.committed ? slice.entries[0].index : this.findConflict(slice.entries);",
  },
  {
    name: "consistency-check-missing",
    bug: "raft thesis 3.5: a follower appended after any entry at the previous index, whatever its term.",
    expects: "C9 log matching",
    module: "raft/src/log.ts",
    find: "if (!this.matchTerm(slice.prev)) return undefined;",
    replace: "if (this.termOrUndefined(slice.prev.index) === undefined) return undefined;",
  },
  {
    name: "heartbeat-commits-beyond-match",
    bug: "etcd-io/raft, bcastHeartbeat: a heartbeat carried a commit index that the follower had not acknowledged, and it committed what it happened to hold.",
    expects: "C9 state machine safety",
    module: "raft/src/replication.ts",
    find: "const commit = Math.min(peer.match, r.log.committed);",
    replace: "const commit = r.log.committed;",
    also: [
      {
        module: "raft/src/replication.ts",
        find: "r.log.commitTo(m.commit);",
        replace: "r.log.commitTo(Math.min(m.commit, r.log.lastIndex()));",
      },
    ],
  },
  {
    name: "acknowledgement-of-the-last-term",
    bug: "raft thesis 3.5: a leader counted acknowledgements of an older term, of entries that have been overwritten since.",
    expects: "C9 leader completeness; state machine safety",
    module: "raft/src/step.ts",
    find: "if (m.term < r.term) { handleLowerTerm(r, m); return false; }",
    replace:
      "if (m.term < r.term) { if (m.type === MessageType.MsgAppResp && !m.reject && m.index <= r.log.lastIndex()) return true; handleLowerTerm(r, m); return false; }",
    firstSeed: 463,
  },
  {
    name: "quorum-one-short",
    bug: "raft thesis 3.6: in clusters of even size half of the voters was enough.",
    expects: "C9 election safety; leader completeness",
    module: "raft/src/quorum/majority.ts",
    find: "return (this.#ids.length >>> 1) + 1;",
    replace: "return (this.#ids.length + 1) >>> 1;",
  },
  {
    name: "snapshot-replaces-newer-log",
    bug: "etcd-io/raft, restore: a late snapshot replaced a log that extended beyond it, and acknowledged entries were lost.",
    expects: "C9 nothing acknowledged that is not durable on that member; leader completeness",
    module: "raft/src/snapshot.ts",
    find: "if (r.log.matchTerm({ term, index })) {",
    replace: "if (r.term < 0 && r.log.matchTerm({ term, index })) {",
    firstSeed: 363,
  },
];

export const CONSENSUS_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({ ...mutant, arena: "raft" }));
