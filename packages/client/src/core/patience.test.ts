/** Waits without a deadline, which must neither last for ever nor flood the members. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newKeyValue, newRangeResponse, newWatchCreateRequest } from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { watchFromList } from "./watch/initial-watch.ts";

const request = newWatchCreateRequest({ key: encodeUtf8("k") });
const onError = (error) => assert.fail(error);

/** Returns a client whose members refuse every stream with this message. */
function refusedWith(message) {
  const members = new ScriptedMembers({ a: "up", b: "up" });
  members.onReceived = (call) => members.core.host.after(1, () => call.fail(14, message));
  members.core.watch(request, { onEvents: () => {}, onError });
  members.advance(10_000);
  return members;
}

function attemptsInAMinute(members) {
  const before = members.received.length;
  members.advance(60_000);
  return members.received.length - before;
}

describe("client/patience", () => {
  it("lists the first keys of a watch, even if that takes longer than the client's timeout", () => {
    const members = new ScriptedMembers({ a: "up" });
    const page = newRangeResponse({ header: { revision: 5 }, kvs: [newKeyValue({ modRevision: 4 })] });
    members.onReceived = (call) =>
      call.method === "Range" && members.core.host.after(70_000, () => call.isOpen && call.respond(page));
    const seen = [];
    const onEvents = (events, at) => seen.push([events.length, at]);
    watchFromList(members.core, request, { onEvents, onInterrupted: ({ code }) => seen.push(code), onError });
    members.advance(142_000);
    assert.deepEqual(seen, ["Timeout", "Timeout", "Timeout", [1, 5]]);
  });

  it("replaces a dead connection, however long its only answered probe took", () => {
    const members = new ScriptedMembers({ a: "frozen" }, { dialTimeoutMs: 20_000 });
    members.advance(9_000);
    members.conditions.set("a", "up");
    members.advance(100);
    const [dead] = members.connections;
    assert.equal(members.core.pool.statuses[0].state, "ready");
    dead.condition = "frozen";
    members.advance(20_000);
    members.core.watch(request, { onEvents: () => {}, onError });
    assert.notEqual(members.last.connection, dead);
  });

  it("rarely repeats a watch that the members have no memory for", () => {
    const attempts = attemptsInAMinute(refusedWith("quorate: this client holds too much memory here"));
    assert.ok(attempts >= 12 && attempts <= 24, `${attempts} attempts`);
  });

  it("often repeats a watch that waits for a member to catch up", () => {
    const attempts = attemptsInAMinute(refusedWith("quorate: the member is catching up"));
    assert.ok(attempts >= 100, `${attempts} attempts`);
  });
});
