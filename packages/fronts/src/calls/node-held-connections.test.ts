/** All connections share a budget for unread responses. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { labMemory } from "@quorate/api/testing";
import { bytesMethod, GrpcClient, GrpcServer, Router, StatusCode } from "@quorate/grpc";
import { KVService } from "@quorate/proto";
import { until } from "@quorate/testkit";
import { heldConnections } from "./node-held-connections.ts";

const HOST = "127.0.0.1";
const READ = bytesMethod(KVService.range.path, KVService.range);
const STREAM = bytesMethod(KVService.rangeStream.path, KVService.rangeStream);
const RESPONSE = new Uint8Array(500_000);
const BUDGET = 16_000_000;
const SMALL_WINDOWS = { streamWindowBytes: 65_535, maxWindowBytes: 65_535 };
const ignore = (): void => {};

async function startServer(t: TestContext) {
  const { memory, pass } = labMemory(BUDGET);
  /** For each request in order, whether its first attempt was deferred. */
  const deferred: boolean[] = [];
  const served = { count: 0 };
  const router = new Router().handle(READ, (_, call) => {
    const read = (): void => {
      if (call.defersRead(RESPONSE.length, read)) return;
      served.count++;
      call.respond(RESPONSE);
    };
    read();
    deferred.push(!call.isFinished);
  });
  router.handle(STREAM, (_, call) => {
    call.holding = memory.open({ user: "", address: HOST }, "streams");
    if (!call.defersRead(RESPONSE.length, ignore)) call.write(RESPONSE);
    served.count++;
  });
  // Without ticks, a deferred read continues only if it is woken.
  const server = new GrpcServer({ router, tickMs: 1e9, ...heldConnections(memory, false) });
  const { port } = await server.listen(0, HOST);
  t.after(() => server.close(0));
  const connect = (): GrpcClient => {
    const client = new GrpcClient({ host: HOST, port, limits: SMALL_WINDOWS });
    t.after(() => client.close());
    return client;
  };
  /** Starts a read, and leaves its response unread. The result reads it, and resolves to the status code. */
  const begin = async (client: GrpcClient): Promise<() => Promise<number>> => {
    const count = deferred.length;
    let code: number | undefined;
    const call = client.stream(READ, {}, { onMessage: ignore, onStatus: (status) => (code = status.code) });
    call.pause();
    call.send(new Uint8Array());
    await until(() => deferred.length > count || code !== undefined, "the request has arrived");
    assert.equal(code, undefined, `request ${count} is accepted`);
    return async () => {
      call.resume();
      await until(() => code !== undefined, `response ${count} has arrived`);
      return code ?? StatusCode.Unknown;
    };
  };
  return { memory, pass, deferred, served, connect, begin };
}

describe("fronts/held connections", () => {
  it("serves the other connections of an address while one reads nothing", async (t) => {
    const { deferred, connect, begin } = await startServer(t);
    const [stalled, other] = [connect(), connect()];
    for (let i = 0; i < 40; i++) await begin(stalled);
    assert.equal(deferred.at(-1), true);
    const finish = await begin(other);
    assert.equal(deferred.at(-1), false);
    assert.equal(await finish(), StatusCode.OK);
  });

  it("drops the calls that have been stalled longest, and only as many as it must", async (t) => {
    const { pass, served, connect, begin } = await startServer(t);
    const reads = [];
    for (let i = 0; i < 27; i++) {
      reads.push(await begin(connect()));
      pass(1);
    }
    assert.ok(served.count < 27, "the last read waits");
    pass(2_500);
    assert.ok(served.count < 27, "no call is dropped early");
    pass(500);
    await until(() => served.count === 27, "the last read is served");
    const codes = await Promise.all(reads.map((finish) => finish()));
    const dropped = codes.lastIndexOf(StatusCode.Unavailable) + 1;
    assert.ok(dropped >= 1 && dropped <= 13, `${dropped} calls were dropped`);
    assert.deepEqual(
      codes,
      codes.map((_, i) => (i < dropped ? StatusCode.Unavailable : StatusCode.OK)),
    );
  });

  it("counts the unread piece of a stream once, as it did when it admitted the piece", async (t) => {
    const { memory, served, connect } = await startServer(t);
    const call = connect().stream(STREAM, {}, { onMessage: ignore, onStatus: ignore });
    call.pause();
    call.send(new Uint8Array());
    await until(() => served.count === 1, "the piece is written");
    assert.equal(Math.round(memory.held.process / RESPONSE.length), 1);
  });

  it("defers a burst on many connections without refusing any, and continues as the client reads", async (t) => {
    const { memory, served, connect, begin } = await startServer(t);
    const reads: (() => Promise<number>)[] = [];
    for (let i = 0; i < 40; i++) reads.push(await begin(connect()));
    assert.equal(memory.shortage, 0);
    assert.ok(memory.held.process < 0.9 * BUDGET, `${memory.held.process} bytes are held`);
    const first = served.count;
    await Promise.all(reads.slice(0, 2).map((finish) => finish()));
    await until(() => served.count > first, "a deferred read has continued");
    assert.ok(memory.held.process < 0.9 * BUDGET, `${memory.held.process} bytes are held after two were read`);
    assert.deepEqual(new Set(await Promise.all(reads.map((finish) => finish()))), new Set([StatusCode.OK]));
  });
});
