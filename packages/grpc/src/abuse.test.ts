import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { HeaderField } from "./hpack/header-field.ts";
import { ErrorCode, Flag, FrameType, MAX_STREAM_ID, PREFACE } from "./http2/frame.ts";
import { DEFAULT_LIMITS } from "./http2/limits.ts";
import type { ServerCall } from "./server-call.ts";
import { CLIENT, frame, RawClient, resets, SERVER, UNARY, uint32 } from "./testing/raw-client.ts";

const CALM = ErrorCode.EnhanceYourCalm;

describe("grpc/abuse", () => {
  it("serves the last stream ID, and can drain the connection afterwards", () => {
    const client = new RawClient();
    client.call(MAX_STREAM_ID);
    client.core.connection.drain();
    const ping = client.frames().find(({ type }) => type === FrameType.Ping);
    client.send(frame(FrameType.Ping, Flag.Ack, 0, ping?.payload));
    client.calls[0]?.respond(new Uint8Array(1));
    assert.equal(client.frames().find(({ type }) => type === FrameType.Data)?.id, MAX_STREAM_ID);
    assert.equal(client.core.connection.isDone, true);
  });

  // The cost of a rapid reset (CVE-2023-44487, CVE-2025-8671) is bounded: the handlers that may run at once, plus
  // reading its frames.
  for (const { how, end } of [
    { how: "resets", end: (id: number) => frame(FrameType.RstStream, 0, id, uint32(8)) },
    { how: "provokes resets of", end: (id: number) => frame(FrameType.WindowUpdate, 0, id, uint32(0)) },
  ]) {
    it(`runs no more calls for a client that ${how} them than for one that waits`, () => {
      const attacker = new RawClient({ maxRunningCalls: 20, faultBurst: 1e6 });
      const { why } = attacker.until(5_000, (i) => {
        attacker.call(2 * i - 1, UNARY.path);
        return [end(2 * i - 1)];
      });
      assert.equal(why, "nothing");
      assert.equal(attacker.calls.length, 20);
      assert.equal(attacker.core.connection.streams.size, 0);
      assert.equal(attacker.core.connection.intake.heldBytes, 0);
      attacker.call(20_001);
      attacker.frames();
      assert.equal(attacker.calls.length, 20, "a new call waits");
      attacker.calls[0]?.respond(new Uint8Array(0));
      attacker.frames();
      assert.equal(attacker.calls.length, 21, "until a handler is done");
      attacker.calls[20]?.respond(new Uint8Array(1));
      assert.ok(attacker.frames().some(({ id }) => id === 20_001));
    });
  }

  it("ends a connection that breaks the protocol again and again", () => {
    const attacker = new RawClient({ faultBurst: 50 });
    const { n, why } = attacker.until(500, (i) => {
      attacker.open(2 * i - 1);
      return [frame(FrameType.WindowUpdate, 0, 2 * i - 1, uint32(0))];
    });
    assert.deepEqual([n, why], [51, `${CALM}: too many faulty streams`]);
  });

  it("ends a CONTINUATION flood by frames, by bytes and by time", () => {
    const flood = new RawClient();
    flood.send(frame(FrameType.Headers, 0, 1, [0x82]));
    assert.equal(flood.until(100, () => [frame(FrameType.Continuation, 0, 1)]).n, 9);
    assert.equal(flood.why, `${CALM}: too many CONTINUATION frames`);
    const huge = new RawClient();
    huge.send(frame(FrameType.Headers, 0, 1, new Uint8Array(16_000)));
    assert.equal(huge.until(100, () => [frame(FrameType.Continuation, 0, 1, new Uint8Array(16_000))]).n, 2);
    assert.equal(huge.why, `${CALM}: header block too large`);
    const slow = new RawClient();
    slow.send(frame(FrameType.Headers, 0, 1, [0x82]));
    slow.tick(5_000);
    assert.equal(slow.why, "nothing");
    slow.tick(1);
    assert.equal(slow.why, `${CALM}: header block not finished in time`);
  });

  it("ends floods of SETTINGS, PRIORITY, unknown and empty DATA frames, and of WINDOW_UPDATE", () => {
    const settings = new RawClient();
    assert.equal(settings.until(100, () => [frame(FrameType.Settings, 0, 0)]).why, `${CALM}: too many SETTINGS frames`);
    for (const part of [frame(FrameType.Priority, 0, 1, [0, 0, 0, 0, 1]), frame(0xee, 0, 0)]) {
      const attacker = new RawClient();
      const { n, why } = attacker.until(2_000, () => [part]);
      assert.equal(n, DEFAULT_LIMITS.ignoredFrameSlack + 1);
      assert.equal(why, `${CALM}: too many frames that change nothing`);
    }
    const empty = new RawClient();
    empty.open(1);
    assert.equal(empty.until(100, () => [frame(FrameType.Data, 0, 1)]).n, DEFAULT_LIMITS.maxEmptyDataFrames + 1);
    const updates = new RawClient();
    assert.equal(updates.until(5_000, () => [frame(FrameType.WindowUpdate, 0, 0, uint32(1))]).n, 1_001);
  });

  it("responds to the fourth idle ping with too_many_pings, and resets the count after a response", () => {
    const attacker = new RawClient();
    const ping = frame(FrameType.Ping, 0, 0, new Uint8Array(8));
    assert.deepEqual(
      attacker.until(10, () => [ping]),
      { n: 4, why: `${CALM}: too_many_pings` },
    );
    const goaway = attacker.frames().find(({ type }) => type === FrameType.Goaway);
    assert.equal(new TextDecoder().decode(goaway?.payload.subarray(8)), "too_many_pings");
    for (const answer of [
      (call: ServerCall<Uint8Array, Uint8Array>) => call.respond(new Uint8Array(1)),
      (call: ServerCall<Uint8Array, Uint8Array>) => call.fail(14, "no leader"),
    ]) {
      const busy = new RawClient();
      const { why } = busy.until(50, (i) => {
        busy.call(2 * i - 1);
        answer(busy.calls.pop()!);
        return [ping];
      });
      assert.equal(why, "nothing");
    }
  });

  it("refuses a header list above the limit on its stream, bombs included", () => {
    const attacker = new RawClient();
    attacker.open(1, UNARY.path, [new HeaderField("x", "y".repeat(900))]);
    const bomb = new Uint8Array([...attacker.block(UNARY.path), ...new Uint8Array(10_000).fill(0xbe)]);
    attacker.frames();
    attacker.send(frame(FrameType.Headers, Flag.EndHeaders | Flag.EndStream, 3, bomb));
    assert.equal(attacker.why, "nothing");
    const [answer] = attacker.frames();
    assert.equal(answer?.id, 3);
    attacker.call(5);
    assert.equal(attacker.calls.length, 1);
  });

  it("closes connections that send no SETTINGS", () => {
    const silent = new RawClient({}, false);
    silent.tick(10_000);
    assert.equal(silent.why, "nothing");
    silent.tick(1);
    assert.equal(silent.why, `${ErrorCode.ProtocolError}: no SETTINGS in time`);
  });

  it("holds no more for a client that never acknowledges SETTINGS", () => {
    const deaf = new RawClient({ maxHeldBytes: 1_000_000 }, false);
    deaf.send(PREFACE, frame(FrameType.Settings, 0, 0));
    const part = [0, ...uint32(1_000_000), ...new Uint8Array(15_000)];
    const { why } = deaf.until(1_000, (n) => {
      deaf.open(2 * n - 1);
      return [frame(FrameType.Data, 0, 2 * n - 1, part)];
    });
    assert.equal(why, `${ErrorCode.FlowControlError}: connection window exceeded`);
  });

  it("refuses streams above the limit and ends a connection that overruns its window", () => {
    const attacker = new RawClient({ maxConcurrentStreams: 2 });
    for (const id of [1, 3, 5]) attacker.open(id);
    assert.deepEqual(resets(attacker.frames()), [`5:${ErrorCode.RefusedStream}`]);
    const window = new RawClient({ streamWindowBytes: 100_000 });
    window.open(1, CLIENT.path);
    window.calls[0]?.pause();
    for (let i = 0; i < 7; i++) window.send(frame(FrameType.Data, 0, 1, new Uint8Array(16_000)));
    assert.deepEqual(resets(window.frames()), [`1:${ErrorCode.FlowControlError}`]);
  });

  for (const { what, more } of [
    { what: "an upper-case name", more: new HeaderField("X-A", "b") },
    { what: "a second :path", more: new HeaderField(":path", "/x") },
    { what: "an unknown pseudo-header", more: new HeaderField(":what", "b") },
    { what: "connection", more: new HeaderField("connection", "close") },
    { what: "te that is not trailers", more: new HeaderField("te", "gzip") },
    { what: "a line break in a value", more: new HeaderField("x", "a\r\nb") },
    { what: "NUL in a value", more: new HeaderField("x", "a\0") },
    { what: "a bad content-length", more: new HeaderField("content-length", "-1") },
  ]) {
    it(`resets a request with ${what}`, () => {
      const attacker = new RawClient();
      attacker.open(1, UNARY.path, [more]);
      assert.deepEqual(resets(attacker.frames()), [`1:${ErrorCode.ProtocolError}`]);
      assert.equal(attacker.calls.length, 0);
    });
  }

  it("routes exact paths only", () => {
    for (const path of [
      "test.T/Unary",
      "//test.T/Unary",
      "/test.T/Unary/",
      "/test.T/unary",
      "/test.T%2fUnary",
      "/test.T/Unary.",
    ]) {
      const attacker = new RawClient();
      attacker.call(1, path);
      assert.equal(attacker.calls.length, 0, path);
    }
  });

  it("decodes the same bytes identically, however they are split", () => {
    withSeed("abuse", ({ prng }) => {
      const script = new RawClient({}, false);
      const parts: Uint8Array[] = [PREFACE, frame(FrameType.Settings, 0, 0), frame(FrameType.Settings, Flag.Ack, 0)];
      for (let id = 1; id < 60; id += 2) {
        const block = script.block(UNARY.path, [new HeaderField("x", "y".repeat(prng.below(300)))]);
        const cut = prng.below(block.length);
        parts.push(frame(FrameType.Headers, 0, id, block.subarray(0, cut)));
        parts.push(frame(FrameType.Continuation, Flag.EndHeaders, id, block.subarray(cut)));
        const body = new Uint8Array(prng.below(16_000));
        const padding = prng.below(200);
        const prefix = [padding, 0, ...uint32(body.length)];
        const payload = [...prefix, ...body, ...new Uint8Array(padding)];
        parts.push(frame(FrameType.Data, Flag.Padded | Flag.EndStream, id, payload));
      }
      const bytes = new Uint8Array(Buffer.concat(parts));
      for (let round = 0; round < 20; round++) {
        const attacker = new RawClient({}, false);
        for (let at = 0; at < bytes.length;) {
          const end = Math.min(bytes.length, at + 1 + prng.below(prng.below(2) === 0 ? 12 : 40_000));
          attacker.send(bytes.slice(at, end));
          at = end;
        }
        assert.equal(attacker.why, "nothing");
        assert.equal(attacker.calls.length, 30);
      }
    });
  });

  it("never throws for any input, and frees every stream when it closes", () => {
    withSeed("abuse", ({ prng }) => {
      for (let round = 0; round < 400; round++) {
        const attacker = new RawClient();
        for (let n = 0; n < 60; n++) {
          const id = prng.below(3) === 0 ? prng.below(40) : 2 * prng.below(20) + 1;
          const isBlock = prng.below(2) === 0;
          const payload = isBlock
            ? attacker.block([UNARY, SERVER, CLIENT][prng.below(3)]!.path)
            : Uint8Array.from({ length: prng.below(20) }, () => prng.below(prng.below(2) === 0 ? 4 : 256));
          const type = isBlock ? FrameType.Headers : prng.below(11);
          attacker.send(frame(type, isBlock ? 4 | prng.below(2) : prng.below(64), id, payload));
          const call = attacker.calls[prng.below(Math.max(1, attacker.calls.length))];
          if (prng.below(3) === 0) call?.fail(13, "no");
          if (prng.below(5) === 0) attacker.tick(prng.below(4_000));
          attacker.frames();
        }
        attacker.core.connection.close({ code: 0, message: "over" });
        assert.equal(attacker.core.connection.streams.size, 0);
        assert.equal(attacker.core.connection.sender.queue.bytes, 0);
        assert.ok(attacker.calls.every((call) => call.isFinished));
      }
    });
  });

  it("accounts for windows as a plain model does, whatever the peer's sizes and updates", () => {
    withSeed("abuse", ({ prng }) => {
      for (let round = 0; round < 60; round++) {
        const attacker = new RawClient({ windowUpdateSlack: 1e6, settingsBurst: 1e6 });
        let connection = 65_535;
        let initial = 65_535;
        const windows = new Map<number, number>();
        const received = new Map<number, number>();
        const written = new Map<number, number>();
        for (let n = 0; n < 8; n++) {
          attacker.call(2 * n + 1, SERVER.path);
          windows.set(2 * n + 1, initial);
        }
        for (let step = 0; step < 80; step++) {
          const index = prng.below(8);
          const id = 2 * index + 1;
          const increment = 1 + prng.below(30_000);
          switch (prng.below(4)) {
            case 0: {
              const length = prng.below(40_000);
              attacker.calls[index]?.write(new Uint8Array(length));
              written.set(id, (written.get(id) ?? 0) + length + 5);
              break;
            }
            case 1:
              attacker.send(frame(FrameType.WindowUpdate, 0, id, uint32(increment)));
              windows.set(id, windows.get(id)! + increment);
              break;
            case 2:
              attacker.send(frame(FrameType.WindowUpdate, 0, 0, uint32(increment)));
              connection += increment;
              break;
            default: {
              const size = prng.below(100_000);
              attacker.send(frame(FrameType.Settings, 0, 0, [0, 4, ...uint32(size)]));
              for (const [key, value] of windows) windows.set(key, value + size - initial);
              initial = size;
            }
          }
          for (const { type, id: from, payload } of attacker.frames()) {
            if (type !== FrameType.Data) continue;
            connection -= payload.length;
            windows.set(from, windows.get(from)! - payload.length);
            received.set(from, (received.get(from) ?? 0) + payload.length);
            assert.ok(payload.length <= 16_384);
            assert.ok(connection >= 0 && windows.get(from)! >= 0, "no more than the windows allow");
          }
          for (const [key, total] of written) {
            const isDone = received.get(key) === total;
            assert.ok(isDone || connection === 0 || windows.get(key)! <= 0, "nothing waits that may go");
          }
        }
      }
    });
  });
});
