import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { TraceRecorder } from "./recorder.ts";
import { tee } from "./tee.ts";
import { silentTraceSink, type TraceEvent } from "./trace-event.ts";

const EVENT: TraceEvent = { ms: 0, lane: "sim", kind: "phase", text: "faults" };

describe("sim/tee", () => {
  it("hands every event to every active sink", () => {
    const first = new TraceRecorder();
    const second = new TraceRecorder();
    const sink = tee([first, silentTraceSink, second]);
    assert.equal(sink.active, true);
    sink.emit(EVENT);
    assert.deepEqual([first.events(), second.events()], [[EVENT], [EVENT]]);
  });

  it("is inactive without an active sink, and returns a single one as it is", () => {
    const only = new TraceRecorder();
    assert.equal(tee([]).active, false);
    assert.equal(tee([silentTraceSink]).active, false);
    assert.equal(tee([silentTraceSink, only]), only);
  });
});
