import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { parseTraceparent } from "./spans.ts";
import { Tracer } from "./tracer.ts";

const TRACE = "0af7651916cd43dd8448eb211c80319c";
const SPAN = "b7ad6b7169203331";

function newTracer(samplesPerMillion) {
  const ended = [];
  let nowMs = 0;
  const deps = { random: new Prng("tracer"), now: () => nowMs++, ended: (span) => ended.push(span) };
  return { tracer: new Tracer({ samplesPerMillion }, deps), ended };
}

describe("telemetry/tracing/tracer", () => {
  it("parses a caller's trace context", () => {
    const { traceId, spanId, isSampled } = parseTraceparent(`00-${TRACE}-${SPAN}-01`);
    assert.deepEqual([traceId.toHex(), spanId.toHex(), isSampled], [TRACE, SPAN, true]);
    assert.equal(parseTraceparent(`00-${TRACE}-${SPAN}-02`).isSampled, false);
    assert.equal(parseTraceparent(`01-${TRACE}-${SPAN}-03-more`).isSampled, true);
  });

  for (const text of [
    undefined,
    "",
    `ff-${TRACE}-${SPAN}-01`,
    `00-${TRACE}-${SPAN}-01-more`,
    `00-${"0".repeat(32)}-${SPAN}-01`,
    `00-${TRACE}-${"0".repeat(16)}-01`,
    `00-${TRACE.toUpperCase()}-${SPAN}-01`,
  ]) {
    it(`reads nothing from ${text}`, () => assert.equal(parseTraceparent(text), undefined));
  }

  it("follows the caller's sampling decision, and samples a fraction of the other calls", () => {
    const isTraced = (tracer, caller) => tracer.call("a", caller) !== undefined;
    const [sampled, other] = [parseTraceparent(`00-${TRACE}-${SPAN}-01`), parseTraceparent(`00-${TRACE}-${SPAN}-00`)];
    assert.deepEqual(
      [sampled, other, undefined].map((caller) => isTraced(newTracer(0).tracer, caller)),
      [true, false, false],
    );
    assert.deepEqual(
      [sampled, other, undefined].map((caller) => isTraced(newTracer(1e6).tracer, caller)),
      [true, false, true],
    );
    const { tracer } = newTracer(250_000);
    const traced = Array.from({ length: 4_000 }, () => isTraced(tracer, undefined)).filter(Boolean).length;
    assert.ok(traced > 900 && traced < 1_100, `${traced} of 4000`);
  });

  it("records waits as child spans, including those that follow another wait", () => {
    const { tracer, ended } = newTracer(1e6);
    const call = tracer.call("call", undefined);
    const waiting = [];
    tracer.run(call, () => {
      const read = tracer.waiting(
        "read",
        () =>
          waiting.push(
            tracer.waiting(
              "write",
              () => {},
              (why) => why,
            ),
          ),
        () => undefined,
      );
      waiting.push(read);
    });
    // A wait of another call, or of none.
    const done = () => {};
    assert.equal(
      tracer.waiting("other", done, () => undefined),
      done,
    );
    waiting.shift()();
    waiting.shift()("TooManyRequests");
    tracer.end(call);
    assert.deepEqual(
      ended.map(({ name, parentId, failure }) => [name, parentId === call.spanId, failure]),
      [
        ["read", true, undefined],
        ["write", true, "TooManyRequests"],
        ["call", false, undefined],
      ],
    );
  });
});
