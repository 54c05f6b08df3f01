import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StartError } from "@quorate/base";
import { newMessage } from "@quorate/proto";
import { BlankLogGate } from "./blank-log-gate.ts";

const [A, B] = [2n, 3n];

describe("control/lost-disk/blank-log-gate", () => {
  it("delivers a sender's messages in order after its response, and later ones at once", () => {
    const { receive, respond, events } = gateOf(false);
    for (const index of [1, 2, 3]) receive(A, index);
    receive(B, 1);
    assert.deepEqual(events, []);
    respond(A, false);
    receive(A, 4);
    assert.deepEqual(events, ["2/1", "2/2", "2/3", "2/4"]);
  });

  it("drops the messages of a peer that knows the member from an earlier run", () => {
    const { receive, respond, events } = gateOf(false);
    receive(A, 1);
    respond(A, true);
    receive(A, 2);
    assert.deepEqual(events, ["refused"]);
  });

  it("does not refuse a member for what it has published in this run", () => {
    const { receive, respond, events } = gateOf(true);
    receive(A, 1);
    respond(A, true);
    assert.deepEqual(events, ["2/1"]);
  });
});

function gateOf(mayHavePublished: boolean) {
  const events: string[] = [];
  const checks = new Map<bigint, (refusal: StartError | undefined) => void>();
  const gate = new BlankLogGate({
    check: (id, done) => void checks.set(id, done),
    mayHavePublished: () => mayHavePublished,
    onRefused: () => void events.push("refused"),
  });
  return {
    events,
    receive: (from: bigint, index: number) =>
      gate.receive(newMessage({ from, index }), () => events.push(`${from}/${index}`) > 0),
    respond: (id: bigint, isKnown: boolean) =>
      checks.get(id)?.(isKnown ? new StartError("Forgetful", "it is known") : undefined),
  };
}
