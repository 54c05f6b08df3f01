import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { CallSink } from "@quorate/api";
import { Prng } from "@quorate/base";
import type { UnaryEnd } from "@quorate/client";
import { bytesMethod, StatusCode } from "@quorate/grpc";
import { withSeed } from "@quorate/testkit";
import type { Connection } from "../client/client-world.ts";
import { ClientNetwork } from "./client-network.ts";
import type { CallHost, ServedCall } from "./client-session.ts";
import { EventQueue } from "./event-queue.ts";

const FILE = "sim/src/world/client-network";
const ECHO = bytesMethod("/test.Service/Echo", { isClientStreaming: false, isServerStreaming: false });
const WATCH = bytesMethod("/test.Service/Watch", { isClientStreaming: true, isServerStreaming: true });
const MEMBER = 7n;

function bytes(...values: number[]): Uint8Array {
  return Uint8Array.from(values);
}

/** The server's side of a call, with the requests that it received. */
type Asked = { readonly path: string; readonly sink: CallSink; readonly proposals: bigint[]; readonly got: number[] };

/** A process that records its calls, and responds at once or when the test does. */
class FakeProcess implements CallHost {
  readonly asked: Asked[] = [];
  cancelled = 0;
  drained = 0;
  answersAtOnce = true;

  open(path: string, sink: CallSink, proposals: bigint[]): ServedCall {
    const got: number[] = [];
    this.asked.push({ path, sink, proposals, got });
    return {
      receive: (request) => {
        got.push(request[0]!);
        if (path !== ECHO.path) return;
        proposals.push(BigInt(request[0]!));
        if (this.answersAtOnce) respond(sink, request[0]!);
      },
      cancel: () => this.cancelled++,
      drained: () => this.drained++,
    };
  }
}

function respond(sink: CallSink, value: number): void {
  sink.message(bytes(value));
  sink.end(StatusCode.OK, "");
}

class Lab {
  readonly world: EventQueue = new EventQueue();
  readonly network: ClientNetwork;
  process: FakeProcess | undefined = new FakeProcess();

  constructor(seed: number | string = 1, meanDelayMs = 5) {
    this.network = new ClientNetwork(this.world, new Prng(seed), { minDelayMs: 1, meanDelayMs }, () => this.process);
  }

  run(ms: number): void {
    this.world.runFor(ms);
  }

  /** Replaces the process with a new one. */
  restart(): void {
    this.network.processEnded(MEMBER);
    this.process = new FakeProcess();
  }

  ask(connection: Connection, value: number, ends: string[], timeoutMs = 1_000): ReturnType<Connection["unary"]> {
    return connection.unary(ECHO, bytes(value), timeoutMs, (end) => ends.push(`${value} ${textOf(end)}`));
  }

  /** An established connection. */
  connected(): Connection {
    const connection = this.network.connect(MEMBER);
    const ends: string[] = [];
    this.ask(connection, 0, ends);
    this.run(1_000);
    assert.deepEqual(ends, ["0 ok 0"]);
    this.process!.asked.length = 0;
    return connection;
  }
}

function textOf(end: UnaryEnd<Uint8Array>): string {
  return end.kind === "ok" ? `ok ${end.response[0]}` : `failed ${end.status.code}`;
}

const UNAVAILABLE = `failed ${StatusCode.Unavailable}`;
const DEADLINE = `failed ${StatusCode.DeadlineExceeded}`;

