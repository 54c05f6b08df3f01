/**
 * For each kind of thing that a client can make a member hold, the account is within a factor of two of the measured
 * memory. The limits are so high that nothing is refused. QUORATE_MAIN names another build's `dist/quorate.js`.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { get } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { skipWithoutLinux } from "@quorate/testkit";
import { isProposed } from "../testing/neighbours/behaviour.ts";
import {
  describeGrowth,
  growthOf,
  isMeasurable,
  isWithinFactorOfTwo,
  sample,
} from "../testing/neighbours/node-account.ts";
import { startLab } from "../testing/neighbours/node-lab.ts";
import { Load } from "../testing/neighbours/node-load.ts";
import { deliver, publishEvents, settle } from "../testing/neighbours/node-settle.ts";

const LIMITS = { processMiB: 2_048, heapMiB: 1_024 };
const USUAL = {
  ...{ front: "grpc", isTls: false, address: "127.0.0.2", method: "get", connections: 4, callsEach: 0 },
  ...{ headers: "plain", request: "whole", padding: 0, data: "tiny", reader: "prompt", resets: false },
};
const UNREAD = { reader: "stalled window" };
const KINDS = {
  connections: { connections: 1_500 },
  "TLS connections": { connections: 400, isTls: true },
  streams: { method: "renewal", callsEach: 4_000 },
  "streams with a watch each": { method: "idle watch", callsEach: 2_000 },
  watches: { method: "idle watch", request: "many messages", callsEach: 15 },
  "waiting locks": { method: "lock", callsEach: 1_500 },
  "watches with long requests": { method: "idle watch", padding: 20_000, callsEach: 1_200 },
  "calls without a request": { request: "none", callsEach: 8_000 },
  "many header fields": { method: "renewal", headers: "many", callsEach: 250 },
  "long header fields": { method: "renewal", headers: "long", callsEach: 400 },
  "references to a stored header field": { method: "renewal", headers: "stored", callsEach: 3_000 },
  "partial requests": { request: "partial", padding: 200_000, connections: 20, callsEach: 5 },
  "partial requests over HTTP/1.1": {
    front: "v3/h1",
    request: "partial",
    padding: 200_000,
    connections: 300,
    callsEach: 1,
  },
  "unread small responses": { ...UNREAD, callsEach: 6_000 },
  "unread large responses": { ...UNREAD, data: "large", connections: 20, callsEach: 2 },
  "unread large responses of /kv/": { ...UNREAD, front: "kv/h2", data: "large", connections: 20, callsEach: 2 },
  "unread lists": { ...UNREAD, method: "list", data: "huge", connections: 40, callsEach: 1 },
  "unread lists in JSON": { ...UNREAD, front: "v3/h2", method: "list", data: "huge", connections: 40, callsEach: 1 },
  // This reader has read that its watches were created, and a part of their events.
  "queued watch events": { reader: "slow", method: "busy watch", request: "many messages", callsEach: 4 },
  "unread events of busy watches": { ...UNREAD, method: "busy watch", callsEach: 500 },
  "SSE watches": { front: "kv/h1", method: "idle watch", connections: 1_000, callsEach: 1 },
  "unread SSE watches with initial": {
    ...{ ...UNREAD, front: "kv/h2", method: "watch from the start" },
    ...{ data: "huge", connections: 30, callsEach: 1 },
  },
};

async function growthUnder(t, behaviour) {
  const lab = await startLab(t, LIMITS, [behaviour]);
  const step = () => lab.member.client.ok(KVService.range, get("none"));
  const load = new Load(lab.target, "load");
  t.after(() => load.close());
  const before = await sample(lab);
  await load.start([behaviour]);
  await deliver(load, step);
  await publishEvents(lab, load, step);
  assert.ok(await settle(lab, load, step), "the load settles");
  const during = await sample(lab, load.tlsConnections);
  assert.deepEqual([[...load.refusals], load.endings[0]], [[], undefined], "the member still holds everything");
  load.close();
  await settle(lab, load, step);
  return growthOf(before, during, await sample(lab), isProposed(behaviour));
}

describe("server/process: the account of what clients hold", { skip: skipWithoutLinux("127.0.0.2") }, () => {
  for (const [kind, behaviour] of Object.entries(KINDS))
    it(`is about the measured memory of ${kind}`, async (t) => {
      const growth = await growthUnder(t, { ...USUAL, ...behaviour });
      t.diagnostic(describeGrowth(growth));
      assert.ok(isMeasurable(growth), `too little to measure: ${describeGrowth(growth)}`);
      assert.ok(isWithinFactorOfTwo(growth), describeGrowth(growth));
    });
});
