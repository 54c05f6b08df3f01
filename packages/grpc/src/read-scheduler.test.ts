import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ReadScheduler } from "./read-scheduler.ts";

/** The chunk sizes of a light client and of a flooding one, and the milliseconds that reading them takes. */
const LITTLE = 100;
const MUCH = 64 * 1024;
const MS = { [LITTLE]: 0.1, [MUCH]: 3 };

/** A process on simulated time. In each turn, every client with pending data is offered a read, in order. */
class Lab {
  nowMs = 0;
  longestTurnMs = 0;
  /** Who read, in order. */
  readonly read = [];
  #next = [];
  readonly #line = new ReadScheduler({ now: () => this.nowMs, nextTurn: (turn) => void this.#next.push(turn) });

  /** @param chunks of each client: how many, and how long. */
  run(clients, turns) {
    const left = clients.map(({ count }) => count);
    const waits = clients.map(() => false);
    const take = (i) => {
      left[i]--;
      waits[i] = false;
      this.nowMs += MS[clients[i].bytes];
      this.read.push(i);
    };
    for (let turn = 0; turn < turns; turn++) {
      const startedMs = this.nowMs;
      for (const [i, { bytes }] of clients.entries()) {
        if (left[i] === 0 || waits[i]) continue;
        if (this.#line.admits({ resumeRead: () => take(i) }, bytes)) take(i);
        else waits[i] = true;
      }
      this.#line.endTurn();
      for (const next of this.#next.splice(0)) next();
      this.longestTurnMs = Math.max(this.longestTurnMs, this.nowMs - startedMs);
    }
    return left;
  }
}

describe("grpc/read-scheduler", () => {
  it("lets everybody read at once while a turn is short", () => {
    const lab = new Lab();
    assert.deepEqual(lab.run(Array(20).fill({ bytes: LITTLE, count: 1 }), 1), Array(20).fill(0));
  });

  it("keeps turns short however many send, and reads everything in the end", () => {
    const lab = new Lab();
    const flood = Array(500).fill({ bytes: MUCH, count: 2 });
    assert.deepEqual(lab.run(flood, 1_000), Array(500).fill(0));
    assert.ok(lab.longestTurnMs < 30, `${lab.longestTurnMs} ms`);
    assert.deepEqual(new Set(lab.read.slice(0, 500)).size, 500, "each has had one turn before somebody has a second");
  });

  it("lets light clients overtake flooding ones, and disconnects neither", () => {
    const lab = new Lab();
    const clients = [...Array(100).fill({ bytes: MUCH, count: 3 }), { bytes: LITTLE, count: 50 }];
    const left = lab.run(clients, 60);
    assert.equal(left.at(-1), 0, "a request a turn or so");
    assert.ok(left[0] < 3, "the others go on meanwhile");
    assert.deepEqual(
      lab.run(
        clients.slice(0, 100).map((c, i) => ({ ...c, count: left[i] })),
        1_000,
      ),
      Array(100).fill(0),
    );
  });
});
