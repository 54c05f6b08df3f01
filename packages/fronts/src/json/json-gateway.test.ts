import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { SingleMember } from "@quorate/api/testing";
import { Router } from "@quorate/grpc";
import { nodeTimers, type ResponseStream } from "@quorate/http";
import { encodeUtf8, LeaseService } from "@quorate/proto";
import { until } from "@quorate/testkit";
import { ServiceRouter } from "../grpc/grpc.ts";
import { JsonGateway } from "./json-gateway.ts";

const HEAD = {
  method: "POST",
  target: "/v3/lease/keepalive",
  path: "/v3/lease/keepalive",
  query: new URLSearchParams(),
  header: () => undefined,
  host: "a",
  isSecure: false,
};

describe("fronts/json/json-gateway", () => {
  it("pauses the requests of a client that reads no responses, and resumes when it does", async () => {
    let served = 0;
    const registry = new ServiceRouter(new Router(), new SingleMember());
    registry.stream(
      LeaseService.leaseKeepAlive,
      { permission: "anybody", describe: () => ({ kind: "read" }) },
      (call) => {
        call.onMessage = ({ ID }) => {
          served++;
          call.write({ header: undefined, ID, TTL: 1 });
        };
        call.onEnd = () => call.end();
      },
    );
    const deps = { timers: nodeTimers };
    const gateway = new JsonGateway({ methods: registry, maxRequestBytes: 1_000, maxCalls: 1, ...deps });
    let queuedBytes = 0;
    let isPaused = false;
    let isEnded = false;
    const answer: ResponseStream = {
      head: (status) => assert.equal(status, 200),
      write: ({ length }) => (queuedBytes += length),
      end: () => (isEnded = true),
      abort: () => assert.fail("the answer is whole"),
      queuedBytes: () => queuedBytes,
      pause: () => (isPaused = true),
      resume: () => (isPaused = false),
    };
    const body = gateway.serve(HEAD, answer);
    const chunk = encodeUtf8('{"ID":7}'.repeat(10_000));
    let sent = 0;
    const turn = (): Promise<unknown> => new Promise((resolve) => setImmediate(resolve));
    for (; !isPaused; await turn(), sent += 10_000) body.data(chunk);
    let before = -1;
    for (; before !== served; await turn()) before = served;
    assert.ok(served < sent, "some wait");
    assert.ok(queuedBytes < 1024 * 1024, `${queuedBytes} bytes of answers were made`);
    body.end();
    await until(() => {
      queuedBytes = 0;
      body.drained();
      return isEnded;
    }, "the end");
    assert.deepEqual([served, isPaused], [sent, false]);
    body.over();
  });
});
