import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { KvService, MaintenanceService, WatchService } from "@quorate/api";
import { LabImage, SingleMember, WatchedMember } from "@quorate/api/testing";
import { StatusCode } from "@quorate/grpc";
import { getPrefix, type OpenStream, watchPrefix } from "@quorate/harness";
import {
  KVService as KvMethods,
  MaintenanceService as MaintenanceMethods,
  newDeleteRangeRequest,
  WatchService as WatchMethods,
  type WatchRequest,
  type WatchResponse,
} from "@quorate/proto";
import { newSha256 } from "@quorate/storage";
import { GrpcLab } from "../testing/node-grpc-lab.ts";

const MEGABYTE = 1024 * 1024;
const KEYS = 500;

function startWatches(t: TestContext, server: WatchedMember): Promise<GrpcLab> {
  return GrpcLab.start(t, server, (router) =>
    new WatchService(server, server.pump, { random: () => 0 }).register(router),
  );
}

/** The revisions of the first `count` events, however many responses they come in. */
async function revisions(stream: OpenStream<WatchRequest, WatchResponse>, count: number): Promise<number[]> {
  const seen: number[] = [];
  for (let at = 0; seen.length < count; at++) {
    if (at === stream.messages.length) await stream.until(at + 1);
    for (const { kv } of stream.messages[at]!.events) seen.push(kv!.modRevision);
  }
  return seen;
}

describe("fronts/grpc/flow-control", () => {
  it("keeps all events for a client that does not read, and still serves the others", async (t) => {
    const server = new WatchedMember();
    const lab = await startWatches(t, server);
    const slow = lab.stream(WatchMethods.watch);
    const quick = lab.stream(WatchMethods.watch);
    for (const stream of [slow, quick]) stream.call.write(watchPrefix("a"));
    await Promise.all([slow.until(1), quick.until(1)]);
    slow.call.pause();
    const puts = 1_000;
    const value = "x".repeat(4_096);
    for (let i = 0; i < puts; i++) await server.put(`a${i}`, value);
    const all = Array.from({ length: puts }, (_, i) => i + 2);
    assert.deepEqual(await revisions(quick, puts), all);
    assert.equal(slow.messages.length, 1);
    slow.call.resume();
    assert.deepEqual(await revisions(slow, puts), all);
    assert.equal(server.watchable.counts.synced, 2);
  });

  it("stops reading requests from a client that reads no responses", async (t) => {
    const server = new WatchedMember();
    const lab = await startWatches(t, server);
    const stream = lab.stream(WatchMethods.watch);
    const emptyRange = watchPrefix("b", { rangeEnd: Uint8Array.of(97) });
    stream.call.write(emptyRange);
    await stream.until(1);
    stream.call.pause();
    const requests = 5_000;
    for (let i = 1; i < requests; i++) stream.call.write(emptyRange);
    stream.call.resume();
    await stream.until(requests);
    assert.equal(stream.messages.length, requests);
    assert.equal(server.watchable.counts.synced, 0);
  });

  it("reads a snapshot only as fast as its client does, and releases it when the client leaves", async (t) => {
    const server = new SingleMember();
    const image = new LabImage(new Uint8Array(32 * MEGABYTE), MEGABYTE);
    server.image = image;
    const service = new MaintenanceService(server, { newSha256, health: undefined });
    const lab = await GrpcLab.start(t, server, (router) => service.register(router));
    const stream = lab.stream(MaintenanceMethods.snapshot);
    stream.call.pause();
    stream.call.send({});
    // Other calls on the connection continue meanwhile.
    for (let i = 0; i < 20; i++) await lab.ok(MaintenanceMethods.status, {});
    assert.ok(image.chunksRead > 0 && image.chunksRead < 10, `${image.chunksRead} chunks`);
    stream.call.cancel();
    await stream.ended;
    for (let i = 0; i < 5 && !image.isClosed; i++) await lab.ok(MaintenanceMethods.status, {});
    assert.equal(image.isClosed, true);
  });

  it("keeps a streamed range at the revision of its first piece while its client is slow", async (t) => {
    const server = new SingleMember({ limits: { maxRequestBytes: 20_000 } });
    for (let i = 0; i < KEYS; i++) await server.put(`k${String(i).padStart(4, "0")}`, "x".repeat(5_000));
    const lab = await GrpcLab.start(t, server, (router) => new KvService(server).register(router));
    const all = getPrefix("k");
    const stream = lab.stream(KvMethods.rangeStream);
    stream.call.send(all);
    stream.call.end();
    stream.call.pause();
    const { key, rangeEnd = key } = all;
    const { deleted } = await lab.ok(KvMethods.deleteRange, newDeleteRangeRequest({ key, rangeEnd }));
    assert.equal(deleted, KEYS, "other calls go on");
    stream.call.resume();
    assert.equal((await stream.ended).code, StatusCode.OK);
    const pieces = stream.messages.map(({ rangeResponse }) => rangeResponse);
    const last = pieces.at(-1);
    const keys = pieces.flatMap((piece) => piece?.kvs ?? []).length;
    assert.deepEqual([keys, last?.header?.revision, last?.count], [KEYS, KEYS + 1, KEYS]);
    assert.equal(server.machine.parts.store.currentRev, KEYS + 2);
  });
});
