import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentObserver } from "@quorate/fronts";
import { StatusCode } from "@quorate/grpc";
import { CallTrace } from "./recent-calls.ts";

describe("server/observe/logs/recent-calls", () => {
  it("counts calls, and remembers the last ones of each kind", () => {
    let nowMs = 0;
    const methods = () => [{ service: "a.KV", name: "Put", type: "unary" }];
    const trace = new CallTrace({ nowMs: () => nowMs, wallMs: () => 0, methods });
    const heard = [];
    const observer = trace.over({
      ...silentObserver,
      started: () => nowMs,
      handled: (...args) => heard.push(args),
    });
    const call = (tookMs, code = StatusCode.OK) => {
      const started = observer.started(0);
      nowMs += tookMs;
      observer.handled(0, code, started);
    };
    call(1_500);
    call(2, StatusCode.NotFound);
    for (let i = 0; i < 1_000; i++) call(1);
    observer.started(0);
    assert.equal(heard.length, 1_002);
    const [counts, slow, failed, last] = trace.describe().trimEnd().split("\n\n");
    const time = "1970-01-01T00:00:00.000Z";
    assert.equal(counts, "active\tended\tfailed\tlongest\tmethod\n1\t1002\t1\t1.500s\ta.KV/Put");
    assert.deepEqual(slow.split("\n").slice(1), [`${time}\t1.500s\tOK\ta.KV/Put`]);
    assert.deepEqual(failed.split("\n").slice(1), [`${time}\t0.002s\tNotFound\ta.KV/Put`]);
    assert.equal(last.split("\n").length, 101);
  });
});
