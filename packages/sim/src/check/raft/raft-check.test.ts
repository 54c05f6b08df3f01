import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, hasCode } from "@quorate/base";
import type { Append } from "@quorate/member";
import {
  type ConfState,
  type Entry,
  encodeInternalRaftRequest,
  encodeV2Request,
  type Message,
  MessageType,
  newConfChange,
  newConfState,
  newEntry,
  newHardState,
  newInternalRaftRequest,
  newMessage,
  newPutRequest,
  newRequestHeader,
  newSnapshot,
  newSnapshotMetadata,
  newV2Request,
} from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { RaftCheck, type RaftView } from "./raft-check.ts";
import type { RuleBroken } from "./raft-rule-broken.ts";

const VOTERS: ConfState = newConfState({ voters: [1n, 2n, 3n] });

/** "2", "2 x": an entry of term 2, with this data. */
function entriesOf(first: number, texts: readonly string[]): Entry[] {
  return texts.map((text, i) => {
    const [term, data] = text.split(" ");
    const index = first + i;
    if (data === "conf") return confEntry(index, Number(term));
    return newEntry({ index, term: Number(term), data: data === undefined ? undefined : bytesFromLatin1(data) });
  });
}

function confEntry(index: number, term: number): Entry {
  const change = newConfChange({ id: 77n, nodeId: BigInt(index) });
  return newEntry({ index, term, ...encodeConfChange({ kind: "v1", change }) });
}

function append(parts: {
  readonly term?: number;
  readonly vote?: bigint;
  readonly entries?: Entry[];
  readonly snapshot?: { readonly index: number; readonly term: number };
}): Append {
  const { term, vote = 0n, entries = [], snapshot } = parts;
  return {
    hardState: term === undefined ? undefined : newHardState({ term, vote }),
    entries,
    snapshot:
      snapshot === undefined
        ? undefined
        : newSnapshot({ metadata: newSnapshotMetadata({ ...snapshot, confState: VOTERS }) }),
    mustSync: true,
    responses: [],
  };
}

type Loaded = Partial<Parameters<RaftCheck["started"]>[1]>;

/** A scripted cluster of three, with only the checker in it. */
class Scenario {
  readonly check: RaftCheck;
  readonly #views = new Map<bigint, RaftView>();
  #order = 0;

