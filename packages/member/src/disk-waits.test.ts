import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newPutRequest } from "@quorate/proto";
import { LoneMember, TICK_MS } from "./testing/lone-member.ts";

const PUT = { kind: "put", value: newPutRequest({ key: Uint8Array.of(1) }) } as const;

describe("member: disk work in progress", () => {
  it("tells for how many whole ticks the log has finished nothing", () => {
    const lone = new LoneMember().elect();
    lone.step(lone.request(PUT).event);
    const waits = [1, 2, 3].map(() => {
      lone.step({ kind: "tick" });
      return lone.member.logWaitMs;
    });
    assert.deepEqual(waits, [0, TICK_MS, 2 * TICK_MS]);
    lone.sync();
    assert.equal(lone.member.logWaitMs, 0);
  });

  it("tells when the backend's unfinished commit began", () => {
    const lone = new LoneMember().elect();
    lone.ask(PUT);
    assert.equal(lone.member.commitStartedMs, undefined);
    lone.pass(10 * TICK_MS);
    assert.equal(lone.member.commitStartedMs, TICK_MS);
    lone.backend.finishCommit();
    assert.equal(lone.member.commitStartedMs, undefined);
  });
});
