import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ProgressState } from "@quorate/raft";
import { Handover } from "./handover.ts";

const TERM_START = 1_000;

/** Returns the successor that a new leader chooses within ten ticks. The functions give positions at each tick. */
function successorOf({ own, peer, last }): bigint | undefined {
  let tick = 0;
  const peers = { liveness: { wasActiveAfter: () => true }, statusOf: () => ({ applied: peer(tick) }) };
  const handover = new Handover({ peers, now: () => 100 * tick, tickMs: 100 });
  for (; tick < 10; tick++) {
    const progress = { match: last(tick), state: ProgressState.Replicate, isLearner: false, recentActive: true };
    const status = { id: 1n, lead: 1n, progress: new Map([1n, 2n].map((id) => [id, progress])) };
    if (own(tick) >= TERM_START) return undefined;
    const successor = handover.tick(status, { applied: own(tick), termStart: TERM_START, last: last(tick) });
    if (successor !== undefined) return successor;
  }
}

describe("replicate/handover", () => {
  const idle = { peer: () => TERM_START, last: () => TERM_START };
  for (const [name, positions, expected] of [
    ["hands over while it restores", { ...idle, own: () => 0 }, 2n],
    ["hands over while it replays a long log", { ...idle, own: (tick) => 10 * tick }, 2n],
    ["stays if it has nearly caught up", { ...idle, own: (tick) => 950 + 10 * tick }, undefined],
    [
      "stays if the other has a longer backlog of newer commands",
      { own: (tick) => 900 + 10 * tick, peer: (tick) => TERM_START + 10 * tick, last: () => 1_400 },
      undefined,
    ],
  ])
    it(name, () => assert.equal(successorOf(positions), expected));
});
