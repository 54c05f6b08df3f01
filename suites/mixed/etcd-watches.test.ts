import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newWatchResponse } from "@quorate/proto";
import { EtcdWatches, withoutOwnId } from "./etcd-watches.ts";

describe("mixed/etcd-watches", () => {
  it("drops what comes for a watch between its cancellation and its end, and progress that would cover it", () => {
    const watches = new EtcdWatches();
    const heard = (...ids: number[]): number[] =>
      ids.filter((watchId) => watches.passes(newWatchResponse({ watchId })));
    assert.deepEqual(heard(1, 2, -1), [1, 2, -1]);
    watches.sent({ requestUnion: { kind: "cancelRequest", value: { watchId: 1 } } });
    assert.deepEqual(heard(-1, 1, 2, -1), [-1, 2]);
    assert.ok(watches.passes(newWatchResponse({ watchId: 1, canceled: true })));
    assert.deepEqual(heard(1, 2, -1), [1, 2, -1]);
  });

  it("drops events from before the creation of a watch, unless it has a start revision", () => {
    const watches = new EtcdWatches();
    for (const startRevision of [0, 5])
      watches.sent({ requestUnion: { kind: "createRequest", value: { startRevision } } });
    const hear = (more) => watches.withoutEarlyEvents(newWatchResponse({ header: { revision: 8 }, ...more }));
    for (const watchId of [0, 1]) assert.ok(hear({ watchId, created: true }).created);
    const heard = (watchId, ...revisions) =>
      hear({ watchId, events: revisions.map((modRevision) => ({ kv: { modRevision } })) })?.events.length;
    assert.deepEqual([heard(0, 8), heard(0, 8, 9), heard(0), heard(1, 8)], [undefined, 1, 0, 1]);
  });

  it("removes the id from a create request, but not from a cancellation", () => {
    const sent = (kind, value) => withoutOwnId({ requestUnion: { kind, value } }).requestUnion.value;
    assert.deepEqual(sent("createRequest", { watchId: 1, startRevision: 7 }), { watchId: 0, startRevision: 7 });
    assert.deepEqual(sent("cancelRequest", { watchId: 1 }), { watchId: 1 });
  });
});
