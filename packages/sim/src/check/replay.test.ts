import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { LogEntry } from "../history/history.ts";
import { positionsAtRevision, replayLog } from "./replay.ts";
import { grant, put, toBody } from "./testing/history-builder.ts";

const MOMENT = { ms: 0, order: 0 };

describe("sim/check/replay", () => {
  it("returns the log positions at which a revision was current", () => {
    const bodies = [undefined, toBody(put("a", "1")), toBody(grant(7n)), toBody(put("a", "2"))];
    const log = bodies.map(
      (body, i): LogEntry => ({
        index: 10 * (i + 1),
        term: 1,
        requestId: 1n,
        body,
        committed: MOMENT,
        proposed: MOMENT,
      }),
    );
    const replay = replayLog(log);
    assert.equal(replay.model.revision, 3);
    // Reads have the odd positions, between entries.
    assert.deepEqual(positionsAtRevision(replay, 1), { low: 1, high: 39 });
    assert.deepEqual(positionsAtRevision(replay, 2), { low: 41, high: 79 });
    assert.deepEqual(positionsAtRevision(replay, 3), { low: 81, high: Number.POSITIVE_INFINITY });
    assert.equal(positionsAtRevision(replay, 4), undefined);
  });
});
