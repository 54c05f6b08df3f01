import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newWatchResponse } from "@quorate/proto";
import { CancelledWatches, withoutOwnId } from "./cancelled-watches.ts";

describe("mixed/cancelled-watches", () => {
  it("drops what comes for a watch between its cancellation and its end, and progress that would cover it", () => {
    const watches = new CancelledWatches();
    const heard = (...ids: number[]): number[] =>
      ids.filter((watchId) => watches.passes(newWatchResponse({ watchId })));
    assert.deepEqual(heard(1, 2, -1), [1, 2, -1]);
    watches.sent({ requestUnion: { kind: "cancelRequest", value: { watchId: 1 } } });
    assert.deepEqual(heard(-1, 1, 2, -1), [-1, 2]);
    assert.ok(watches.passes(newWatchResponse({ watchId: 1, canceled: true })));
    assert.deepEqual(heard(1, 2, -1), [1, 2, -1]);
  });

  it("removes the id from a create request, but not from a cancellation", () => {
    const sent = (kind, value) => withoutOwnId({ requestUnion: { kind, value } }).requestUnion.value;
    assert.deepEqual(sent("createRequest", { watchId: 1, startRevision: 7 }), { watchId: 0, startRevision: 7 });
    assert.deepEqual(sent("cancelRequest", { watchId: 1 }), { watchId: 1 });
  });
});
