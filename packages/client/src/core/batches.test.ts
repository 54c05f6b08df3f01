import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { Batches } from "./batches.ts";
import { incrementStep } from "./counter.ts";

function counter() {
  const members = new ScriptedMembers({ a: "up" });
  const batches = new Batches(members.core.host);
  const operation = (by, timeoutMs = 10_000) =>
    batches.submit("n", { input: { by }, timeoutMs }, () => incrementStep(members.core, encodeUtf8("n")));
  const written = () => decodeUtf8(members.last.requests[0].success[0].request.value.value);
  return { members, operation, written, add: (...args) => members.start(operation(...args)) };
}
const outcomes = (...calls) => calls.map(([result]) => result?.error?.code ?? result?.value);

describe("client/batched increments", () => {
  it("leaves out a call that has ended before the write", () => {
    const { members, operation, written, add } = counter();
    const [hasty, patient] = [add(1, 100), add(10)];
    operation(100)(() => assert.fail("it was cancelled"))();
    members.advance(200);
    assert.deepEqual(outcomes(hasty, patient), ["Timeout", undefined]);
    members.last.respond({ kvs: [] });
    assert.equal(written(), "10");
  });

  it("does not repeat a write that may have been applied, and reads again for later calls", () => {
    const { members, written, add } = counter();
    const sent = [add(1, 100), add(1)];
    members.last.respond({ kvs: [] });
    const later = add(5);
    members.advance(200);
    assert.deepEqual(outcomes(...sent), ["OutcomeUnknown", undefined]);
    members.last.fail(14, "connection lost");
    members.last.respond({ kvs: [{ value: encodeUtf8("2") }] });
    assert.equal(written(), "7");
    members.last.respond({ succeeded: true });
    assert.deepEqual(outcomes(...sent, later), ["OutcomeUnknown", "OutcomeUnknown", 7]);
  });
});
