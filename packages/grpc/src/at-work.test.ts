import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { HeaderField } from "./hpack/header-field.ts";
import { ErrorCode, Flag, FrameType, PREFACE, readUint32 } from "./http2/frame.ts";
import { DEFAULT_LIMITS, type Limits, newSharedUsage, type SharedUsage } from "./http2/limits.ts";
import { BIDI, CLIENT, frame, RawClient, resets, SERVER, UNARY, uint32 } from "./testing/raw-client.ts";

/** A well-behaved client that starts many uploads at once, and sends on each in turn what its windows allow. */
class Uploads extends RawClient {
  answered = 0;
  mostHeld = 0;
  readonly #left = new Map<number, number>();
  readonly #windows = new Map<number, number>();
  readonly #started = new Set<number>();
  #window = 65_535;
  #initial = 65_535;

  constructor(
    limits: Partial<Limits>,
    { count, bytes }: { readonly count: number; readonly bytes: number },
    holdings?: SharedUsage,
  ) {
    super(limits, false, holdings);
    this.send(PREFACE, frame(FrameType.Settings, 0, 0));
    this.listen();
    for (let id = 1; id < 2 * count; id += 2) {
      this.open(id);
      this.#left.set(id, bytes + 5);
      this.#windows.set(id, this.#initial);
    }
  }

  /** Sends until all windows are used up. */
  run(each: () => void): void {
    for (let hasMoved = true; hasMoved;) {
      hasMoved = false;
      for (const [id, left] of this.#left) {
        const length = Math.min(left, 5_000, this.#window, this.#windows.get(id) ?? 0);
        if (length <= 0) continue;
        hasMoved = true;
        this.#upload(id, length);
      }
      this.mostHeld = Math.max(this.mostHeld, this.core.connection.intake.heldBytes);
      each();
      hasMoved = this.listen() || hasMoved;
    }
  }

  answer(): void {
    for (const call of this.calls.splice(0)) {
      call.respond(new Uint8Array(0));
      this.answered++;
    }
  }

  #upload(id: number, length: number): void {
    const left = this.#left.get(id)! - length;
    const isFirst = !this.#started.has(id);
    this.#started.add(id);
    const payload = new Uint8Array(length);
    if (isFirst) payload.set(uint32(left + length - 5), 1);
    this.send(frame(FrameType.Data, left === 0 ? Flag.EndStream : 0, id, payload));
    this.#window -= length;
    this.#windows.set(id, this.#windows.get(id)! - length);
    if (left === 0) this.#left.delete(id);
    else this.#left.set(id, left);
  }

  /** Handles the server's frames. Returns true if there were any. */
  listen(): boolean {
    const frames = this.frames();
    for (const { type, flags, id, payload } of frames) {
      if (type === FrameType.WindowUpdate && id === 0) this.#window += readUint32(payload, 0);
      else if (type === FrameType.WindowUpdate)
        this.#windows.set(id, (this.#windows.get(id) ?? 0) + readUint32(payload, 0));
      else if (type === FrameType.Settings && (flags & Flag.Ack) === 0) this.#apply(payload);
    }
    return frames.length > 0;
  }

  #apply(settings: Uint8Array): void {
    for (let at = 0; at < settings.length; at += 6) {
      if (settings[at + 1] !== 4) continue;
      const size = readUint32(settings, at + 2);
      for (const [id, window] of this.#windows) this.#windows.set(id, window + size - this.#initial);
      this.#initial = size;
    }
    this.send(frame(FrameType.Settings, Flag.Ack, 0));
  }
}

