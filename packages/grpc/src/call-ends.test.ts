/** Calls end in every way at every stage. Afterwards the connection must hold nothing for them. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Prng } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { MAX_SILENCE_MS, RESET_DELAY_MS } from "./call-deadline.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { ErrorCode, Flag, FrameType } from "./http2/frame.ts";
import { newSharedUsage } from "./http2/limits.ts";
import type { ServerCall } from "./server-call.ts";
import { StatusCode } from "./status.ts";
import { BIDI, CLIENT, frame, RawClient, SERVER, UNARY, uint32 } from "./testing/raw-client.ts";

const LIMITS = { maxRunningCalls: 4, maxWaitingCalls: 2, maxAnswerBytes: 400_000 };
const RESPONSE = new Uint8Array(600_000);
const REQUEST_BYTES = 3_000;
const MAX_TIMEOUT_MS = 1_000;

/** A connection whose client, handlers and compression each advance in random steps. */
class World {
  readonly usage = newSharedUsage();
  readonly client: RawClient;
  /** The calls that the metrics count as started, and not yet as handled. */
  unhandled = 0;
  readonly #prng: Prng;
  readonly #pending: (() => void)[] = [];
  readonly #calls: ServerCall[] = [];
  #nextId = 1;

  constructor(prng: Prng) {
    this.#prng = prng;
    const gzip = {
      inflate: (bytes, _max, done) => this.#pending.push(() => done(bytes)),
      deflate: (bytes, done) => this.#pending.push(() => done(bytes)),
    };
    const observer = { started: () => this.unhandled++, handled: () => this.unhandled--, received() {}, sent() {} };
    this.client = new RawClient(LIMITS, true, this.usage, { gzip, observer });
  }

  get openIds(): number[] {
    return [...this.client.core.connection.streams.values()].map(({ id }) => id);
  }

  step(): void {
    const prng = this.#prng;
    const draw = prng.below(20);
    if (draw < 3 || this.openIds.length === 0) this.#open();
    else if (draw < 18) this.#pending.splice(prng.below(this.#pending.length + 1), 1)[0]?.();
    else this.#disturb(prng.pick(this.openIds));
    if (prng.below(2) === 0) this.#endTurn();
  }

  /** Lets all pending work finish. The client reads only what its windows already allow. */
  finishWork(): void {
    for (this.#endTurn(); this.#pending.length > 0; this.#endTurn()) this.#pending.shift()!();
  }

  pass(ms: number): void {
    this.client.tick(ms);
    this.client.deadlines.advance(this.client.nowMs);
  }

  cancel(id: number): void {
    this.client.send(frame(FrameType.RstStream, 0, id, uint32(ErrorCode.Cancel)));
  }

  #disturb(id: number): void {
    const { client } = this;
    const grant = (to: number, bytes: number) => frame(FrameType.WindowUpdate, 0, to, uint32(bytes));
    const call = this.#calls[this.#prng.below(this.#calls.length + 1)];
    this.#prng.pick([
      () => this.cancel(id),
      () => this.pass(MAX_TIMEOUT_MS / 5),
      () => client.send(grant(0, RESPONSE.length), grant(id, RESPONSE.length)),
      // An increment of 0 is a stream error.
      () => client.send(grant(id, 0)),
      () => call?.fail(StatusCode.Unavailable, "no leader"),
      () => call?.refuse({ code: StatusCode.Unavailable, message: "stopping" }),
    ])();
  }

  #open(): void {
    const prng = this.#prng;
    const id = this.#nextId;
    this.#nextId += 2;
    const isGzip = prng.below(4) === 0;
    this.client.open(id, prng.pick([UNARY, UNARY, UNARY, SERVER, CLIENT, BIDI]).path, [
      new HeaderField("grpc-timeout", `${1 + prng.below(MAX_TIMEOUT_MS)}m`),
      new HeaderField("grpc-encoding", isGzip ? "gzip" : "identity"),
    ]);
    const message = new Uint8Array(5 + REQUEST_BYTES);
    message.set([Number(isGzip), ...uint32(REQUEST_BYTES)]);
    const cut = prng.pick([2, REQUEST_BYTES / 2, message.length]);
    const rest = prng.below(10) === 0 ? prng.pick([[], message]) : message.subarray(cut);
    this.client.send(frame(FrameType.Data, 0, id, message.subarray(0, cut)));
    this.#pending.push(() => {
      if (this.openIds.includes(id)) this.client.send(frame(FrameType.Data, Flag.EndStream, id, rest));
    });
  }

  #endTurn(): void {
    this.client.frames();
    for (const call of this.client.calls.splice(0)) {
      this.#calls.push(call);
      if (this.#prng.below(2) === 0) call.onCancel = () => {};
      if (call.path === BIDI.path && this.#prng.below(2) === 0) call.pause();
      const bytes = RESPONSE.subarray(0, this.#prng.pick([10, 10_000, 100_000, RESPONSE.length]));
      this.#pending.push(() => this.#respond(call, bytes));
    }
  }

  #respond(call: ServerCall, bytes: Uint8Array): void {
    if (call.defersRead(bytes.length, () => this.#pending.push(() => this.#respond(call, bytes)))) return;
    if (call.path === SERVER.path || call.path === BIDI.path) {
      call.write(bytes);
      this.#pending.push(() => call.end());
    } else if (this.#prng.below(2) === 0) call.respond(bytes);
    else {
      const sendHalf = () => call.writeSlice(bytes.subarray(bytes.length / 2));
      call.onCancel = () => {};
      call.respondSliced(bytes.length);
      if (sendHalf()) this.#pending.push(sendHalf);
      else call.onDrain = sendHalf;
    }
  }
}

const ENDINGS: Record<string, (world: World) => void> = {
  "their deadlines pass": (world) => {
    world.pass(2 * MAX_TIMEOUT_MS);
    world.client.send(frame(FrameType.Ping, Flag.Ack, 0, new Uint8Array(8)));
    for (let i = 0; i < 2; i++) world.pass(RESET_DELAY_MS + 10);
  },
  "their client stays silent": (world) => {
    for (const ms of [2 * MAX_TIMEOUT_MS, MAX_SILENCE_MS, 2 * RESET_DELAY_MS]) world.pass(ms);
  },
  "the client cancels them": (world) => {
    for (const id of world.openIds) world.cancel(id);
  },
  "the connection is lost": ({ client }) => client.core.connection.close({ code: ErrorCode.Cancel, message: "lost" }),
};

describe("grpc/call-ends", () => {
  for (const [name, end] of Object.entries(ENDINGS)) {
    it(`holds nothing for calls once ${name}`, () => {
      withSeed("call-ends", ({ prng }) => {
        for (let round = 0; round < 200; round++) {
          const world = new World(prng);
          for (let steps = prng.below(200); steps > 0; steps--) world.step();
          const { core, deadlines, why } = world.client;
          assert.equal(why, "nothing");
          end(world);
          world.finishWork();
          const { bytes: queued } = core.connection.sender.queue;
          const counts = { streams: world.openIds.length, deadlines: deadlines.count, unhandled: world.unhandled };
          const held = Object.entries({ ...world.usage, ...counts, queued });
          assert.deepEqual(
            held.filter(([, count]) => count !== 0),
            [],
          );
        }
      });
    });
  }
});
