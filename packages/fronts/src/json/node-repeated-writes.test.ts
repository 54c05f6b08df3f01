import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { SingleMember } from "@quorate/api/testing";
import { Router } from "@quorate/grpc";
import { nodeTimers } from "@quorate/http";
import { encodeUtf8, KVService, newKeyValue } from "@quorate/proto";
import { ServiceRouter } from "../grpc/grpc.ts";
import { JsonGateway } from "./json-gateway.ts";

const MINUTE_MS = 60_000;

/** A gateway whose puts wait in `calls` until the test ends them. */
function open(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const calls = [];
  const methods = new ServiceRouter(new Router(), new SingleMember());
  const row = { permission: "anybody", describe: () => ({ kind: "read" }) };
  for (const method of [KVService.put, KVService.range]) methods.unary(method, row, (_, call) => calls.push(call));
  const deps = { timers: nodeTimers };
  const gateway = new JsonGateway({ methods, maxRequestBytes: 1_000, maxCalls: 10, ...deps });

  function post(key, { path = "/v3/kv/put", body = '{"key":"YQ=="}', authorization = "ann" } = {}) {
    const headers = { authorization, accept: key && `application/json; idempotency-key=${key}` };
    const reply = { status: 0, body: "", disconnect: () => listener.over() };
    const listener = gateway.serve(
      { method: "POST", path, header: (name) => headers[name] },
      {
        head: (status) => (reply.status = status),
        write: (bytes) => (reply.body += Buffer.from(bytes)),
        end: reply.disconnect,
        queuedBytes: () => 0,
      },
    );
    listener.data(encodeUtf8(body));
    return reply;
  }

  const respond = (bytes = 1) => calls.at(-1).respond({ prevKv: newKeyValue({ value: new Uint8Array(bytes) }) });
  /** Sends a put, and returns whether it reached the service. */
  function runs(key, options?, bytes?): boolean {
    calls.length = 0;
    post(key, options);
    if (calls.length > 0) respond(bytes);
    return calls.length > 0;
  }
  return { calls, post, respond, runs };
}

describe("fronts/json/repeated-writes", () => {
  it("answers a repeat with the first response, also while the first call runs without its client", (t) => {
    const { calls, post, respond } = open(t);
    post("k").disconnect();
    post("k").disconnect();
    const early = post("k");
    assert.deepEqual([calls.length, early.status], [1, 0]);
    respond();
    const late = post("k");
    for (const { status, body } of [early, late])
      assert.deepEqual([status, body], [200, '{"prev_kv":{"value":"AA=="}}']);
    assert.equal(calls.length, 1);
  });

  it("runs a request again unless it is a write with the same key, token and body", (t) => {
    const { runs, post, calls } = open(t);
    assert.deepEqual([runs("k"), runs("k"), runs("other"), runs(), runs()], [true, false, true, true, true]);
    assert.deepEqual([runs("k", { authorization: "bob" }), runs("k", { body: '{"key":"Yg=="}' })], [true, true]);
    calls.length = 0;
    for (let i = 0; i < 2; i++) post("read", { path: "/v3/kv/range" });
    assert.equal(calls.length, 2);
  });

  it("repeats a failure that may have had an effect, and forgets a refused caller", (t) => {
    const { calls, post, runs } = open(t);
    const first = post("k");
    calls[0].fail(14, "etcdserver: request timed out");
    assert.deepEqual([post("k").body, calls.length], [first.body, 1]);
    post("refused");
    calls[1].fail(16, "etcdserver: invalid auth token");
    assert.equal(runs("refused"), true);
  });

  it("fails the repeat of a write whose response was too large to keep", (t) => {
    const { calls, post, respond } = open(t);
    const first = post("k");
    respond(70_000);
    assert.equal(first.status, 200);
    assert.match(post("k").body, /"code":2,.*too large/);
    assert.equal(calls.length, 1);
  });

  it("remembers a write for one to two minutes after its end", (t) => {
    const { post, respond, runs } = open(t);
    post("slow");
    for (let i = 0; i < 3; i++) t.mock.timers.tick(MINUTE_MS);
    respond();
    t.mock.timers.tick(MINUTE_MS - 1);
    runs("k");
    t.mock.timers.tick(1);
    assert.equal(runs("slow"), false);
    t.mock.timers.tick(MINUTE_MS - 1);
    assert.equal(runs("k"), false);
    t.mock.timers.tick(1);
    assert.deepEqual([runs("slow"), runs("k")], [true, true]);
  });

  for (const [bound, count, bytes] of [
    ["10,000 writes", 10_000, 1],
    ["8 MiB", 140, 60_000],
  ]) {
    it(`remembers the last ${bound}, and at most twice as much`, (t) => {
      const { runs } = open(t);
      for (let i = 0; i <= 2 * count; i++) runs(`k${i}`, {}, bytes);
      assert.deepEqual([runs(`k${count + 1}`), runs("k0")], [false, true]);
    });
  }
});
