import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { PeerDistances, QUICK_REQUEST } from "./peer-distances.ts";

function distancesWith(electionMs) {
  const pings = [];
  let nowMs = 0;
  const distances = new PeerDistances(electionMs, {
    now: () => nowMs,
    ping: (_url, _limits, done) => pings.push(done),
  });
  const endPing = (ms, hasResponded) => {
    nowMs += ms;
    pings.shift()(hasResponded);
  };
  return { distances, pings, endPing, limits: (url) => distances.limitsOf(url, QUICK_REQUEST) };
}

describe("control/peers/peer-distances", () => {
  it("follows an election timeout above the default", () => {
    assert.deepEqual(distancesWith(1_000).limits("a"), QUICK_REQUEST);
    assert.deepEqual(distancesWith(2_000).limits("a"), { connectMs: 1_500, timeoutMs: 4_500 });
  });

  it("measures a peer once after timeouts, and forgets the distance when it responds quickly", () => {
    const { distances, pings, endPing, limits } = distancesWith(1_000);
    for (let i = 0; i < 3; i++) distances.timedOut("a");
    for (const ms of [3_300, 1_100]) endPing(ms, true);
    assert.deepEqual([limits("a"), limits("b"), pings], [{ connectMs: 2_700, timeoutMs: 7_500 }, QUICK_REQUEST, []]);
    distances.responded("a", 0);
    assert.deepEqual(limits("a"), QUICK_REQUEST);
  });

  it("keeps the short limits for a peer that is dead, or was frozen", () => {
    const { distances, endPing, limits } = distancesWith(1_000);
    distances.timedOut("dead");
    endPing(15_000, false);
    distances.timedOut("frozen");
    for (const ms of [9_000, 0]) endPing(ms, true);
    assert.deepEqual([limits("dead"), limits("frozen")], [QUICK_REQUEST, QUICK_REQUEST]);
  });
});
