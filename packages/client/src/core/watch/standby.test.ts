/** A watch between its old stream and a new one. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  newEvent,
  newKeyValue,
  newRangeRequest,
  newWatchCreateRequest,
  newWatchResponse,
} from "@quorate/proto";
import { ScriptedMembers } from "../../testing/scripted-members.ts";

const send = (stream, revision, more) =>
  stream.respond(newWatchResponse({ header: { revision, clusterId: 1n }, ...more }));
const create = (stream, revision) => send(stream, revision, { created: true });
const events = (stream, revisions, more) =>
  send(stream, 99, { events: revisions.map((modRevision) => newEvent({ kv: newKeyValue({ modRevision }) })), ...more });
const compact = (stream) => send(stream, 0, { canceled: true, compactRevision: 9 });

const REFUSALS = {
  Compacted: (stream, members) => {
    create(stream, 9);
    members.advance(2_000);
    compact(stream);
  },
  Unauthenticated: (stream) =>
    send(stream, 9, { created: true, canceled: true, cancelReason: "etcdserver: invalid auth token" }),
};

/** Starts a watch after revision 5, and stalls its connection until it has opened a second stream. */
function stalled(listener = {}, channel = {}) {
  const members = new ScriptedMembers({ a: "up" });
  const [seen, statuses] = [[], []];
  const control = members.core.watch(newWatchCreateRequest({ key: encodeUtf8("k") }), {
    onEvents: (batch) => seen.push(...batch.map(({ kv }) => kv.modRevision)),
    onError: ({ code }) => seen.push(code),
    onResponse: ({ canceled }) => canceled && seen.push("canceled"),
    onConnected: () => statuses.push("connected"),
    onInterrupted: () => statuses.push("interrupted"),
    ...listener,
  });
  const old = members.last;
  Object.assign(old.connection, channel);
  create(old, 5);
  old.connection.condition = "frozen";
  while (members.last === old) members.advance(100);
  const recover = () => Object.assign(old.connection, { condition: "up" });
  return { members, control, seen, statuses, old, next: members.last, recover };
}

describe("client/standby", () => {
  for (const [code, refuse] of Object.entries(REFUSALS)) {
    it(`stays on an idle old stream that recovers after ${code}, and still notices its death`, () => {
      const { members, seen, statuses, old, next, recover } = stalled();
      refuse(next, members);
      members.advance(3_000);
      assert.equal(statuses.at(-1), "interrupted");
      recover();
      members.advance(60_000);
      events(old, [10]);
      assert.deepEqual([seen, statuses.at(-1), members.received.length], [[10], "connected", 2]);
      old.connection.condition = "frozen";
      members.advance(16_000);
      assert.equal(members.last.requests[0].requestUnion.value.startRevision, 11);
    });

    it(`ends with ${code} if the old stream stays silent, or breaks`, () => {
      for (const breaks of [false, true]) {
        const { members, seen, old, next } = stalled();
        refuse(next, members);
        if (breaks) old.fail(14, "connection lost");
        members.advance(breaks ? 500 : 10_000);
        refuse(members.last, members);
        assert.deepEqual([seen, old.isOpen], [["canceled", code], false]);
      }
    });
  }

  it("does not return to a silent stream with its own socket just because other sockets respond", () => {
    const { members, seen, statuses, next, recover } = stalled({}, { hasSocketPerCall: true });
    REFUSALS.Compacted(next, members);
    recover();
    members.advance(10_000);
    assert.equal(statuses.at(-1), "interrupted");
    REFUSALS.Compacted(members.last, members);
    assert.deepEqual(seen, ["canceled", "Compacted"]);
  });

  for (const hasSocketPerCall of [true, false])
    it(`${hasSocketPerCall ? "frees" : "keeps"} a silent stream when calls hang after the new one was created`, () => {
      const { members, old, next } = stalled({}, { hasSocketPerCall });
      Object.assign(next.connection, { hasSocketPerCall });
      create(next, 9);
      members.conditions.set("a", "frozen");
      members.start(members.core.call(KVService.range, newRangeRequest()));
      members.advance(2_500);
      assert.deepEqual([old.isOpen, next.isOpen], [!hasSocketPerCall, true]);
    });

  it("returns to the old stream if new ones keep failing", () => {
    const { members, statuses, next, recover } = stalled();
    recover();
    members.advance(500);
    next.fail(8, "etcdserver: too many requests");
    members.advance(500);
    assert.deepEqual([statuses.at(-1), members.received.length], ["connected", 2]);
  });

  it("delivers each revision once and whole from both streams, until the new one has caught up", () => {
    const { seen, old, next } = stalled();
    create(next, 9);
    events(old, [6], { fragment: true });
    events(next, [6, 6]);
    events(next, [7], { fragment: true });
    events(old, [6, 7, 7, 8]);
    events(next, [7, 8, 9]);
    assert.deepEqual([seen, old.isOpen], [[6, 6, 7, 7, 8, 9], false]);
  });

  it("closes the old stream once an idle new one has lasted", () => {
    const { members, old, next, recover } = stalled();
    create(next, 9);
    recover();
    members.advance(10_000);
    assert.deepEqual([old.isOpen, next.isOpen], [false, true]);
  });

  it("ignores a compaction that the old stream has passed before it broke", () => {
    const { members, seen, old, next } = stalled();
    create(next, 9);
    events(old, [9]);
    old.fail(14, "connection lost");
    compact(next);
    assert.deepEqual([seen, members.last.requests[0].requestUnion.value.startRevision], [[9], 10]);
  });

  it("sees no restore in a read that the old stream has overtaken", () => {
    const { members, seen, old, next } = stalled();
    create(next, 4);
    events(old, [7]);
    members.last.respond({ header: { revision: 6 } });
    assert.deepEqual(seen, [7]);
  });

  it("does not wait for the old stream after a restore, or if the listener can read again", () => {
    const [restored, view] = [stalled(), stalled({ recoversFromCompaction: true })];
    send(restored.next, 9, { created: true, header: { revision: 9, clusterId: 2n } });
    REFUSALS.Compacted(view.next, view.members);
    assert.deepEqual([restored.seen, view.seen], [["ClusterChanged"], ["canceled", "Compacted"]]);
  });

  it("pauses and closes both streams", () => {
    const { members, control, old, next } = stalled();
    control.pause();
    control.close();
    assert.deepEqual([old.isPaused, next.isPaused, old.isOpen, next.isOpen], [true, true, false, false]);
    members.core.pool.close();
    members.advance(100);
    assert.equal(members.pendingTimers, 0);
  });
});
