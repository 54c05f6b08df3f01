import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newDeleteRangeRequest, newPutRequest, newRangeRequest } from "@quorate/proto";
import { LoneMember } from "./testing/lone-member.ts";

const KEYS = 6_000;
const ALL = { key: encodeUtf8("k"), rangeEnd: encodeUtf8("l") };

describe("member/member, an entry of many steps", () => {
  it("commits nothing of it before its end, and goes on with everything else", () => {
    const lone = new LoneMember({ backendBatchMs: 1 }).elect();
    const { store } = lone.member.machine.parts;
    const put = (i: number) => lone.request({ kind: "put", value: newPutRequest({ key: encodeUtf8(`k${i}`) }) }).event;
    lone.settle(...Array.from({ length: KEYS }, (_, i) => put(i)));
    lone.backend.finishCommit();
    let commits = 0;
    const startCommit = lone.backend.startCommit.bind(lone.backend);
    lone.backend.startCommit = (applied) => {
      commits++;
      return startCommit(applied);
    };
    const { event, answers } = lone.request({ kind: "deleteRange", value: newDeleteRangeRequest(ALL) });
    const { currentRev } = store;
    lone.step(event);
    commits = 0;
    let effects = lone.sync();
    let steps = 0;
    for (; answers.length === 0; steps++) {
      assert.deepEqual([commits, store.currentRev, effects.more], [0, currentRev, true]);
      assert.equal(store.range(newRangeRequest(ALL)).count, KEYS);
      lone.nowMs += 10;
      // Requests that arrive meanwhile go to the log, and wait to be applied.
      effects = lone.step(put(KEYS + steps));
      assert.equal(lone.sync().messages.length, 0);
    }
    assert.ok(steps >= 2, `${steps} steps`);
    const [answer] = answers;
    assert.ok(answer?.kind === "deleteRange" && answer.deleted === KEYS && answer.revision === currentRev + 1);
    lone.nowMs += 10;
    lone.settle();
    assert.ok(commits > 0);
    assert.equal(store.range(newRangeRequest(ALL)).count, steps);
  });
});
