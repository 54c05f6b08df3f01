import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newConfChange, newEntry, newHardState, newMessage } from "@quorate/proto";
import { raftError, snapshotAt, storageWith, TurnHost, textBytes } from "@quorate/testkit";
import { describeReady } from "./describe.ts";
import type { RaftError } from "./errors.ts";
import { MemoryStorage } from "./memory-storage.ts";
import { LOCAL_APPEND_THREAD, StateType } from "./types.ts";

const T = MessageType;

describe("raft/node", () => {
  it("starts a new cluster with this sequence of Readys", () => {
    const host = new TurnHost({ storage: new MemoryStorage(), peers: [{ id: 1n }] });
    host.settle();
    host.node.campaign();
    host.settle();
    host.node.propose(textBytes("foo"));
    host.settle();
    assert.deepEqual(
      host.readys.map((ready) => describeReady(ready)),
      [
        "Ready MustSync=true:\nHardState Term:1 Commit:1\nEntries:\n1/1 EntryConfChange v1\nCommittedEntries:\n1/1 EntryConfChange v1\n",
        "Ready MustSync=true:\nLead:0 State:StateCandidate\nHardState Term:2 Vote:1 Commit:1\n",
        'Ready MustSync=true:\nLead:1 State:StateLeader\nEntries:\n2/2 EntryNormal ""\n',
        'Ready MustSync=false:\nHardState Term:2 Vote:1 Commit:2\nCommittedEntries:\n2/2 EntryNormal ""\n',
        'Ready MustSync=true:\nEntries:\n2/3 EntryNormal "foo"\n',
        'Ready MustSync=false:\nHardState Term:2 Vote:1 Commit:3\nCommittedEntries:\n2/3 EntryNormal "foo"\n',
      ],
    );
  });

  it("refuses to start a new cluster without peers", () => {
    assert.throws(
      () => new TurnHost({ storage: new MemoryStorage(), peers: [] }),
      raftError("Bootstrap", "no peers given; use RestartNode instead"),
    );
  });

  it("returns the committed entries after a restart, with or without a snapshot", () => {
    const fromLog = storageWith([1n, 2n]);
    fromLog.append([newEntry({ term: 1, index: 1 }), newEntry({ term: 1, index: 2, data: textBytes("foo") })]);
    const fromSnapshot = new MemoryStorage();
    fromSnapshot.applySnapshot(snapshotAt(1, 1, { voters: [1n, 2n] }));
    fromSnapshot.append([newEntry({ term: 1, index: 2, data: textBytes("foo") })]);
    for (const [storage, expected] of [
      [fromLog, 'Ready MustSync=false:\nCommittedEntries:\n1/1 EntryNormal ""\n1/2 EntryNormal "foo"\n'],
      [fromSnapshot, 'Ready MustSync=false:\nCommittedEntries:\n1/2 EntryNormal "foo"\n'],
    ] as const) {
      storage.setHardState(newHardState({ term: 1, commit: 2 }));
      const host = new TurnHost({ storage });
      host.settle();
      assert.deepEqual(
        host.readys.map((ready) => describeReady(ready)),
        [expected],
      );
    }
  });

  it("drops a proposal for one term, if another leader is elected while it is queued", () => {
    const host = TurnHost.leader();
    const term = host.node.status()?.hardState.term ?? 0;
    const codes: (string | undefined)[] = [];
    const propose = (inTerm: number) => host.node.proposeAsLeader(textBytes("a"), inTerm, (e) => codes.push(e?.code));
    propose(term - 1);
    propose(term);
    host.settle();
    assert.deepEqual(codes.splice(0), ["ProposalDropped", undefined]);
    propose(term);
    propose(term + 1);
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: term + 1 }));
    host.settle();
    assert.deepEqual(codes, ["ProposalDropped", "ProposalDropped"]);
    assert.ok(host.readys.every(({ messages }) => messages.every(({ type }) => type !== T.MsgProp)));
  });

  it("delivers the next Ready only after advance", () => {
    const host = new TurnHost({ manual: true });
    host.node.campaign();
    host.settle();
    assert.equal(host.readys.length, 1);
    host.node.tick();
    host.settle();
    assert.equal(host.readys.length, 1);
    host.work(host.readys[0] as (typeof host.readys)[0]);
    host.settle();
    assert.equal(host.readys.length, 2);
  });

  it("schedules one turn for any number of calls", () => {
    const host = TurnHost.leader();
    for (let i = 0; i < 10; i++) {
      host.node.tick();
      host.node.propose(textBytes("x"));
      host.node.reportUnreachable(2n);
    }
    assert.equal(host.turns.length, 1);
    host.settle();
    assert.equal(host.turns.length, 0);
  });

  it("passes ticks on", () => {
    const host = new TurnHost({ voters: [1n, 2n] });
    for (let i = 0; i < 20; i++) host.node.tick();
    host.settle();
    assert.equal(host.node.status()?.raftState, StateType.Candidate);
  });

  it("applies a proposed configuration change, and rejects a second one meanwhile", () => {
    const host = TurnHost.leader();
    host.node.proposeConfChange({ kind: "v1", change: newConfChange({ type: 3, nodeId: 2n }) });
    host.settle();
    assert.deepEqual([...(host.node.status()?.config.learners ?? [])], [2n]);
    host.node.proposeConfChange({ kind: "v1", change: newConfChange({ type: 3, nodeId: 2n }) });
    host.node.proposeConfChange({ kind: "v1", change: newConfChange({ type: 3, nodeId: 3n }) });
    host.settle();
    assert.deepEqual([...(host.node.status()?.config.learners ?? [])], [2n], "3 came while 2 was not applied");
  });

  it("reports why a change is rejected, and accepts the proposals around it", () => {
    const host = TurnHost.leader();
    const outcomes: string[] = [];
    const done =
      (name: string) =>
      (error?: RaftError): void =>
        void outcomes.push(`${name}: ${error?.message ?? "ok"}`);
    host.node.propose(textBytes("before"), done("before"));
    host.node.proposeConfChange({ kind: "v1", change: newConfChange({ type: 1, nodeId: 1n }) }, done("removal"));
    host.node.propose(textBytes("after"), done("after"));
    host.settle();
    assert.deepEqual(outcomes, ["before: ok", "removal: removed all voters", "after: ok"]);
    assert.deepEqual(host.appliedTexts().slice(-2), ["before", "after"]);
  });

  it("returns read states in a Ready", () => {
    const host = TurnHost.leader();
    host.node.readIndex(textBytes("ctx"));
    host.settle();
    assert.deepEqual(
      host.readys.flatMap(({ readStates }) => readStates),
      [{ index: 1, requestCtx: textBytes("ctx") }],
    );
  });

  it("forwards a read that reached a former leader, with its sender's id and without a term", () => {
    const host = TurnHost.leader();
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 3n, to: 1n, term: 5 }));
    for (const term of [0, 5]) {
      const entries = [newEntry({ data: textBytes("ctx") })];
      host.node.step(newMessage({ type: T.MsgReadIndex, from: 2n, to: 1n, term, entries }));
    }
    host.settle();
    const passedOn = host.readys.flatMap(({ messages }) => messages).filter(({ type }) => type === T.MsgReadIndex);
    assert.deepEqual(
      passedOn.map(({ from, to, term }) => [from, to, term]),
      [
        [2n, 3n, 0],
        [2n, 3n, 0],
      ],
    );
  });

  it("logs each change of leader once", () => {
    const host = new TurnHost({ id: 10n, voters: [10n, 255n, 3n] });
    const heartbeat = (from: bigint, term: number): void => {
      host.node.step(newMessage({ type: T.MsgHeartbeat, from, to: 10n, term }));
      host.settle();
    };
    heartbeat(255n, 2);
    heartbeat(255n, 2);
    heartbeat(3n, 3);
    host.node.forgetLeader();
    host.settle();
    assert.deepEqual(
      host.lines.filter((line) => line.includes("raft.node")),
      [
        "INFO raft.node: a elected leader ff at term 2",
        "INFO raft.node: a changed leader from ff to 3 at term 3",
        "INFO raft.node: a lost leader 3 at term 3",
      ],
    );
  });

  it("rejects local messages, but accepts the responses of storage threads", () => {
    const host = TurnHost.leader({ asyncStorageWrites: true, manual: true });
    for (const type of [
      T.MsgHup,
      T.MsgBeat,
      T.MsgSnapStatus,
      T.MsgCheckQuorum,
      T.MsgStorageAppend,
      T.MsgStorageApply,
    ]) {
      assert.throws(
        () => host.node.step(newMessage({ type })),
        raftError("StepLocalMsg", "raft: cannot step raft local message"),
      );
    }
    host.node.step(newMessage({ type: T.MsgStorageAppendResp, from: LOCAL_APPEND_THREAD, to: 1n }));
    host.settle();
    assert.equal(host.refused.length, 0);
    host.node.step(newMessage({ type: T.MsgStorageAppendResp, from: 7n, to: 1n }));
    host.settle();
    assert.deepEqual(
      host.refused.map(({ error }) => error.code),
      ["StepLocalMsg"],
    );
  });

  it("drops responses from unknown members silently, and reports other rejected messages", () => {
    const host = new TurnHost({ voters: [1n, 2n] });
    host.node.step(newMessage({ type: T.MsgAppResp, from: 9n, to: 1n, term: 1 }));
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1, commit: 7 }));
    host.settle();
    assert.deepEqual(
      host.refused.map(({ error }) => error.code),
      ["CommitOutOfRange"],
    );
    assert.ok(
      host.lines.includes(
        "DEBUG 1 refused a message from 2: tocommit(7) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?",
      ),
    );
  });

  it("steps messages between a Ready and its advance", () => {
    const host = new TurnHost({ voters: [1n, 2n], manual: true });
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1 }));
    host.settle();
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 2 }));
    host.settle();
    assert.deepEqual([host.readys.length, host.node.status()?.hardState.term], [1, 2]);
  });

  it("delivers all pages of committed entries without further input", () => {
    const host = TurnHost.leader({ maxCommittedSizePerReady: 1 });
    for (let i = 0; i < 10; i++) host.node.propose(textBytes(`${i}`));
    host.settle();
    assert.deepEqual(host.appliedTexts(), ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9"]);
    assert.ok(host.readys.every(({ committedEntries }) => committedEntries.length <= 1));
  });

  it("delivers Readys without advance when storage writes are asynchronous", () => {
    const host = new TurnHost({ asyncStorageWrites: true, manual: true });
    host.node.campaign();
    host.settle();
    host.node.tick();
    host.settle();
    const [first] = host.readys;
    assert.equal(first?.messages[0]?.type, T.MsgStorageAppend);
    for (const response of first?.messages[0]?.responses ?? []) host.node.step(response);
    host.settle();
    assert.equal(host.node.status()?.raftState, StateType.Leader);
    assert.equal(host.readys.length, 2);
  });
});