  constructor() {
    this.check = new RaftCheck(() => ({ ms: 0, order: this.#order++ }));
    for (const id of VOTERS.voters) this.start(id);
  }

  start(id: bigint, loaded: Loaded = {}): this {
    const nothing = {
      hardState: { term: 0, vote: 0n },
      snapshot: { index: 0, term: 0 },
      entries: [],
      isExcused: false,
    };
    this.check.started(id, { ...nothing, ...loaded });
    this.#views.set(id, { term: 0, isLeader: false, commitIndex: 0, appliedIndex: 0, confState: VOTERS });
    return this;
  }

  restart(id: bigint, loaded: Loaded): this {
    this.check.crashed(id);
    return this.start(id, loaded);
  }

  /** A step that changes these fields of the member's state. */
  step(id: bigint, view: Partial<RaftView>, ...appends: readonly Append[]): this {
    const next = { ...this.#views.get(id)!, ...view };
    this.#views.set(id, next);
    this.check.afterStep(id, next, appends);
    return this;
  }

  reportedApplied(id: bigint, index: number): this {
    this.check.reportedApplied(id, index);
    return this;
  }

  durable(id: bigint, done: Append): this {
    this.check.appendDurable(id, done);
    return this;
  }

  /** A step whose appends reach the disk at once. */
  write(id: bigint, view: Partial<RaftView>, ...appends: readonly Append[]): this {
    this.step(id, view, ...appends);
    for (const done of appends) this.durable(id, done);
    return this;
  }

  send(id: bigint, m: Partial<Message>): this {
    this.check.messageLeft(id, newMessage({ from: id, to: 1n, ...m }));
    return this;
  }

  /** Makes a vote durable, and sends it. */
  vote(voter: bigint, term: number, to: bigint): this {
    this.write(voter, { term }, append({ term, vote: to }));
    return voter === to ? this : this.send(voter, { type: MessageType.MsgVoteResp, term, to });
  }

  /** A member becomes leader by its own vote and another one. */
  elect(id: bigint, term: number, by: bigint): this {
    return this.vote(id, term, id).vote(by, term, id).write(id, { isLeader: true });
  }

  /** Writes entries to the disks of these members. */
  replicate(first: number, texts: readonly string[], ...ids: readonly bigint[]): this {
    const entries = entriesOf(first, texts);
    for (const id of ids) this.write(id, {}, append({ entries }));
    return this;
  }
}

/** Member 1 leads in term 2, with three entries of which two are committed; 3 has seen nothing. */
function healthy(): Scenario {
  return new Scenario()
    .elect(1n, 2, 2n)
    .replicate(1, ["2", "2 a", "2 b"], 1n, 2n)
    .send(2n, { type: MessageType.MsgAppResp, term: 2, index: 3 })
    .step(1n, { commitIndex: 2, appliedIndex: 2 })
    .step(2n, { commitIndex: 2, appliedIndex: 1 });
}

function ruleOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (hasCode(error, "RuleBroken")) return (error as RuleBroken).violation.rule;
    throw error;
  }
  return "none";
}

const VOTE = MessageType.MsgVoteResp;
const ACK = MessageType.MsgAppResp;
const JOINT = newConfState({ voters: [1n, 2n, 3n], votersOutgoing: [4n, 5n, 6n] });

describe("sim/check/raft/raft-check", () => {
  it("accepts elections, replication, a change of leader, and a restart", () => {
    const scenario = healthy();
    // 3 votes for 2, which leads with all that is committed and replaces nothing.
    scenario
      .elect(2n, 3, 3n)
      .replicate(4, ["3"], 2n)
      .write(3n, {}, append({ entries: entriesOf(1, ["2", "2 a", "2 b", "3"]) }));
    scenario.send(3n, { type: ACK, to: 2n, term: 3, index: 4 }).step(2n, { commitIndex: 4, appliedIndex: 4 });
    const entries = entriesOf(1, ["2", "2 a", "2 b"]);
    scenario.restart(1n, { hardState: { term: 2, vote: 1n }, entries });
    scenario.write(1n, { term: 3, commitIndex: 2, appliedIndex: 2 }, append({ term: 3, entries: entriesOf(4, ["3"]) }));
    scenario.step(1n, { commitIndex: 4, appliedIndex: 4 });
    assert.equal(scenario.check.committedIndex, 4);
    assert.equal(scenario.check.elections, 2);
  });

  it("accepts the replacement of uncommitted entries, and late responses of an old term", () => {
    const scenario = healthy().replicate(4, ["2 x"], 1n).elect(2n, 3, 3n).replicate(4, ["3"], 2n);
    scenario.write(1n, { term: 3, isLeader: false }, append({ term: 3, entries: entriesOf(4, ["3"]) }));
    scenario.send(1n, { type: ACK, to: 1n, term: 2, index: 9 });
  });

  it("accepts a snapshot of committed entries, and appends after it", () => {
    const scenario = healthy().write(3n, { term: 2 }, append({ term: 2, snapshot: { index: 2, term: 2 } }));
    scenario.step(3n, { commitIndex: 2, appliedIndex: 2 }).replicate(3, ["2 b"], 3n);
    scenario.send(3n, { type: ACK, term: 2, index: 3 });
    scenario.restart(3n, {
      hardState: { term: 2, vote: 0n },
      snapshot: { index: 2, term: 2 },
      entries: entriesOf(3, ["2 b"]),
    });
  });

  it("accepts that any prefix of the pending writes survives a crash", () => {
    for (const kept of [
      ["2", "2 a", "2 b"],
      ["2", "2 a", "2 b", "2 c"],
      ["2", "2 a", "2 b", "2 c", "2 d"],
    ]) {
      const scenario = healthy().step(2n, {}, append({ entries: entriesOf(4, ["2 c", "2 d"]) }));
      scenario.restart(2n, { hardState: { term: 2, vote: 1n }, entries: entriesOf(1, kept) });
    }
  });

  it("accepts data loss that an injected fault explains", () => {
    const scenario = healthy();
    scenario.restart(2n, { isExcused: true });
    scenario.step(1n, { commitIndex: 3 });
  });

  it("collects the committed log, with moments and requests", () => {
    const put = { kind: "put", value: newPutRequest({ key: bytesFromLatin1("k") }) } as const;
    const request = newInternalRaftRequest({ header: newRequestHeader({ ID: 9n }), body: put });
    const entries = [
      newEntry({ index: 1, term: 2 }),
      newEntry({ index: 2, term: 2, data: encodeInternalRaftRequest(request) }),
      newEntry({
        index: 3,
        term: 2,
        data: encodeV2Request(newV2Request({ ID: 8n, method: "PUT", path: "/0/version" })),
      }),
      confEntry(4, 2),
      newEntry({ index: 5, term: 2 }),
    ];
    const scenario = new Scenario()
      .elect(1n, 2, 2n)
      .write(1n, {}, append({ entries }))
      .write(2n, {}, append({ entries }));
    scenario.step(1n, { commitIndex: 4 });
    const log = scenario.check.log();
    assert.deepEqual(
      log.map(({ index, term, requestId, body }) => [index, term, requestId, body?.kind]),
      [
        [1, 2, 0n, undefined],
        [2, 2, 9n, "put"],
        [3, 2, 8n, undefined],
        [4, 2, 77n, undefined],
      ],
    );
    for (const { proposed, committed } of log) assert.ok(proposed.order < committed.order);
  });

  /** Faulty scenarios, by the rule that must report them. */
  const bad: Record<string, Record<string, () => unknown>> = {
    "C9 term not persisted": {
      "a candidate that requests votes before its term is durable": () =>
        new Scenario()
          .step(1n, { term: 2 }, append({ term: 2, vote: 1n }))
          .send(1n, { type: MessageType.MsgVote, term: 2, to: 2n }),
      "a leader that sends in a term that is not durable": () =>
        new Scenario()
          .step(1n, { term: 2 }, append({ term: 2, vote: 1n }))
          .vote(2n, 2, 1n)
          .vote(3n, 2, 1n)
          .step(1n, { isLeader: true })
          .send(1n, { type: MessageType.MsgApp, term: 2, to: 2n }),
      "an answer in a term that is not durable": () =>
        new Scenario().step(3n, { term: 2 }, append({ term: 2 })).send(3n, { type: ACK, term: 2, index: 0 }),
    },
    "C9 two leaders": {
      "two leaders in a term": () => healthy().vote(3n, 2, 3n).step(3n, { isLeader: true }),
      "a member that leads twice in a term, as two processes": () =>
        new Scenario()
          .elect(1n, 2, 2n)
          .restart(1n, { hardState: { term: 2, vote: 1n } })
          .step(1n, { term: 2, isLeader: true }),
    },
    "C9 leader completeness": {
      "a leader without a committed entry": () => healthy().elect(3n, 3, 2n),
      "an entry that is committed without a later leader having it": () =>
        healthy()
          .vote(3n, 4, 3n)
          .vote(2n, 4, 3n)
          .replicate(1, ["2", "2 a"], 3n)
          .write(3n, { isLeader: true })
          .step(1n, { commitIndex: 3 }),
    },
    "C9 elected without a quorum": {
      "a leader without votes": () => new Scenario().vote(1n, 2, 1n).step(1n, { isLeader: true }),
      "a leader whose own vote is not durable": () =>
        new Scenario()
          .step(1n, { term: 2 }, append({ term: 2, vote: 1n }))
          .vote(2n, 2, 1n)
          .step(1n, { isLeader: true }),
      "a leader of one half of a joint configuration": () => {
        const scenario = new Scenario();
        for (const id of [1n, 2n]) scenario.step(id, { confState: JOINT });
        scenario.elect(1n, 2, 2n);
      },
    },
    "C9 two votes": {
      "two votes in a term, on the disk": () =>
        new Scenario().vote(3n, 2, 1n).write(3n, {}, append({ term: 2, vote: 2n })),
      "two votes in a term, to candidates": () =>
        new Scenario().vote(3n, 2, 1n).send(3n, { type: VOTE, term: 2, to: 2n }),
    },
    "C9 vote lost": {
      "a vote that is forgotten and given again": () =>
        new Scenario().vote(3n, 2, 1n).restart(3n, { hardState: { term: 2, vote: 0n } }),
    },
    "C9 vote not persisted": {
      "a vote that is sent before it is durable": () =>
        new Scenario().step(3n, { term: 2 }, append({ term: 2, vote: 1n })).send(3n, { type: VOTE, term: 2, to: 1n }),
    },
    "C9 ack not durable": {
      "an acknowledgement before the entry is durable": () =>
        healthy()
          .step(2n, {}, append({ entries: entriesOf(4, ["2 c"]) }))
          .send(2n, { type: ACK, term: 2, index: 4 }),
    },
    "C9 ack of another entry": {
      "an acknowledgement of another entry than the leader's": () => {
        const scenario = new Scenario().write(3n, { term: 1 }, append({ term: 1, entries: entriesOf(1, ["1"]) }));
        scenario
          .elect(1n, 2, 2n)
          .replicate(1, ["2"], 1n)
          .write(3n, { term: 2 }, append({ term: 2 }));
        scenario.send(3n, { type: ACK, term: 2, index: 1 });
      },
    },
    "C9 durable entry lost": {
      "an acknowledged entry that is lost in a restart": () =>
        healthy().restart(2n, { hardState: { term: 2, vote: 1n }, entries: entriesOf(1, ["2", "2 a"]) }),
    },
    "C9 term lost": {
      "a term that is lost in a restart": () =>
        healthy().restart(2n, { hardState: { term: 1, vote: 0n }, entries: entriesOf(1, ["2", "2 a", "2 b"]) }),
    },
    "C9 log matching": {
      "an entry that is damaged on the disk": () =>
        healthy().restart(2n, { hardState: { term: 2, vote: 1n }, entries: entriesOf(1, ["2", "2 A", "2 b"]) }),
      "different content in one term": () => healthy().replicate(1, ["2", "2 A"], 3n),
      "the same entry after different ones": () =>
        healthy().write(3n, { term: 2 }, append({ term: 2, entries: entriesOf(1, ["1", "2 a"]) })),
    },
    "C9 commit not durable": {
      "a commit before a quorum is durable": () => healthy().replicate(4, ["2 c"], 1n).step(1n, { commitIndex: 4 }),
      "a commit by one half of a joint configuration": () => jointCommit(),
    },
    "C9 commit of an older term": {
      "a leader that counts entries of an older term as committed": () =>
        healthy()
          .elect(2n, 3, 3n)
          .replicate(4, ["3"], 2n)
          .replicate(1, ["2", "2 a", "2 b"], 3n)
          .step(2n, { commitIndex: 3 }),
    },
    "C9 commit back": {
      "a commit index that goes back": () => healthy().step(2n, { commitIndex: 1, appliedIndex: 1 }),
    },
    "C9 commit beyond the log": {
      "a commit index beyond the end of the log": () => healthy().step(2n, { commitIndex: 4 }),
    },
    "C9 state machine safety": {
      "different entries at an index": () =>
        healthy()
          .write(3n, { term: 1 }, append({ term: 1, entries: entriesOf(1, ["1"]) }))
          .step(3n, { commitIndex: 1 }),
    },
    "C9 committed entry overwritten": {
      "a committed entry that is replaced": () =>
        healthy().write(2n, { term: 3 }, append({ term: 3, entries: entriesOf(2, ["3"]) })),
    },
    "C9 leader append-only": {
      "a leader that replaces its own entries": () => leaderReplaces(),
    },
    "C9 gap": {
      "a log with a gap": () => healthy().replicate(3, ["2 b"], 3n),
    },
    "C9 snapshot not committed": {
      "a snapshot of what is not committed": () => healthy().write(3n, {}, append({ snapshot: { index: 3, term: 2 } })),
    },
    "C9 applied beyond commit": {
      "an applied index beyond the commit index": () => healthy().step(2n, { appliedIndex: 3 }),
    },
    "C9 reported before applied": {
      "a report of what is not applied": () => healthy().reportedApplied(2n, 2).reportedApplied(2n, 3),
    },
    "C9 applied back": {
      "an applied index that goes back": () => healthy().step(2n, { appliedIndex: 0 }),
    },
    "C9 term back": {
      "a term that goes back": () => healthy().step(2n, { term: 1 }),
      "a term that goes back on the disk": () => healthy().step(2n, {}, append({ term: 1 })),
    },
    "C9 two changes at once": {
      "a second change of membership while the first is not committed": () =>
        healthy().replicate(4, ["2 conf", "2 conf"], 1n),
      "a configuration that changes by two voters at once": () =>
        oneChange().step(1n, {
          commitIndex: 4,
          appliedIndex: 4,
          confState: newConfState({ voters: [1n, 2n, 3n, 4n, 5n] }),
        }),
    },
    "C9 different configurations": {
      "a configuration that changes without an entry": () =>
        healthy().step(2n, { appliedIndex: 2, confState: newConfState({ voters: [1n, 2n] }) }),
      "members with different configurations": () => {
        const scenario = oneChange();
        scenario.step(1n, { commitIndex: 4, appliedIndex: 4, confState: newConfState({ voters: [1n, 2n, 3n, 4n] }) });
        scenario.step(2n, { commitIndex: 4, appliedIndex: 4, confState: newConfState({ voters: [1n, 2n, 3n, 5n] }) });
      },
    },
  };
  for (const [rule, scenarios] of Object.entries(bad)) {
    for (const [what, run] of Object.entries(scenarios)) {
      it(`rejects ${what}`, () => {
        assert.equal(ruleOf(run), rule);
      });
    }
  }

  it("lets a change of membership be proposed in the step that commits the one before", () => {
    const scenario = oneChange();
    const second = append({ entries: [confEntry(5, 2)] });
    scenario.step(
      1n,
      { commitIndex: 4, appliedIndex: 4, confState: newConfState({ voters: [1n, 2n, 3n, 4n] }) },
      second,
    );
  });

  it("names the member, the rule and the moment", () => {
    try {
      healthy().step(2n, { commitIndex: 1, appliedIndex: 1 });
    } catch (error) {
      assert.ok(hasCode(error, "RuleBroken"));
      assert.equal(error.message, "C9 commit back: member 2: from 2 to 1");
      const { at } = (error as RuleBroken).violation;
      assert.ok(at !== undefined && at.order > 0);
      return;
    }
    assert.fail("it is refused");
  });
});

/** In a joint configuration, with entry 5 on a quorum of the new half alone. */
function jointCommit(): Scenario {
  const scenario = oneChange().step(1n, { commitIndex: 4, appliedIndex: 4, confState: JOINT });
  return scenario.replicate(5, ["2 d"], 1n, 2n).step(1n, { commitIndex: 5 });
}

/** The leader replaces an entry of its own term by another of that term. */
function leaderReplaces(): Scenario {
  const scenario = new Scenario().write(1n, { term: 1 }, append({ term: 1, entries: entriesOf(1, ["1"]) }));
  return scenario.elect(1n, 2, 2n).write(1n, {}, append({ entries: entriesOf(1, ["2"]) }));
}

/** Entry 4 is a change of membership, on the disks of a quorum. */
function oneChange(): Scenario {
  return healthy().replicate(4, ["2 conf"], 1n, 2n);
}
