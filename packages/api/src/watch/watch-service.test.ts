import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { bytesFromLatin1, latin1FromBytes, StatusCode } from "@quorate/base";
import {
  EventType,
  encodeWatchResponse,
  FilterType,
  WatchService as Methods,
  newPutRequest,
  newRequestOp,
  newTxnRequest,
  newWatchCancelRequest,
  newWatchCreateRequest,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from "@quorate/proto";
import type { LabCall } from "../testing/lab-call.ts";
import { ServiceLab } from "../testing/service-lab.ts";
import type { SingleMemberOptions } from "../testing/single-member.ts";
import { WatchedMember } from "../testing/watched-member.ts";
import { WatchService } from "./watch-service.ts";

const bytes = (text: string): Uint8Array => bytesFromLatin1(text);

type Stream = LabCall<WatchRequest, WatchResponse>;
type Lab = { readonly lab: ServiceLab; readonly server: WatchedMember };

function start(t: TestContext, options: SingleMemberOptions = {}): Lab {
  const server = new WatchedMember(options);
  const service = new WatchService(server, server.pump, { random: () => 0 });
  return { server, lab: new ServiceLab(t, server, [service]) };
}

function putAll(server: WatchedMember, keys: readonly string[], value: string): Promise<unknown> {
  const success = keys.map((key) =>
    newRequestOp({ request: { kind: "requestPut", value: newPutRequest({ key: bytes(key), value: bytes(value) }) } }),
  );
  return server.ask({ kind: "txn", value: newTxnRequest({ success }) });
}

type Create = Omit<Partial<WatchCreateRequest>, "key" | "rangeEnd">;

function create(key: string, rangeEnd = "", more: Create = {}): WatchRequest {
  const value = newWatchCreateRequest({ ...more, key: bytes(key), rangeEnd: bytes(rangeEnd) });
  return { requestUnion: { kind: "createRequest", value } };
}

function cancel(watchId: number): WatchRequest {
  return { requestUnion: { kind: "cancelRequest", value: newWatchCancelRequest({ watchId }) } };
}

const PROGRESS: WatchRequest = { requestUnion: { kind: "progressRequest", value: {} } };

/** One line a response. */
function line(response: WatchResponse): string {
  const { header, watchId, created, canceled, compactRevision, cancelReason, fragment, events } = response;
  const words = [`${watchId} at ${header?.revision}:`];
  if (created) words.push("created");
  if (canceled) words.push("canceled");
  if (fragment) words.push("fragment");
  if (compactRevision !== 0) words.push(`compact=${compactRevision}`);
  if (cancelReason !== "") words.push(cancelReason);
  for (const { type, kv, prevKv } of events) {
    const sign = type === EventType.DELETE ? "-" : "+";
    words.push(`${sign}${latin1FromBytes(kv!.key)}@${kv!.modRevision}`);
    if (prevKv !== undefined) words.push(`(was @${prevKv.modRevision})`);
  }
  return words.join(" ");
}

async function lines(stream: Stream, count: number): Promise<string[]> {
  return (await stream.until(count)).map(line);
}

/** The revisions of the first `count` events, however many responses they come in. */
async function revisions(stream: Stream, count: number): Promise<number[]> {
  const seen: number[] = [];
  for (let at = 0; seen.length < count; at++) {
    if (at === stream.messages.length) await stream.until(at + 1);
    for (const { kv } of stream.messages[at]!.events) seen.push(kv!.modRevision);
  }
  return seen;
}

describe("api/watch-service", () => {
  it("confirms a watch before its events, which hold the revision of their change", async (t) => {
    const { lab, server } = start(t);
    await server.put("before", "v");
    const stream = lab.send(Methods.watch, create("a", "c"));
    await stream.until(1);
    await server.put("a", "v");
    await server.put("z", "v");
    await server.put("b", "v");
    await server.remove("a");
    assert.deepEqual(await lines(stream, 4), ["0 at 2: created", "0 at 3: +a@3", "0 at 5: +b@5", "0 at 6: -a@6"]);
    const { header, events } = stream.messages[1]!;
    const { clusterId, memberId, raft } = server;
    assert.deepEqual(header, { clusterId, memberId, revision: 3, raftTerm: raft.term });
    assert.deepEqual([events[0]?.kv?.createRevision, events[0]?.kv?.version], [3, 1]);
    assert.deepEqual(events[0]?.kv?.value, bytes("v"));
    const deleted = stream.messages[3]!.events[0]!.kv!;
    assert.deepEqual([deleted.createRevision, deleted.version, deleted.value.length], [0, 0, 0]);
  });

  it("multiplexes watches on a stream, with generated or client-chosen IDs", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.stream(Methods.watch);
    stream.write(create("a"));
    stream.write(create("a", "\0", { watchId: 7 }));
    stream.write(create("", "\0"));
    stream.write(create("a", "", { watchId: 7 }));
    stream.write(create("b", "a"));
    stream.write(create("a", "", { startRevision: -1 }));
    stream.write(create("a", "", { watchId: -9 }));
    assert.deepEqual(await lines(stream, 7), [
      "0 at 1: created",
      "7 at 1: created",
      "1 at 1: created",
      "-1 at 1: created canceled mvcc: duplicate watch ID provided on the WatchStream",
      "-1 at 1: created canceled mvcc: watcher range is empty",
      "-1 at 1: created canceled etcdserver: mvcc: required revision has been compacted",
      "-9 at 1: created",
    ]);
    await server.put("a", "v");
    assert.deepEqual((await lines(stream, 11)).slice(7).sort(), [
      "-9 at 2: +a@2",
      "0 at 2: +a@2",
      "1 at 2: +a@2",
      "7 at 2: +a@2",
    ]);
  });

  it("cancels existing watches, ignores unknown IDs, and continues after a half-close", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.stream(Methods.watch);
    stream.write(create("a"));
    stream.write(create("b"));
    stream.write(cancel(9));
    stream.write({ requestUnion: undefined });
    stream.write(cancel(0));
    stream.endRequests();
    await stream.until(3);
    await server.put("a", "v");
    await server.put("b", "v");
    assert.deepEqual(await lines(stream, 4), [
      "0 at 1: created",
      "1 at 1: created",
      "0 at 1: canceled",
      "1 at 3: +b@3",
    ]);
    assert.equal(stream.status, undefined);
  });

  it("applies filters, sends previous values, and keeps a transaction in one response", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.stream(Methods.watch);
    stream.write(create("a", "c", { filters: [FilterType.NOPUT], prevKv: true }));
    stream.write(create("a", "c", { filters: [FilterType.NODELETE] }));
    stream.write(create("a", "c", { filters: [FilterType.NODELETE, FilterType.NOPUT] }));
    await stream.until(3);
    await putAll(server, ["a", "b"], "1");
    await server.remove("a");
    await server.remove("x");
    assert.deepEqual((await lines(stream, 5)).slice(3), ["1 at 2: +a@2 +b@2", "0 at 3: -a@3 (was @2)"]);
  });

  it("sends history from the requested revision in one response, then live events", async (t) => {
    const { lab, server } = start(t);
    for (let i = 0; i < 5; i++) await server.put(`k${i}`, "v");
    const stream = lab.stream(Methods.watch);
    stream.write(create("k", "l", { startRevision: 3 }));
    stream.write(create("k", "l", { startRevision: 9 }));
    assert.deepEqual(await lines(stream, 3), ["0 at 6: created", "1 at 6: created", "0 at 6: +k1@3 +k2@4 +k3@5 +k4@6"]);
    for (let i = 0; i < 3; i++) await server.put("k", "v");
    assert.deepEqual((await lines(stream, 7)).slice(3).sort(), [
      "0 at 7: +k@7",
      "0 at 8: +k@8",
      "0 at 9: +k@9",
      "1 at 9: +k@9",
    ]);
  });

  it("cancels a watch at a compacted revision, without a revision in the header", async (t) => {
    const { lab, server } = start(t);
    for (let i = 0; i < 5; i++) await server.put("a", "v");
    await server.compact(4);
    const stream = lab.send(Methods.watch, create("a", "", { startRevision: 3 }));
    assert.deepEqual(await lines(stream, 2), ["0 at 6: created", "0 at 0: canceled compact=4"]);
    stream.write(create("a", "", { startRevision: 4 }));
    assert.deepEqual((await lines(stream, 4)).slice(2), ["1 at 6: created", "1 at 6: +a@4 +a@5 +a@6"]);
  });

  it("responds to a progress request only when every watch is synced", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.stream(Methods.watch);
    stream.write(PROGRESS);
    stream.write(create("a"));
    await stream.until(1);
    await server.put("b", "v");
    stream.write(PROGRESS);
    assert.deepEqual(await lines(stream, 2), ["0 at 1: created", "-1 at 2:"]);
    stream.write(create("a", "", { startRevision: 7 }));
    stream.write(PROGRESS);
    stream.write(cancel(1));
    stream.write(PROGRESS);
    assert.deepEqual((await lines(stream, 5)).slice(2), ["1 at 2: created", "1 at 2: canceled", "-1 at 2:"]);
  });

  it("sends periodic progress notifications to the watches that request them", async (t) => {
    const { lab, server } = start(t, { limits: { watchProgressNotifyMs: 20 } });
    const stream = lab.stream(Methods.watch);
    stream.write(create("a", "", { progressNotify: true }));
    stream.write(create("a"));
    await server.put("b", "v");
    assert.deepEqual((await lines(stream, 4)).slice(2), ["0 at 2:", "0 at 2:"]);
  });

  it("splits a long transaction where the watch allows it, and only there", async (t) => {
    const { lab, server } = start(t, { limits: { maxRequestBytes: 1_000_000 } });
    // What a request may hold, twice over: with what was there before it is too long.
    const value = "x".repeat(300_000);
    await putAll(server, ["a", "b", "c"], value);
    const live = lab.stream(Methods.watch);
    live.write(create("a", "z", { fragment: true, prevKv: true }));
    live.write(create("a", "z", { prevKv: true }));
    await live.until(2);
    await putAll(server, ["a", "b", "c"], value);
    const past = lab.stream(Methods.watch);
    past.write(create("a", "z", { fragment: true, prevKv: true, startRevision: 3 }));
    past.write(create("a", "z", { prevKv: true, startRevision: 3 }));
    for (const stream of [live, past]) {
      const [, , ...parts] = await lines(stream, 5);
      assert.deepEqual(parts.sort(), [
        "0 at 3: +c@3 (was @2)",
        "0 at 3: fragment +a@3 (was @2) +b@3 (was @2)",
        "1 at 3: +a@3 (was @2) +b@3 (was @2) +c@3 (was @2)",
      ]);
    }
  });

  it("sends nothing that a client with gRPC's usual limit cannot take, however much is written at once", async (t) => {
    const { lab, server } = start(t);
    const live = lab.stream(Methods.watch);
    const key = "large";
    for (const prevKv of [true, false]) live.write(create(key, "", { prevKv }));
    await live.until(2);
    const puts = 16;
    await Promise.all(Array.from({ length: puts }, () => server.put(key, "x".repeat(500_000))));
    const past = lab.stream(Methods.watch);
    for (const prevKv of [true, false]) past.write(create(key, "", { prevKv, startRevision: 1 }));
    for (const stream of [live, past]) {
      assert.equal((await revisions(stream, 2 * puts)).length, 2 * puts);
      for (const response of stream.messages) assert.ok(encodeWatchResponse(response).length < 4 * 1024 * 1024);
    }
  });

  it("ends its streams when the member stops, and opens no more", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.send(Methods.watch, create("a"));
    await stream.until(1);
    server.pump.stop();
    const stopped = { code: StatusCode.Unavailable, message: "etcdserver: server stopped" };
    assert.deepEqual(await stream.ended, stopped);
    assert.deepEqual(await lab.stream(Methods.watch).ended, stopped);
    assert.equal(server.pump.size, 0);
    assert.deepEqual(server.watchable.counts, { synced: 0, unsynced: 0, victims: 0 });
  });

  it("releases the watches of a client that is gone, or that lost its leader", async (t) => {
    const { lab, server } = start(t);
    const gone = lab.stream(Methods.watch);
    const leaderless = lab.stream(Methods.watch, { wantsLeader: true });
    gone.write(create("a"));
    leaderless.write(create("a"));
    await Promise.all([gone.until(1), leaderless.until(1)]);
    assert.equal(server.watchable.counts.synced, 2);
    server.follow(0n);
    for (let i = 0; i < 3; i++) lab.registry.pollLeader();
    assert.deepEqual(await leaderless.ended, { code: StatusCode.Unavailable, message: "etcdserver: no leader" });
    assert.equal(server.watchable.counts.synced, 1);
    gone.cancel();
    await gone.ended;
    const probe = lab.send(Methods.watch, create("a"));
    await probe.until(1);
    assert.equal(server.pump.size, 1);
    assert.equal(server.watchable.counts.synced, 1);
  });

  it("serves thousands of watches on one stream without leaving any behind", async (t) => {
    const { lab, server } = start(t);
    const stream = lab.stream(Methods.watch);
    const watches = 2_000;
    stream.write(create("a", "b"));
    await stream.until(1);
    for (let i = 1; i < watches; i++) stream.write(create("a", "b"));
    await stream.until(watches);
    const puts = 5;
    for (let i = 0; i < puts; i++) await server.put("a", "v");
    await revisions(stream, watches * puts);
    const told = new Map<number, number[]>();
    for (const { watchId, events } of stream.messages) {
      const list = told.get(watchId) ?? [];
      told.set(watchId, list);
      for (const { kv } of events) list.push(kv!.modRevision);
    }
    for (const [watchId, list] of told) if (list.length === 0) told.delete(watchId);
    assert.equal(told.size, watches);
    for (const list of told.values()) assert.deepEqual(list, [2, 3, 4, 5, 6]);
  });
});
