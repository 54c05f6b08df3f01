import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { MessageType, newPutRequest } from "@quorate/proto";
import { NOBODY } from "./caller.ts";
import { LoneHost, OTHER_ID, OWN_ID, rowsAt } from "./testing/lone-host.ts";

const put = (key: string) =>
  ({ kind: "put", value: newPutRequest({ key: bytesFromLatin1(key), value: bytesFromLatin1("1") }) }) as const;

describe("host/member-host", () => {
  it("takes everything that comes in a turn as one step, with one write", () => {
    const lone = new LoneHost().lead();
    lone.noted.length = 0;
    for (const key of ["a", "b", "c"]) lone.served.propose(NOBODY, put(key), () => undefined);
    assert.deepEqual(lone.noted, []);
    lone.turn();
    assert.deepEqual(lone.noted, ["save 3 synced"]);
  });

  it("answers once the log has what was asked for, and not before", () => {
    const lone = new LoneHost().lead();
    const answers: string[] = [];
    lone.served.propose(NOBODY, put("a"), ({ kind }) => answers.push(kind));
    lone.turn();
    lone.turn();
    assert.deepEqual(answers, []);
    lone.settle();
    assert.deepEqual(answers, ["put"]);
  });

  it("starts an awaited commit without a tick, as soon as the previous one has finished", () => {
    const lone = new LoneHost().lead();
    const { backend } = lone.host;
    const commitsAfter = (action: () => void): number => {
      lone.served.propose(NOBODY, put("a"), () => undefined);
      lone.settle();
      action();
      lone.settle();
      return backend.startedCommits;
    };
    const [expedite, finish] = [() => backend.expediteCommit(), () => backend.finishCommit()];
    assert.deepEqual([finish, expedite, expedite, finish, finish].map(commitsAfter), [0, 1, 1, 2, 2]);
  });

  it("sends to its followers while its own log still writes", () => {
    const lone = new LoneHost([OWN_ID, OTHER_ID]).start();
    lone.host.push({ kind: "campaign" });
    lone.settle();
    const answer = (asked: MessageType, type: MessageType): void => {
      const request = lone.sent.find((message) => message.type === asked);
      assert.ok(request !== undefined);
      lone.host.push({ kind: "receive", message: { ...request, type, from: OTHER_ID, to: OWN_ID } });
    };
    answer(MessageType.MsgPreVote, MessageType.MsgPreVoteResp);
    lone.settle();
    answer(MessageType.MsgVote, MessageType.MsgVoteResp);
    lone.turn();
    assert.equal(lone.host.member.isLeader, true);
    assert.ok(lone.writes.length > 0, "its own log still writes");
    assert.ok(lone.sent.some(({ type, entries }) => type === MessageType.MsgApp && entries.length > 0));
  });

  it("puts received snapshots in place one after the other, and leaves the old state with the next step", () => {
    const lone = new LoneHost([OWN_ID, OTHER_ID]).start().settle();
    const old = lone.host.backend;
    lone.receiveSnapshot(100);
    lone.settle();
    lone.receiveSnapshot(200);
    lone.settle();
    assert.deepEqual(
      lone.opening.map(({ index }) => index),
      [100],
    );
    lone.noted.length = 0;
    const first = rowsAt(100);
    lone.opening[0]?.opened(first);
    assert.equal(lone.host.backend, first.backend);
    assert.notEqual(lone.host.backend, old);
    assert.deepEqual(lone.noted, ["remove all"], "the member still steps over the old one");
    assert.deepEqual(
      lone.opening.map(({ index }) => index),
      [100, 200],
    );
    lone.settle();
    assert.deepEqual(lone.noted, ["remove all", "replaced by 100"]);
    lone.opening[1]?.opened(rowsAt(200));
    lone.settle();
    assert.equal(lone.host.member.appliedIndex, 200);
  });

  it("stops once everyone knows and the log is whole", () => {
    const lone = new LoneHost().lead();
    const told: string[] = [];
    lone.served.propose(NOBODY, put("a"), (settled) => told.push(settled.kind === "failed" ? settled.code : ""));
    lone.turn();
    lone.served.propose(NOBODY, put("b"), (settled) => told.push(settled.kind === "failed" ? settled.code : ""));
    lone.host.stop(() => told.push("over"));
    assert.deepEqual(told, ["Stopped", "Stopped"]);
    for (const done of lone.writes) done();
    assert.deepEqual(told, ["Stopped", "Stopped", "over"]);
    lone.served.propose(NOBODY, put("c"), (settled) => told.push(settled.kind === "failed" ? settled.code : ""));
    assert.equal(told.at(-1), "Stopped");
  });

  it("ends when its log fails, and a stop does not wait for that log", () => {
    const failing = new LoneHost().lead();
    failing.host.fail(new Error("disk"));
    failing.host.fail(new Error("disk"));
    assert.equal(failing.noted.filter((line) => line === "failed: disk").length, 1);
    assert.equal(failing.host.push({ kind: "tick" }), false);
    const stopping = new LoneHost().lead();
    const told: string[] = [];
    stopping.served.propose(NOBODY, put("a"), () => told.push("told"));
    stopping.turn();
    stopping.host.stop(() => told.push("over"));
    stopping.host.fail(new Error("disk"));
    assert.deepEqual(told, ["told", "over"]);
  });
});
