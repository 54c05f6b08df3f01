import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ScriptedMembers } from "../../testing/scripted-members.ts";
import { renewLease } from "../session.ts";
import { operationOf } from "../task.ts";

function renewing(ms) {
  const members = new ScriptedMembers({ a: "up", b: "up" });
  const sentAt = [];
  const attempts = [];
  members.onReceived = (request) => {
    if (request.method !== "LeaseKeepAlive") return;
    attempts.push(request);
    sentAt.push(members.nowMs);
  };
  const results = members.start(operationOf(renewLease(members.core, 1n, { attemptMs: 400, timeoutMs: 60_000 })));
  members.advance(ms);
  return { members, attempts, sentAt, results, open: () => attempts.filter(({ isOpen }) => isOpen) };
}

describe("client/late-attempts", () => {
  for (const nth of [0, 1, 2])
    it(`counts a lease from the sending of attempt ${nth} if that is answered, and cancels the others`, () => {
      const { attempts, sentAt, results, open } = renewing(1_000);
      attempts[nth].respond({ TTL: 3 });
      assert.deepEqual([results, open()], [[{ value: { id: 1n, ttl: 3, sentMs: sentAt[nth] } }], []]);
    });

  it("keeps few attempts open, and none after the deadline", () => {
    const { members, attempts, results, open } = renewing(30_000);
    assert.ok(attempts.length > 20 && open().length <= 9);
    members.advance(30_000);
    assert.deepEqual([results[0].error.code, open()], ["Timeout", []]);
  });
});