describe("grpc/at-work", () => {
  it("accepts any number of cancelled calls, at bounded cost", () => {
    const client = new RawClient();
    const { why } = client.until(20_000, (i) => {
      client.call(2 * i - 1);
      client.send(frame(FrameType.RstStream, 0, 2 * i - 1, uint32(8)));
      client.calls.pop()?.respond(new Uint8Array(0));
      return [];
    });
    assert.equal(why, "nothing");
    // Reads without a leader: their clients have cancelled, and their handlers still wait.
    for (let id = 50_001; id < 56_001; id += 2) {
      client.call(id);
      client.send(frame(FrameType.RstStream, 0, id, uint32(8)));
    }
    client.call(56_001);
    assert.deepEqual([client.calls.length, client.why], [3_001, "nothing"]);
  });

  it("accepts RST_STREAM after a successful response, which grpc-js up to 1.9 sends for every call", () => {
    const client = new RawClient();
    const { why } = client.until(20_000, (i) => {
      client.call(2 * i - 1);
      client.calls.pop()?.respond(new Uint8Array(1));
      client.frames();
      return [frame(FrameType.RstStream, 0, 2 * i - 1, uint32(0))];
    });
    assert.equal(why, "nothing");
  });

  it("releases calls that end during a sliced response, however their handlers notice", () => {
    const client = new RawClient({ maxRunningCalls: 1 });
    for (let id = 1; id < 9; id += 2) {
      client.call(id);
      const call = client.calls.pop();
      if (id % 4 === 1) call?.respondSliced(10);
      client.send(frame(FrameType.RstStream, 0, id, uint32(8)));
      if (id % 4 === 1) assert.equal(call?.writeSlice(new Uint8Array(5)), false);
      else call?.respondSliced(10);
    }
    client.call(9);
    assert.equal(client.calls.length, 1);
  });

  it("starts no call that has expired when it arrives", () => {
    const client = new RawClient();
    // The first call also leaves its parsed headers for the others.
    for (const [i, timeout] of ["900u", "0n", "0S", "1n", "1u"].entries()) {
      client.frames();
      client.open(2 * i + 1, UNARY.path, [new HeaderField("grpc-timeout", timeout)]);
      client.send(frame(FrameType.Data, Flag.EndStream, 2 * i + 1, [0, 0, 0, 0, 0]));
      assert.equal(client.calls.length, 1, timeout);
      assert.equal(
        client.frames().some(({ type }) => type === FrameType.Headers),
        i > 0,
      );
    }
  });

  it("stops a sliced response at its deadline, and resets it only after the client's timer", () => {
    const client = new RawClient();
    for (const id of [1, 3]) {
      client.open(id, UNARY.path, [new HeaderField("grpc-timeout", "1S")]);
      client.send(frame(FrameType.Data, Flag.EndStream, id, [0, 0, 0, 0, 0]));
    }
    const [begun, waiting] = client.calls;
    begun.respondSliced(10);
    begun.writeSlice(new Uint8Array(5));
    client.frames();
    client.tick(1_000);
    client.deadlines.advance(1_000);
    assert.deepEqual([begun.isCancelled, waiting.isCancelled], [true, true]);
    const frames = client.frames();
    assert.deepEqual(frames.map(({ id }) => id).sort(), [0, 3]);
    const resetsAfter = (ms) => {
      client.tick(ms);
      client.deadlines.advance(client.nowMs);
      return resets(client.frames());
    };
    // The client is paused, and its timer with it.
    for (let second = 0; second < 5; second++) assert.deepEqual(resetsAfter(1_000), []);
    client.tick(500);
    client.send(frame(FrameType.Ping, Flag.Ack, 0, frames.find(({ type }) => type === FrameType.Ping).payload));
    assert.deepEqual([resetsAfter(500), resetsAfter(400), resetsAfter(120)], [[], [], [`1:${ErrorCode.Cancel}`]]);
  });

  it("stops counting a call that becomes cancellable after its handler has returned", () => {
    const client = new RawClient({ maxRunningCalls: 1 });
    client.call(1);
    client.call(3);
    client.frames();
    assert.equal(client.calls.length, 1);
    client.calls[0]!.onCancel = () => {};
    client.calls[0]!.settle();
    client.frames();
    assert.equal(client.calls.length, 2);
  });

  it("moves the named calls off a dismissed connection, unless their response has begun", () => {
    const client = new RawClient();
    for (const id of [1, 3]) client.call(id, SERVER.path);
    client.call(5);
    client.calls[0]!.write(new Uint8Array(1));
    client.frames();
    client.core.dismiss([SERVER.path]);
    client.call(7, SERVER.path);
    const frames = client.frames();
    assert.equal(frames[0]!.type, FrameType.Goaway);
    assert.deepEqual(resets(frames), [`3:${ErrorCode.RefusedStream}`, `7:${ErrorCode.RefusedStream}`]);
    assert.deepEqual(
      client.calls.map(({ isCancelled }) => isCancelled),
      [false, true, false],
    );
  });

  it("refuses calls when the queue is full, and loses none that are queued", () => {
    const client = new RawClient({ maxRunningCalls: 2, maxWaitingCalls: 3 });
    for (let id = 1; id < 15; id += 2) client.call(id);
    assert.deepEqual(resets(client.frames()), [`11:${ErrorCode.RefusedStream}`, `13:${ErrorCode.RefusedStream}`]);
    for (let n = 0; n < 5; n++) {
      client.calls[n]?.respond(new Uint8Array(1));
      client.frames();
    }
    assert.deepEqual([client.calls.length, client.core.connection.streams.size, client.why], [5, 0, "nothing"]);
  });

  it("keeps a stream whose client opens no window for hours, and delivers everything when it does", () => {
    const client = new RawClient();
    client.send(frame(FrameType.Settings, 0, 0, [0, 4, 0, 0, 0, 1]));
    client.call(1, SERVER.path);
    assert.equal(client.calls[0]?.write(new Uint8Array(1_000)), false);
    client.frames();
    for (let s = 0; s < 7_000; s++) client.tick(1_000);
    client.send(frame(FrameType.WindowUpdate, 0, 1, uint32(2_000)));
    const data = client.frames().filter(({ type }) => type === FrameType.Data);
    assert.equal(
      data.reduce((sum, { payload }) => sum + payload.length, 0),
      1_004,
    );
    assert.equal(client.why, "nothing");
  });

  it("keeps a peer that takes frames of 1 MiB and returns their window in steps of 4 KiB, as Go's does", () => {
    const client = new RawClient();
    client.send(frame(FrameType.Settings, 0, 0, [0, 4, ...uint32(1 << 21), 0, 5, ...uint32(1 << 20)]));
    client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(1 << 21)));
    client.call(1, SERVER.path);
    for (let n = 0; n < 20; n++) {
      client.calls[0].write(new Uint8Array(1 << 20));
      client.frames();
      for (let step = 0; step < 256; step++)
        for (const id of [0, 1]) client.send(frame(FrameType.WindowUpdate, 0, id, uint32(4_096)));
    }
    assert.equal(client.why, "nothing");
  });

  it("bounds the responses that a client does not read, and queues its later calls", () => {
    const client = new RawClient({ maxAnswerBytes: 1_000_000, windowUpdateSlack: 1e6 });
    for (let id = 1; id < 101; id += 2) {
      client.call(id);
      client.calls.at(-1)?.respond(new Uint8Array(100_000));
    }
    const { queue } = client.core.connection.sender;
    assert.ok(queue.bytes > 1_000_000 && queue.bytes < 1_200_000);
    assert.ok(client.calls.length < 13);
    for (let n = 0; n < 100; n++) {
      client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(100_000)));
      for (let id = 1; id < 101; id += 2) client.send(frame(FrameType.WindowUpdate, 0, id, uint32(50_000)));
      client.frames();
      for (const call of client.calls) if (!call.isFinished) call.respond(new Uint8Array(100_000));
    }
    assert.deepEqual([client.calls.length, queue.bytes, client.why], [50, 0, "nothing"]);
  });

  it("retries large reads when there is capacity, and serves small ones at once", () => {
    const client = new RawClient({ maxAnswerBytes: 1_000_000, windowUpdateSlack: 1e6 });
    for (let id = 1; id < 41; id += 2) client.call(id);
    const sizes = client.calls.map((_call, n) => (n === 19 ? 10 : 100_000));
    let reads = 0;
    const read = (n: number): void => {
      reads++;
      const call = client.calls[n]!;
      if (!call.defersRead(sizes[n]!, () => read(n))) call.respond(new Uint8Array(sizes[n]!));
    };
    for (const n of sizes.keys()) read(n);
    const { queue } = client.core.connection.sender;
    assert.ok(queue.bytes < 700_000);
    assert.equal(client.calls[19]?.isFinished, true);
    client.send(frame(FrameType.RstStream, 0, 37, uint32(8)));
    for (let n = 0; n < 50; n++) {
      client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(100_000)));
      for (let id = 1; id < 41; id += 2) client.send(frame(FrameType.WindowUpdate, 0, id, uint32(50_000)));
      client.frames();
    }
    assert.ok(client.calls.every((call) => call.isFinished));
    assert.deepEqual(
      [queue.bytes, client.core.connection.streams.size, client.core.connection.intake.heldBytes],
      [0, 0, 0],
    );
    assert.ok(reads > 20 && reads <= 40);
  });

  it("interleaves small responses with large ones", () => {
    const client = new RawClient();
    client.send(frame(FrameType.Settings, 0, 0, [0, 4, ...uint32(10_000_000)]));
    for (let id = 1; id < 401; id += 2) client.call(id);
    for (const call of client.calls) call.respond(new Uint8Array(300_000));
    client.frames();
    client.call(401);
    client.calls.at(-1)?.respond(new Uint8Array(10));
    client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(20_000)));
    assert.ok(client.frames().some(({ id, type }) => id === 401 && type === FrameType.Data));
  });

  it("stops reading a stream whose client reads no responses", () => {
    const client = new RawClient();
    client.open(1, BIDI.path);
    const call = client.calls[0]!;
    let heard = 0;
    call.onMessage = () => {
      heard++;
      call.write(new Uint8Array(100_000));
    };
    for (let n = 0; n < 100; n++) client.send(frame(FrameType.Data, 0, 1, [0, 0, 0, 0, 0]));
    assert.ok(heard < 13 && call.queuedBytes < 1_200_000);
    for (let n = 0; n < 200; n++) {
      client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(100_000)));
      client.send(frame(FrameType.WindowUpdate, 0, 1, uint32(100_000)));
      client.frames();
    }
    assert.equal(heard, 100);
    assert.equal(call.queuedBytes, 0);
  });

  it("limits a connection's running calls while others have many, and refuses calls that would wait too long", () => {
    const holdings = { ...newSharedUsage(), running: 50_000, waiting: 199_997 };
    const client = new RawClient({}, true, holdings);
    for (let id = 1; id < 2 * 105; id += 2) client.call(id);
    assert.equal(client.calls.length, 100);
    assert.deepEqual(resets(client.frames()), [`207:${ErrorCode.RefusedStream}`, `209:${ErrorCode.RefusedStream}`]);
    client.calls.shift()?.respond(new Uint8Array(0));
    client.frames();
    assert.equal(client.calls.length, 100, "the next one goes on");
    client.core.connection.close({ code: 0, message: "gone" });
    assert.deepEqual(holdings, { bytes: 0, responseBytes: 0, running: 50_000, waiting: 199_997 });
  });

  it("queues uploads when too much is buffered, and finishes them all", () => {
    const client = new Uploads({ maxHeldBytes: 1_000_000 }, { count: 300, bytes: 50_000 });
    client.run(() => client.answer());
    assert.deepEqual([client.answered, client.why], [300, "nothing"]);
    assert.ok(client.mostHeld > 1_000_000 && client.mostHeld < 2_500_000, `${client.mostHeld} held`);
    assert.equal(client.core.connection.intake.heldBytes, 0);
    assert.equal(client.core.connection.intake.initialWindow, DEFAULT_LIMITS.streamWindowBytes);
  });

  it("queues uploads sooner while other connections buffer much, and stops counting a closed connection", () => {
    const others = 100_000_000;
    const holdings = { ...newSharedUsage(), bytes: others };
    const client = new Uploads({}, { count: 300, bytes: 50_000 }, holdings);
    client.run(() => {});
    const held = holdings.bytes - others;
    assert.ok(held > 4_000_000 && held < 10_000_000, `${held} held`);
    client.core.connection.close({ code: 0, message: "gone" });
    assert.equal(holdings.bytes, others);
    for (const call of client.calls) call.respond(new Uint8Array(0));
    assert.equal(holdings.bytes, others, "whoever still works on its calls");
  });

  it("serves small requests and streams while uploads wait", () => {
    const client = new Uploads({ maxHeldBytes: 1_000_000 }, { count: 100, bytes: 50_000 });
    client.open(1_001, CLIENT.path);
    const stream = client.calls[0]!;
    let heard = 0;
    stream.onMessage = (bytes) => {
      heard += bytes.length;
    };
    client.run(() => {});
    assert.ok(client.core.connection.intake.initialWindow < DEFAULT_LIMITS.streamWindowBytes);
    client.call(1_003);
    assert.equal(client.calls.at(-1)?.isFinished, false);
    for (let n = 0; n < 100; n++) {
      client.send(frame(FrameType.Data, 0, 1_001, [0, ...uint32(10_000), ...new Uint8Array(10_000)]));
      client.frames();
    }
    assert.deepEqual([heard, client.why], [1_000_000, "nothing"]);
  });
});
