import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newConfChange, newEntry, newMessage } from "@quorate/proto";
import { raftError, storageWith, TurnHost, textBytes } from "@quorate/testkit";
import type { RaftError } from "./errors.ts";
import { MAX_QUEUED_MESSAGES, MAX_QUEUED_PROPOSALS, MAX_QUEUED_TICKS, restartNode } from "./node.ts";
import type { Ready } from "./ready.ts";
import { StateType } from "./types.ts";

const T = MessageType;

/** Records the outcome of each proposal: its name, and the error code or "ok". */
function outcomes(): {
  readonly log: string[];
  readonly done: (name: string) => (error: RaftError | undefined) => void;
} {
  const log: string[] = [];
  return { log, done: (name) => (error) => void log.push(`${name} ${error?.code ?? "ok"}`) };
}

/** A leader of (1 2) whose peer does not respond. */
function partitionedLeader(maxUncommittedEntriesSize: number): TurnHost {
  const host = new TurnHost({ voters: [1n, 2n], maxUncommittedEntriesSize });
  host.node.campaign();
  host.settle();
  host.node.step(newMessage({ type: T.MsgVoteResp, from: 2n, to: 1n, term: 1 }));
  host.settle();
  return host;
}

describe("raft/node-queues", () => {
  it("queues proposals while there is no leader, and steps them once there is one", () => {
    const host = new TurnHost();
    const { log, done } = outcomes();
    host.node.propose(textBytes("a"), done("a"));
    host.settle();
    assert.deepEqual(log, []);
    host.node.campaign();
    host.settle();
    assert.deepEqual([log, host.appliedTexts()], [["a ok"], ["a"]]);
  });

  it("keeps messages apart from proposals: they are stepped without a leader", () => {
    const host = new TurnHost({ voters: [1n, 2n] });
    host.node.step(newMessage({ type: T.MsgProp, from: 2n, entries: [newEntry({ data: textBytes("b") })] }));
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1 }));
    host.settle();
    const forwarded = host.readys.flatMap(({ messages }) => messages).filter(({ type }) => type === T.MsgProp);
    assert.equal(host.node.status()?.lead, 2n);
    assert.deepEqual(
      forwarded.map(({ to }) => to),
      [2n],
    );
  });

  it("steps the proposals of a turn as one append", () => {
    const host = TurnHost.leader();
    const before = host.readys.length;
    for (const text of ["a", "b", "c"]) host.node.propose(textBytes(text));
    host.settle();
    assert.deepEqual(
      host.readys.slice(before).map(({ entries }) => entries.length),
      [3, 0],
    );
    assert.deepEqual(host.appliedTexts(), ["a", "b", "c"]);
  });

  it("drops only the proposals of a batch that exceed the size limit", () => {
    const host = partitionedLeader(11);
    const { log, done } = outcomes();
    host.node.propose(new Uint8Array(1));
    host.settle();
    host.node.propose(new Uint8Array(6), done("six"));
    host.node.propose(new Uint8Array(6), done("six more"));
    host.node.propose(new Uint8Array(4), done("four"));
    host.settle();
    assert.deepEqual(log, ["six ok", "six more ProposalDropped", "four ok"]);
  });

  it("applies a configuration change that was queued with a proposal over the size limit", () => {
    const host = partitionedLeader(11);
    const { log, done } = outcomes();
    host.node.step(newMessage({ type: T.MsgAppResp, from: 2n, to: 1n, term: 1, index: 1 }));
    host.node.propose(new Uint8Array(1));
    host.settle();
    host.node.proposeConfChange({ kind: "v1", change: newConfChange({ type: 3, nodeId: 3n }) }, done("change"));
    host.node.propose(new Uint8Array(10), done("ten"));
    host.settle();
    assert.deepEqual(log, ["change ok", "ten ProposalDropped"]);
    host.node.step(newMessage({ type: T.MsgAppResp, from: 2n, to: 1n, term: 1, index: 3 }));
    host.settle();
    assert.deepEqual([...(host.node.status()?.config.learners ?? [])], [3n]);
  });

  it("reports a dropped proposal to its callback", () => {
    const host = new TurnHost({ voters: [1n, 2n], disableProposalForwarding: true });
    const { log, done } = outcomes();
    host.node.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1 }));
    host.node.propose(textBytes("a"), done("a"));
    host.settle();
    assert.deepEqual(log, ["a ProposalDropped"]);
    assert.ok(host.lines.includes("INFO 1 not forwarding to leader 2 at term 1; dropping proposal"));
  });

  it("does not step a cancelled proposal", () => {
    const host = new TurnHost();
    const { log, done } = outcomes();
    const given = host.node.propose(textBytes("given up"), done("given up"));
    host.node.propose(textBytes("kept"), done("kept"));
    host.node.cancel(given);
    host.node.campaign();
    host.settle();
    assert.deepEqual([log, host.appliedTexts()], [["kept ok"], ["kept"]]);
  });

  it("frees the places of cancelled proposals at a tick, also without a leader", () => {
    const host = new TurnHost();
    const { log, done } = outcomes();
    host.node.propose(textBytes("kept"), done("kept"));
    for (let i = 1; i < MAX_QUEUED_PROPOSALS; i++) host.node.cancel(host.node.propose(new Uint8Array()));
    host.node.tick();
    host.settle();
    host.node.propose(textBytes("later"), done("later"));
    host.node.campaign();
    host.settle();
    assert.deepEqual(log, ["kept ok", "later ok"]);
  });

  it("queues proposals up to its bound, and rejects the next at once", () => {
    const host = new TurnHost();
    const { log, done } = outcomes();
    for (let i = 0; i < MAX_QUEUED_PROPOSALS; i++) host.node.propose(new Uint8Array(), undefined);
    assert.deepEqual(log, []);
    host.node.propose(new Uint8Array(), done("one more"));
    assert.deepEqual(log, ["one more QueueFull"]);
    assert.throws(
      () => host.node.step(newMessage({ type: T.MsgProp, from: 2n, entries: [newEntry()] })),
      raftError("QueueFull"),
    );
    host.node.campaign();
    host.settle();
    assert.equal(host.storage.lastIndex(), MAX_QUEUED_PROPOSALS + 1);
  });

  it("queues messages up to its bound, and rejects the next", () => {
    const host = new TurnHost({ voters: [1n, 2n] });
    const m = (): ReturnType<typeof newMessage> => newMessage({ type: T.MsgTimeoutNow, from: 2n, to: 1n });
    for (let i = 0; i < MAX_QUEUED_MESSAGES; i++) host.node.step(m());
    assert.throws(() => host.node.step(m()), raftError("QueueFull"));
    host.settle();
    host.node.step(m());
  });

  it("queues ticks up to its bound, and warns about the next", () => {
    const host = new TurnHost({
      id: 17n,
      voters: [17n, 2n],
      electionTick: MAX_QUEUED_TICKS,
      heartbeatTick: 1,
      random: { below: () => 0 },
    });
    for (let i = 0; i < MAX_QUEUED_TICKS; i++) host.node.tick();
    assert.deepEqual(
      host.lines.filter((line) => line.startsWith("WARN")),
      [],
    );
    host.node.tick();
    assert.deepEqual(
      host.lines.filter((line) => line.startsWith("WARN")),
      ["WARN 11 A tick missed to fire. Node blocks too long!"],
    );
    host.settle();
    assert.equal(host.node.status()?.raftState, StateType.Candidate, "all ticks of the bound were passed on");
  });

  it("stops idempotently, and fails queued proposals", () => {
    const host = new TurnHost();
    const { log, done } = outcomes();
    host.node.propose(textBytes("waited"), done("waited"));
    const given = host.node.propose(textBytes("given up"), done("given up"));
    host.node.cancel(given);
    host.node.stop();
    host.node.stop();
    host.node.propose(textBytes("late"), done("late"));
    assert.deepEqual(log, ["waited Stopped", "late Stopped"]);
    assert.equal(host.node.status(), undefined);
  });

  it("accepts local storage responses even if the message queue is full", () => {
    const host = new TurnHost({ voters: [1n, 2n], asyncStorageWrites: true, manual: true });
    const entries = [newEntry({ term: 1, index: 1 })];
    host.node.step(newMessage({ type: T.MsgApp, from: 2n, to: 1n, term: 1, entries, commit: 1 }));
    host.settle();
    const [append] = host.readys.flatMap(({ messages }) => messages);
    const heartbeat = newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1 });
    for (let i = 0; i < MAX_QUEUED_MESSAGES; i++) host.node.step(heartbeat);
    assert.throws(() => host.node.step(heartbeat), raftError("QueueFull"));
    host.storage.append(entries);
    for (const response of append?.responses ?? []) if (response.to === 1n) host.node.step(response);
    host.settle();
    assert.equal(host.readys.at(-1)?.committedEntries.length, 1);
  });

  it("postpones Readys while takesReady is false, and calls it again in each turn", () => {
    const readys: Ready[] = [];
    const turns: (() => void)[] = [];
    let isBusy = true;
    const config = { id: 1n, storage: storageWith([1n, 2n]), electionTick: 10, heartbeatTick: 1, maxInflightMsgs: 256 };
    const node = restartNode(
      { ...config, asyncStorageWrites: true },
      {
        schedule: (turn) => void turns.push(turn),
        onReady: (ready) => void readys.push(ready),
        takesReady: () => !isBusy,
      },
    );
    const settle = (): void => {
      while (turns.length > 0) turns.shift()?.();
    };
    node.campaign();
    settle();
    assert.equal(readys.length, 0);
    isBusy = false;
    node.tick();
    settle();
    assert.equal(readys[0]?.hardState?.term, 1);
  });

  it("does nothing after it stopped", () => {
    const host = TurnHost.leader();
    const before = host.readys.length;
    host.node.propose(textBytes("x"));
    host.node.stop();
    host.settle();
    for (const call of [
      () => host.node.tick(),
      () => host.node.campaign(),
      () => host.node.advance(),
      () => host.node.transferLeadership(1n),
      () => host.node.forgetLeader(),
      () => host.node.readIndex(textBytes("r")),
      () => host.node.reportUnreachable(2n),
      () => host.node.reportSnapshot(2n, "finish"),
    ]) {
      call();
    }
    assert.throws(
      () => host.node.step(newMessage({ type: T.MsgProp, from: 2n, entries: [newEntry()] })),
      raftError("Stopped"),
    );
    assert.throws(
      () => host.node.step(newMessage({ type: T.MsgTimeoutNow, from: 2n })),
      raftError("Stopped", "raft: stopped"),
    );
    host.settle();
    assert.deepEqual([host.readys.length, host.turns.length], [before, 0]);
  });
});