describe("sim/world/client-network", () => {
  it("answers a call after a delay each way, with an array of proposals that the server fills", () => {
    const lab = new Lab();
    const ends: string[] = [];
    const call = lab.ask(lab.network.connect(MEMBER), 9, ends);
    assert.deepEqual(ends, []);
    assert.deepEqual(call.proposals, []);
    assert.equal(lab.process!.asked.length, 0);
    lab.run(1_000);
    assert.deepEqual(ends, ["9 ok 9"]);
    assert.deepEqual(call.proposals, [9n]);
    lab.process!.asked[0]!.proposals.push(10n);
    assert.deepEqual(call.proposals, [9n, 10n], "also what is filled in later");
    assert.equal(lab.process!.asked[0]!.path, ECHO.path);
  });

  it("keeps the order of requests and of responses on one connection", () => {
    withSeed(FILE, ({ prng }) => {
      const lab = new Lab(prng.uint32(), 30);
      const connection = lab.network.connect(MEMBER);
      const ends: string[] = [];
      for (let i = 0; i < 200; i++) {
        lab.ask(connection, i, ends, 10_000);
        lab.run(prng.below(3));
      }
      lab.run(10_000);
      assert.deepEqual(
        lab.process!.asked.map(({ got }) => got[0]),
        Array.from({ length: 200 }, (_, i) => i),
      );
      assert.deepEqual(
        ends,
        Array.from({ length: 200 }, (_, i) => `${i} ok ${i}`),
      );
    });
  });

  it("ends a call exactly at its deadline, notifies the server later, and drops a late response", () => {
    const lab = new Lab();
    const connection = lab.connected();
    lab.process!.answersAtOnce = false;
    const ends: string[] = [];
    const startMs = lab.world.nowMs;
    connection.unary(ECHO, bytes(1), 250, (end) => ends.push(`${textOf(end)} ${lab.world.nowMs - startMs}`));
    lab.run(250);
    assert.deepEqual(ends, [`${DEADLINE} 250`]);
    assert.equal(lab.process!.cancelled, 0);
    respond(lab.process!.asked[0]!.sink, 1);
    lab.run(1_000);
    assert.equal(ends.length, 1);
    assert.equal(lab.process!.cancelled, 0, "it had been answered");
    connection.unary(ECHO, bytes(2), 250, (end) => ends.push(textOf(end)));
    lab.run(1_000);
    assert.equal(lab.process!.cancelled, 1);
  });

  it("fails a call once, with the server's status", () => {
    const lab = new Lab();
    const connection = lab.connected();
    lab.process!.answersAtOnce = false;
    const ends: UnaryEnd<Uint8Array>[] = [];
    connection.unary(ECHO, bytes(1), 1_000, (end) => ends.push(end));
    lab.run(100);
    const { sink } = lab.process!.asked[0]!;
    sink.end(StatusCode.OutOfRange, "compacted");
    respond(sink, 1);
    sink.end(StatusCode.Unavailable, "again");
    lab.run(2_000);
    assert.deepEqual(ends, [
      { kind: "failed", status: { code: StatusCode.OutOfRange, message: "compacted" }, isUnsent: false },
    ]);
  });

  it("fails after a delay if no process listens, and dials again for the next call", () => {
    const lab = new Lab();
    const process = lab.process;
    lab.process = undefined;
    const connection = lab.network.connect(MEMBER);
    const ends: string[] = [];
    lab.ask(connection, 1, ends);
    assert.deepEqual(ends, []);
    lab.run(500);
    assert.deepEqual(ends, [`1 ${UNAVAILABLE}`]);
    lab.process = process;
    lab.ask(connection, 2, ends);
    lab.run(500);
    assert.equal(ends[1], "2 ok 2");
  });

  it("ends every call with Unavailable on a reset, notifies the server, and dials again", () => {
    const lab = new Lab();
    const connection = lab.connected();
    lab.process!.answersAtOnce = false;
    const ends: string[] = [];
    for (let i = 1; i <= 3; i++) lab.ask(connection, i, ends);
    const lost: number[] = [];
    connection.stream(WATCH, { onMessage: () => {}, onEnd: (code) => lost.push(code) });
    lab.run(100);
    assert.deepEqual(ends, []);
    lab.network.reset(MEMBER);
    assert.deepEqual(ends, [], "not from inside the fault");
    lab.run(200);
    assert.deepEqual(
      ends,
      [1, 2, 3].map((i) => `${i} ${UNAVAILABLE}`),
    );
    assert.deepEqual(lost, [StatusCode.Unavailable]);
    assert.equal(lab.process!.cancelled, 4);
    lab.process!.answersAtOnce = true;
    lab.ask(connection, 4, ends);
    lab.run(200);
    assert.equal(ends[3], "4 ok 4");
  });

  it("fails calls with Unavailable when the process exits, may lose its last responses, and sends nothing to the next one", () => {
    let arrived = 0;
    for (let seed = 0; seed < 40; seed++) {
      const lab = new Lab(seed);
      const connection = lab.connected();
      const old = lab.process!;
      old.answersAtOnce = false;
      const ends: string[] = [];
      lab.ask(connection, 1, ends);
      lab.ask(connection, 2, ends);
      lab.run(100);
      lab.ask(connection, 3, ends);
      respond(old.asked[0]!.sink, 1);
      lab.restart();
      respond(old.asked[1]!.sink, 2);
      lab.run(900);
      if (ends.includes("1 ok 1")) arrived++;
      else assert.ok(ends.includes(`1 ${UNAVAILABLE}`));
      assert.ok(ends.includes(`2 ${UNAVAILABLE}`), "an exited process sends nothing");
      assert.ok(ends.includes(`3 ${UNAVAILABLE}`));
      assert.equal(ends.length, 3);
      assert.equal(old.asked.length, 2, "an exited process receives nothing");
      assert.equal(lab.process!.asked.length + old.cancelled, 0);
      lab.ask(connection, 4, ends);
      lab.run(500);
      assert.equal(ends[3], "4 ok 4");
    }
    assert.ok(arrived > 5 && arrived < 35, `${arrived} of 40 last answers`);
  });

  it("carries streams in order in both directions, even if opened before the connection", () => {
    const lab = new Lab(3, 30);
    const got: number[] = [];
    const ends: string[] = [];
    const stream = lab.network.connect(MEMBER).stream(WATCH, {
      onMessage: (response) => got.push(response[0]!),
      onEnd: (code, message) => ends.push(`${code} ${message}`),
    });
    const numbers = Array.from({ length: 50 }, (_, i) => i);
    for (const i of numbers) {
      stream.send(bytes(i));
      lab.run(5);
    }
    lab.run(1_000);
    const { got: received, sink } = lab.process!.asked[0]!;
    assert.deepEqual(received, numbers);
    for (const i of numbers) sink.message(bytes(i));
    sink.end(StatusCode.FailedPrecondition, "enough");
    sink.message(bytes(99));
    lab.run(1_000);
    assert.deepEqual(got, numbers);
    assert.deepEqual(ends, [`${StatusCode.FailedPrecondition} enough`]);
    stream.send(bytes(1));
    stream.cancel();
    lab.run(1_000);
    assert.equal(lab.process!.cancelled, 0);
  });

  it("delivers nothing on a cancelled stream, and notifies the server", () => {
    const lab = new Lab();
    const seen: unknown[] = [];
    const stream = lab.connected().stream(WATCH, { onMessage: (m) => seen.push(m), onEnd: (code) => seen.push(code) });
    lab.run(100);
    lab.process!.asked[0]!.sink.message(bytes(1));
    stream.cancel();
    lab.run(1_000);
    assert.deepEqual(seen, []);
    assert.equal(lab.process!.cancelled, 1);
  });

  it("reports undelivered bytes to the server, and bounds them", () => {
    const lab = new Lab();
    const ends: number[] = [];
    lab.connected().stream(WATCH, { onMessage: () => {}, onEnd: (code) => ends.push(code) });
    lab.run(100);
    const { sink } = lab.process!.asked[0]!;
    sink.message(new Uint8Array(10));
    sink.message(new Uint8Array(5));
    assert.equal(sink.queuedBytes(), 15);
    lab.run(100);
    assert.equal(sink.queuedBytes(), 0);
    assert.equal(lab.process!.drained, 1);
    const large = new Uint8Array(1024 * 1024);
    for (let i = 0; i < 70; i++) sink.message(large);
    lab.run(100);
    assert.deepEqual(ends, [StatusCode.ResourceExhausted]);
  });

  it("holds messages while a client's link stalls, and delays responses by its lag", () => {
    const lab = new Lab();
    const link = { lagMs: 0, stalledUntilMs: 0 };
    const connection = lab.network.connect(MEMBER, { link });
    const ends: string[] = [];
    lab.ask(connection, 1, ends);
    lab.run(1_000);
    Object.assign(link, { lagMs: 1_000, stalledUntilMs: 2_000 });
    lab.ask(connection, 2, ends, 5_000);
    lab.run(1_000);
    assert.equal(lab.process!.asked.length, 1);
    lab.run(1_000);
    assert.deepEqual([lab.process!.asked.length, ends], [2, ["1 ok 1"]]);
    lab.run(1_000);
    assert.deepEqual(ends, ["1 ok 1", "2 ok 2"]);
  });

  it("shares no object between a client and a member", () => {
    const lab = new Lab();
    const method = {
      ...ECHO,
      encodeRequest: (value: { n: number }) => bytes(value.n),
      decodeRequest: (encoded: Uint8Array) => ({ n: encoded[0]! }),
    };
    const request = { n: 1 };
    const got: number[] = [];
    lab.network.connect(MEMBER).unary(method, request, 1_000, (end) => {
      if (end.kind === "ok") got.push(end.response[0]!);
    });
    request.n = 2;
    lab.run(1_000);
    assert.deepEqual(got, [1]);
  });

  it("is deterministic, and ends each call exactly once under any faults", () => {
    withSeed(FILE, ({ prng }) => {
      const seed = prng.uint32();
      const first = play(seed);
      assert.deepEqual(play(seed), first);
      assert.notDeepEqual(play(seed + 1), first);
    });
  });
});

/** Runs random calls and faults, and returns what the clients saw and when. */
function play(seed: number): string[] {
  const prng = new Prng(seed);
  const lab = new Lab(seed);
  const connections = Array.from({ length: 3 }, () => lab.network.connect(MEMBER));
  const seen: string[] = [];
  const times = new Map<number, number>();
  for (let i = 0; i < 500; i++) {
    prng.pick(connections).unary(ECHO, bytes(i % 256), 10 + prng.below(500), (end) => {
      times.set(i, (times.get(i) ?? 0) + 1);
      seen.push(`${i} ${textOf(end)} ${lab.world.nowMs}`);
      if (end.kind === "ok") assert.equal(end.response[0], i % 256);
    });
    if (prng.chance(0.02)) lab.network.reset(MEMBER);
    if (prng.chance(0.02)) lab.restart();
    lab.run(prng.below(20));
  }
  lab.run(60_000);
  assert.equal(times.size, 500);
  assert.ok([...times.values()].every((n) => n === 1));
  for (const what of ["ok", UNAVAILABLE, DEADLINE])
    assert.ok(
      seen.some((line) => line.includes(what)),
      `no call ended with ${what}`,
    );
  return seen;
}
