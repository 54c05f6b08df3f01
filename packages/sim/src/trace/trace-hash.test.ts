import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { TraceEvent } from "./trace-event.ts";
import { TraceHash } from "./trace-hash.ts";

const SEND: TraceEvent = { ms: 1.5, lane: "m1", kind: "send", text: "MsgApp", to: "m2", id: 7, term: 3, index: 9 };

describe("sim/trace-hash", () => {
  it("is equal for equal traces", () => {
    assert.equal(hashOf([SEND, { ...SEND, ms: 2 }]), hashOf([{ ...SEND }, { ...SEND, ms: 2 }]));
    assert.match(hashOf([SEND]), /^[0-9a-f]{16}$/);
  });

  it("differs when any field differs, is missing, or is swapped", () => {
    const variants: TraceEvent[] = [
      SEND,
      { ...SEND, ms: 1.5000000000000002 },
      { ...SEND, lane: "m3" },
      { ...SEND, kind: "lose" },
      { ...SEND, text: "MsgApp " },
      { ...SEND, to: "m3" },
      { ...SEND, id: 8 },
      { ...SEND, term: 4 },
      { ...SEND, index: 2 ** 33 + 9 },
      { ...SEND, what: "" },
      { ms: 1.5, lane: "m1", kind: "send", text: "MsgApp", to: "m2", id: 7, term: 3 },
      { ms: 1.5, lane: "m1", kind: "send", text: "MsgApp", to: "m2", id: 7, index: 3 },
    ];
    assert.equal(new Set(variants.map((event) => hashOf([event]))).size, variants.length);
  });

  it("differs by order and by number of events", () => {
    const other: TraceEvent = { ...SEND, lane: "m2" };
    const hashes = [[], [SEND], [SEND, SEND], [SEND, other], [other, SEND]].map(hashOf);
    assert.equal(new Set(hashes).size, hashes.length);
  });

  it("spreads small differences over all digits", () => {
    const hashes = Array.from({ length: 2000 }, (_, id) => hashOf([{ ...SEND, id }]));
    for (let digit = 0; digit < 16; digit++) {
      assert.equal(new Set(hashes.map((hash) => hash[digit])).size, 16, `digit ${digit}`);
    }
    assert.equal(new Set(hashes.map((hash) => hash.slice(0, 8))).size, 2000);
    assert.equal(new Set(hashes.map((hash) => hash.slice(8))).size, 2000);
  });

  it("may be read while events still come", () => {
    const hash = new TraceHash();
    hash.emit(SEND);
    const first = hash.digest();
    assert.equal(hash.digest(), first);
    hash.emit(SEND);
    assert.notEqual(hash.digest(), first);
    assert.equal(hash.events, 2);
  });
});

function hashOf(events: readonly TraceEvent[]): string {
  const hash = new TraceHash();
  for (const event of events) hash.emit(event);
  return hash.digest();
}
