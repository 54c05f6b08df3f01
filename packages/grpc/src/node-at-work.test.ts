import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { type CallOptions, Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { bytesMethod, type Limits, Router } from "./index.ts";
import { HOST, serve } from "./testing/node-loopback.ts";

const READ = bytesMethod("/test.T/Read", { isClientStreaming: false, isServerStreaming: false });
const WRITE = bytesMethod("/test.T/Write", { isClientStreaming: false, isServerStreaming: false });
const WATCH = bytesMethod("/test.T/Watch", { isClientStreaming: true, isServerStreaming: true });
const VALUE = Buffer.alloc(200_000, 1);
const same = (bytes: Buffer): Buffer => bytes;

/** A one-value store like a member's: reads are batched per turn; writes complete later and notify watchers. */
async function start(t: TestContext, limits: Partial<Limits>) {
  const watchers = new Set<(event: Uint8Array) => void>();
  const seen = { reads: 0, running: 0, mostRunning: 0 };
  const router = new Router()
    .handle(READ, (_request, call) => {
      const read = (): void => {
        seen.reads++;
        if (!call.defersRead(VALUE.length, read)) call.respond(VALUE);
      };
      setImmediate(read);
    })
    .handle(WRITE, (request, call) => {
      seen.mostRunning = Math.max(seen.mostRunning, ++seen.running);
      setTimeout(() => {
        seen.running--;
        for (const tell of watchers) tell(Uint8Array.of(1));
        call.respond(Uint8Array.of(request.length & 0xff));
      }, 1);
    })
    .handleStream(WATCH, (call) => {
      const tell = (event: Uint8Array): void => void call.write(event);
      watchers.add(tell);
      call.onMessage = () => void call.write(Uint8Array.of(0));
      call.onCancel = () => watchers.delete(tell);
    });
  const { port, closed } = await serve(t, { router, limits });
  const client = new Client(`${HOST}:${port}`, credentials.createInsecure());
  t.after(() => client.close());
  const call = (path: string, request: Buffer, options: CallOptions = {}): Promise<string> =>
    new Promise((resolve) => {
      const done = (error: ServiceError | null): void => resolve(error === null ? "ok" : String(error.code));
      client.makeUnaryRequest(path, same, same, request, options, done);
    });
  return { client, call, seen, closed };
}

function tally(answers: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const answer of answers) counts[answer] = (counts[answer] ?? 0) + 1;
  return counts;
}

const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

describe("grpc/node-at-work", () => {
  it("serves every read and write of a client that far exceeds the limits, and sends its watch all events", async (t) => {
    const { client, call, seen, closed } = await start(t, { maxAnswerBytes: 4_000_000 });
    const watch = client.makeBidiStreamRequest(WATCH.path, same, same);
    let events = 0;
    const heard = new Promise<void>((resolve) => {
      watch.on("data", () => {
        if (++events === 101) resolve();
      });
    });
    watch.on("error", () => {});
    watch.write(Buffer.alloc(1));
    const reads = Promise.all(times(300, () => call(READ.path, Buffer.alloc(1))));
    const writes = Promise.all(times(100, () => call(WRITE.path, Buffer.alloc(1))));
    assert.deepEqual(tally(await writes), { ok: 100 });
    assert.deepEqual(tally(await reads), { ok: 300 });
    await heard;
    assert.ok(seen.reads > 300, "reads waited for room");
    assert.deepEqual(closed, []);
    watch.cancel();
  });

  it("accepts a bulk import that starts all at once, with backpressure", async (t) => {
    const { call, closed, seen } = await start(t, { maxHeldBytes: 2_000_000 });
    const answers = await Promise.all(times(200, () => call(WRITE.path, VALUE)));
    assert.deepEqual(tally(answers), { ok: 200 });
    assert.ok(seen.mostRunning < 40, `${seen.mostRunning} requests were held at once`);
    assert.deepEqual(closed, []);
  });

  it("keeps serving after a thousand cancelled streams and expired calls", async (t) => {
    const { client, call, closed } = await start(t, {});
    for (let round = 0; round < 4; round++) {
      const streams = times(200, () => {
        const stream = client.makeBidiStreamRequest(WATCH.path, same, same);
        stream.write(Buffer.alloc(1));
        stream.on("data", () => stream.cancel());
        return new Promise<string>((resolve) =>
          stream.on("error", (error: ServiceError) => resolve(String(error.code))),
        );
      });
      assert.deepEqual(tally(await Promise.all(streams)), { 1: 200 });
    }
    await Promise.all(times(600, () => call(WRITE.path, Buffer.alloc(1), { deadline: Date.now() + 1 })));
    assert.equal(await call(WRITE.path, Buffer.alloc(1)), "ok");
    assert.deepEqual(closed, []);
  });
});
