import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { StatusCode } from "@quorate/grpc";
import {
  type Event,
  encodeUtf8,
  newEvent,
  newKeyValue,
  newResponseHeader,
  newWatchCreateRequest,
  newWatchResponse,
  type WatchResponse,
} from "@quorate/proto";
import { ScriptedWorld } from "./testing/scripted-world.ts";
import { newSubscription, WatchClient } from "./watch-client.ts";
import { RecordedStream, type WatchEnd } from "./watch-stream.ts";

const REQUEST = newWatchCreateRequest({ key: encodeUtf8("a") });

function response(revision: number, init: Partial<WatchResponse>): WatchResponse {
  return newWatchResponse({ header: newResponseHeader({ revision }), ...init });
}

function event(modRevision: number): Event {
  return newEvent({ kv: newKeyValue({ key: encodeUtf8("a"), modRevision }) });
}

function setUp(watches: number): {
  world: ScriptedWorld;
  stream: RecordedStream;
  take: (r: WatchResponse) => void;
  ends: WatchEnd[];
} {
  const world = new ScriptedWorld();
  const stream = new RecordedStream(world, world.connect(1n), { client: 301, lane: "c301", stream: 1 });
  const ends: WatchEnd[] = [];
  for (let i = 0; i < watches; i++) {
    stream.create(REQUEST, { resumes: undefined, position: { next: 0 } }, { onEnd: (end) => ends.push(end) });
  }
  return { world, stream, take: (r) => world.streams[0]!.handlers.onMessage(r), ends };
}

describe("sim/client/watch-stream", () => {
  test("joins the fragments of a response", () => {
    const { world, take } = setUp(1);
    take(response(3, { created: true }));
    take(response(5, { fragment: true, events: [event(4)] }));
    assert.equal(world.history.watches[0]!.deliveries.length, 1);
    take(response(5, { events: [event(4), event(5)] }));
    const [, joined] = world.history.watches[0]!.deliveries;
    assert.equal(joined?.kind === "events" && joined.events.length, 3);
  });

  test("matches create responses in order, and records the time of each request", () => {
    const { world, take } = setUp(2);
    take(response(3, { created: true, watchId: 0 }));
    take(response(3, { created: true, watchId: 1 }));
    assert.deepEqual(
      world.history.watches.map(({ watchId, created }) => [watchId, created.order]),
      [
        [0, 1],
        [1, 2],
      ],
    );
  });

  test("delivers a stream's progress to all watches that have been created", () => {
    const { world, take } = setUp(3);
    take(response(3, { created: true, watchId: 0 }));
    take(response(3, { created: true, watchId: 1 }));
    take(response(8, { watchId: -1 }));
    take(response(9, { watchId: 1 }));
    take(response(9, { created: true, watchId: 2 }));
    const kinds = world.history.watches.map(({ deliveries }) => deliveries.map(({ kind }) => kind).join(" "));
    assert.deepEqual(kinds, ["created progress", "created progress progress", "created"]);
  });

  test("a rejected watch is never created, and a compacted one gets the compact revision", () => {
    const { world, take, ends } = setUp(2);
    take(response(3, { created: true, canceled: true, watchId: -1, cancelReason: "no" }));
    take(response(3, { created: true, watchId: 0 }));
    take(response(0, { canceled: true, watchId: 0, compactRevision: 7 }));
    take(response(9, { watchId: 0, events: [event(9)] }));
    const kinds = world.history.watches.map(({ deliveries }) => deliveries.map(({ kind }) => kind).join(" "));
    assert.deepEqual(kinds, ["canceled", "created canceled"]);
    assert.deepEqual(
      ends.map((end) => end.why === "canceled" && end.compactRevision),
      [0, 7],
    );
  });

  test("a lost stream ends all its watches, and drops incomplete fragments", () => {
    const { world, take, ends } = setUp(2);
    take(response(3, { created: true }));
    take(response(4, { fragment: true, events: [event(4)] }));
    world.streams[0]!.handlers.onEnd(StatusCode.Unavailable, "lost");
    assert.equal(ends.length, 2);
    assert.deepEqual(
      world.history.watches[0]!.deliveries.map(({ kind }) => kind),
      ["created", "lost"],
    );
    assert.equal(world.history.watches.length, 1);
  });

  test("calls no handler after close", () => {
    const { world, stream, take, ends } = setUp(1);
    take(response(3, { created: true }));
    stream.close();
    take(response(4, { events: [event(4)] }));
    assert.equal(ends.length, 0);
    assert.ok(world.streams[0]!.isCancelled);
    assert.equal(world.history.watches[0]!.deliveries.at(-1)?.kind, "lost");
  });
});

describe("sim/client/watch-client", () => {
  function watching(): { world: ScriptedWorld; client: WatchClient } {
    const world = new ScriptedWorld();
    const options = { clientId: 301, random: world.random(301), pick: () => 2n, replace: () => undefined };
    const client = new WatchClient(world, options);
    client.add(newSubscription(REQUEST));
    return { world, client };
  }

  const startOf = (request: unknown): unknown =>
    (request as { requestUnion: { value: { startRevision: number } } }).requestUnion.value.startRevision;

  test("resumes after the last event or progress notification", () => {
    const { world } = watching();
    const take = (r: WatchResponse): void => world.streams.at(-1)!.handlers.onMessage(r);
    take(response(3, { created: true }));
    take(response(5, { events: [event(5)] }));
    world.streams[0]!.handlers.onEnd(StatusCode.Unavailable, "lost");
    world.pass(500);
    assert.equal(startOf(world.streams[1]!.requests[0]), 6);
    take(response(6, { created: true }));
    assert.equal(world.history.watches[1]!.resumes, 0);
    take(response(9, { watchId: -1 }));
    world.streams[1]!.handlers.onEnd(StatusCode.Unavailable, "lost");
    world.pass(500);
    assert.equal(startOf(world.streams[2]!.requests[0]), 10);
  });

  test("starts a new watch at the compact revision, not as a resumption", () => {
    const { world } = watching();
    const take = (r: WatchResponse): void => world.streams[0]!.handlers.onMessage(r);
    take(response(3, { created: true }));
    take(response(0, { canceled: true, compactRevision: 8 }));
    assert.equal(startOf(world.streams[0]!.requests[1]), 8);
    take(response(9, { created: true, watchId: 1 }));
    assert.equal(world.history.watches[1]!.resumes, undefined);
  });

  test("tries another stream where a create request is never answered", () => {
    const { world } = watching();
    world.pass(10_000);
    assert.ok(world.streams.length >= 2);
    assert.ok(world.streams[0]!.isCancelled);
    assert.equal(world.history.watches.length, 0);
  });

  test("opens nothing after it was closed", () => {
    const { world, client } = watching();
    client.move();
    client.close();
    world.pass(10_000);
    assert.equal(world.streams.length, 1);
  });
});
