/** On every front, one client can tie up only bounded memory, and others are still served. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { labMemory } from "@quorate/api/testing";
import { get, LabClient } from "@quorate/harness";
import { nodeTimers } from "@quorate/http";
import { encodeRangeRequest, KVService } from "@quorate/proto";
import { until } from "@quorate/testkit";
import { FRONTS, grpcRequest, overHttp1, overHttp2 } from "../testing/node-front-clients.ts";
import { openHttpLab } from "../testing/node-http-lab.ts";

setFlagsFromString("--expose-gc");
const gc = runInNewContext("gc");

const MIB = 1024 * 1024;
const LARGE = "x".repeat(1_400_000);
const MEDIUM = "x".repeat(60_000);
/** A connection's limits, plus the growth of base64 and buffers. Without them each test holds 160 MiB or more. */
const BOUND_MIB = 110;

/** Buffers of this process, which runs the member and its clients. */
function liveMib() {
  // The second collection waits until the buffers that the first one found are freed.
  gc();
  gc({ type: "minor" });
  return process.memoryUsage().arrayBuffers / MIB;
}

async function start(t, options) {
  const lab = await openHttpLab(t, options);
  for (const [key, value] of Object.entries({ large: LARGE, medium: MEDIUM, small: "x" })) {
    await lab.member.put(key, value);
  }
  const probe = new LabClient(lab.port);
  t.after(() => probe.close());
  await probe.ok(KVService.range, get("small"));
  const before = liveMib();
  /** Bytes allocated since the start, once the member has stopped reading from its clients. */
  const heldMib = async () => {
    let [held, last] = [liveMib(), Number.NEGATIVE_INFINITY];
    while (held > last + 1) {
      for (let i = 0; i < 3; i++) await probe.ok(KVService.range, get("small", { serializable: true }));
      for (let i = 0; i < 100; i++) await nextTurn();
      [held, last] = [liveMib(), held];
    }
    return Math.round(held - before);
  };
  const holdsAtMost = async (mib) => {
    const held = await heldMib();
    assert.ok(held <= mib, `${held} MiB are held`);
  };
  /** Another client reads a large value over each front. */
  const servesOthers = async () => {
    for (const { requests, open } of FRONTS) {
      const other = open(t, lab.port);
      other.send(requests.get("large"), 1);
      const { successes, bytes } = await other.readAll();
      assert.ok(successes === 1 && bytes >= LARGE.length, `${successes} responses, ${bytes} bytes`);
    }
  };
  return { lab, holdsAtMost, servesOthers };
}

/** With these timers a stalled client is never disconnected, so other clients must be served alongside it. */
const NO_TIMEOUTS = { timers: { ...nodeTimers, after: () => () => {} } };

for (const { name, requests, open } of FRONTS) {
  describe(`fronts/calls/node-bounds: ${name}`, () => {
    it("holds few large responses for a client that does not read, and serves others", async (t) => {
      const { lab, holdsAtMost, servesOthers } = await start(t, NO_TIMEOUTS);
      const client = open(t, lab.port);
      client.send(requests.get("large"), 300);
      await holdsAtMost(BOUND_MIB);
      await servesOthers();
      client.close();
      await holdsAtMost(10);
      await servesOthers();
    });

    it("bounds many unread responses of medium size", async (t) => {
      const { lab, holdsAtMost } = await start(t);
      open(t, lab.port).send(requests.list("medium"), 3_000);
      await holdsAtMost(BOUND_MIB);
    });

    it("answers every read that had to wait", async (t) => {
      const { lab } = await start(t);
      const client = open(t, lab.port);
      client.send(requests.get("large"), 30);
      client.send(requests.get("small"), 200);
      const { successes, bytes } = await client.readAll();
      assert.equal(successes, 230);
      assert.ok(bytes > 30 * LARGE.length);
    });

    it("holds few unfinished uploads, and none after their client has left", async (t) => {
      const { lab, holdsAtMost } = await start(t);
      lab.member.isHeld = true;
      const client = open(t, lab.port);
      client.sendUnfinished(requests.put("upload", LARGE), 150);
      await holdsAtMost(BOUND_MIB);
      client.close();
      await holdsAtMost(15);
    });

    it("lets uploads wait while the disk is slow, and completes them all", async (t) => {
      const { lab, holdsAtMost } = await start(t);
      lab.member.isHeld = true;
      const client = open(t, lab.port);
      client.send(requests.put("upload", LARGE), 120);
      await holdsAtMost(BOUND_MIB + 20);
      lab.member.release();
      assert.equal((await client.readAll()).successes, 120);
    });

    it("forgets the watches of a client that has left", async (t) => {
      const { lab } = await start(t);
      const client = open(t, lab.port);
      client.send(requests.watch("a"), 20);
      await until(() => lab.services.pump.size > 0, "a watch");
      client.close();
      await until(() => lab.services.pump.size === 0, "the end of all watches");
    });
  });
}

describe("fronts/calls/node-bounds: single fronts", () => {
  const [grpc, , , kv] = FRONTS.map(({ requests }) => requests);

  it("bounds the unread gRPC responses of many connections together", async (t) => {
    const { lab, holdsAtMost, servesOthers } = await start(t);
    for (let i = 0; i < 10; i++) open(t, lab, grpc.get("large"), 30);
    await holdsAtMost(200);
    await servesOthers();
  });

  it("bounds unread range streams, and completes them", async (t) => {
    const { lab, holdsAtMost } = await start(t);
    const stream = grpcRequest(KVService.rangeStream.path, encodeRangeRequest(get("large")));
    const client = open(t, lab, stream, 120);
    await holdsAtMost(BOUND_MIB);
    const { successes, bytes } = await client.readAll();
    assert.deepEqual([successes, Math.floor(bytes / LARGE.length)], [120, 120]);
  });

  for (const front of FRONTS) {
    it(`cuts off stalled clients that use up the whole budget, and serves others: ${front.name}`, async (t) => {
      const { memory, pass } = labMemory(40 * MIB);
      const { lab, holdsAtMost, servesOthers } = await start(t, { memory });
      for (let i = 0; i < 30; i++) front.open(t, lab.port).send(front.requests.get("large"), 20);
      await holdsAtMost(100);
      let isServed = false;
      const served = servesOthers().finally(() => (isServed = true));
      await until(() => pass(100) ?? isServed, "the other clients");
      await served;
    });
  }

  it("serves pipelined requests in their order", async (t) => {
    const { lab } = await start(t);
    const client = overHttp1(t, lab.port);
    client.send(kv.put("new", "1"), 1);
    client.send(kv.get("new"), 1);
    lab.member.isHeld = true;
    await until(() => lab.member.proposed.length === 4, "the put");
    lab.member.release();
    assert.equal((await client.readAll()).successes, 2);
  });

  it("ends the watches of a JSON stream that sends too large a request", async (t) => {
    const { lab } = await start(t);
    const body = Buffer.from(`{"create_request":{"key":"YQ=="}}{"create_request":{"key":"${"x".repeat(5 * MIB)}`);
    await open(t, lab, { method: "POST", path: "/v3/watch", body }, 1).readAll();
    assert.deepEqual([lab.services.pump.size, lab.member.watchable.counts.synced], [0, 0]);
  });
});

function open(t, lab, sent, count) {
  const client = overHttp2(t, lab.port);
  client.send(sent, count);
  return client;
}
