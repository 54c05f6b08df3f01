import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1 as bytes, latin1FromBytes, prefixEnd } from "@quorate/base";
import { keyRange } from "@quorate/mvcc";
import * as proto from "@quorate/proto";
import { KVService, LoadService, type LoadTable, type MemberLoad, type RangeRequest } from "@quorate/proto";
import type { Client } from "../call/call.ts";
import { UsersLab } from "../testing/users-lab.ts";
import { SLICE_STEPS } from "./lagging-watchers.ts";
import { MAX_NAME_LENGTH, prefixName } from "./names.ts";

const putOf = (key: string, value = "v"): proto.PutRequest =>
  proto.newPutRequest({ key: bytes(key), value: bytes(value) });
const under = (prefix: string, more: Partial<RangeRequest> = {}): RangeRequest =>
  proto.newRangeRequest({ key: bytes(prefix), rangeEnd: prefixEnd(bytes(prefix)), ...more });
const putOp = (key: string): proto.RequestOp => ({ request: { kind: "requestPut", value: putOf(key) } });
const rangeOp = (value: RangeRequest): proto.RequestOp => ({ request: { kind: "requestRange", value } });
const from = (address: string): Partial<Client> => ({ origin: { front: "grpc", address, port: 1 } });

function watchOf(prefix: string): proto.WatchRequest {
  const value = proto.newWatchCreateRequest({ key: bytes(prefix), rangeEnd: prefixEnd(bytes(prefix)) });
  return { requestUnion: { kind: "createRequest", value } };
}

/** Without a call, so that nothing is counted. */
function fill({ server }: UsersLab, prefix: string, count: number): void {
  const txn = server.machine.parts.store.write();
  for (let i = 0; i < count; i++) txn.put(putOf(`${prefix}${i}`));
  txn.end();
}

async function loadOf(lab: UsersLab, client?: Partial<Client>): Promise<MemberLoad> {
  const { response, status } = await lab.call(LoadService.report, { cluster: false, limit: 0 }, client);
  return response?.members[0]?.load ?? assert.fail(status.message);
}

function column(table: LoadTable | undefined, measure: keyof proto.LoadCounts): Record<string, number> {
  const rows = table!.rows.filter(({ counts }) => counts![measure] > 0);
  return Object.fromEntries(rows.map(({ name, counts }) => [latin1FromBytes(name!.text), counts![measure]]));
}

describe("api/load", () => {
  for (const [what, last, isSampled] of [
    ["samples a flood of batches", putOp("/b/last"), true],
    ["counts every batch that has a range", rangeOp(under("/c/")), false],
  ] as const)
    it(what, async (t) => {
      const lab = new UsersLab(t);
      const success = [...Array.from({ length: 15 }, (_, i) => putOp(`/b/${i}`)), last];
      const nested = success.map((op): proto.RequestOp => {
        return { request: { kind: "requestTxn", value: proto.newTxnRequest({ success: [op] }) } };
      });
      const txn = proto.newTxnRequest({ success: nested });
      await Promise.all(Array.from({ length: 500 }, () => lab.call(KVService.txn, txn)));
      const load = await loadOf(lab);
      assert.equal(load.isSampled, isSampled);
      const calls = column(load.prefixes, "calls")["/b/"]!;
      assert.ok(Math.abs(calls - 500) <= (isSampled ? 75 : 0), `${calls} calls`);
    });

  it("names the prefixes of Kubernetes and of plain applications", () => {
    for (const marked of [
      ...["/registry/pods/|default/web", "/registry/pods/|", "/registry/|health", "/registry/services/specs/|a/b"],
      ...["/registry/cert-manager.io/orders/|a/b", "/registry/cert-manager.io/|", "/app/users/|42/name", "app/|x"],
      ...[
        "users/|42/name",
        "/jobs/|7c9e6679-7425-40de/state",
        "/app/feed/|x",
        "user:|42:name",
        "a:b/|c",
        "|plain",
        "|/a",
      ],
    ])
      assert.equal(prefixName(keyRange(bytes(marked.replace("|", "")))), marked.split("|")[0], marked);
  });

  it("counts by user, address, prefix and key, and reports only to root", async (t) => {
    const lab = new UsersLab(t);
    await lab.addRole("app", [{ permType: proto.PermissionType.READWRITE, key: "/", rangeEnd: "0" }]);
    await lab.addUser("ann", "app");
    await lab.enable();
    const [ann, root] = [{ credentials: await lab.logIn("ann") }, { credentials: await lab.logIn("root") }];
    await lab.call(KVService.put, putOf("/a/1", "123456"), { ...ann, ...from("10.0.0.1") });
    await lab.call(KVService.put, putOf("/a/2"), { ...root, ...from("10.0.0.2") });
    const { response } = await lab.call(KVService.range, proto.newRangeRequest({ key: bytes("/a/1") }), ann);
    const load = await loadOf(lab, root);
    assert.deepEqual(column(load.users, "bytesWritten"), { ann: 10, root: 5 });
    assert.deepEqual(column(load.addresses, "bytesWritten"), { "10.0.0.1": 10, "10.0.0.2": 5 });
    assert.deepEqual(column(load.prefixes, "calls"), { "/a/": 3 });
    assert.deepEqual(column(load.keys, "calls"), { "/a/1": 2, "/a/2": 1 });
    assert.deepEqual(column(load.keys, "bytesRead"), { "/a/1": proto.encodeKeyValue(response!.kvs[0]!).length });
    await assert.rejects(loadOf(lab, ann), /permission denied/);
  });

  it("counts as written only what was written", async (t) => {
    const lab = new UsersLab(t);
    const { campaign, proclaim } = proto.ElectionService;
    await lab.ok(proto.LeaseService.leaseGrant, { ID: 7n, TTL: 600 });
    await lab.call(KVService.put, { ...putOf("no-lease"), lease: 8n });
    await lab.call(KVService.put, putOf("too-large", "v".repeat(2_000_000)));
    await lab.call(proto.LockService.lock, { name: bytes("no-lease"), lease: 8n });
    const run = (value: string) => lab.ok(campaign, { name: bytes("e"), lease: 7n, value: bytes(value) });
    const { leader } = await run("1");
    // A campaign that finds its key with the same value writes nothing.
    await run("1");
    await run("22");
    await lab.ok(proclaim, { leader, value: bytes("333") });
    await lab.call(proclaim, { leader: { ...leader!, rev: 99 }, value: bytes("not the leader") });
    await lab.enable();
    await lab.call(KVService.put, putOf("denied"));
    const load = await loadOf(lab, { credentials: await lab.logIn("root") });
    assert.deepEqual(column(load.keys, "bytesWritten"), { "e/7": 4 + 5 + 6 });
    assert.equal(column(load.keys, "calls")["denied"], 1);
  });

  it("counts the rows that a request visits, whatever it returns", async (t) => {
    const lab = new UsersLab(t);
    const prefixes = ["filter/", "sort/", "page/", "count/", "old/", "txn/", "write/", "stream/", "delete/"];
    for (const prefix of prefixes) fill(lab, prefix, 100);
    const sorted = { limit: 1, sortTarget: proto.SortTarget.MOD, sortOrder: proto.SortOrder.DESCEND };
    await lab.ok(KVService.range, under("filter/", { minModRevision: 1_000 }));
    await lab.ok(KVService.range, under("sort/", sorted));
    await lab.ok(KVService.range, under("page/", { limit: 9 }));
    await lab.ok(KVService.range, under("count/", { countOnly: true }));
    await lab.ok(KVService.range, under("old/", { countOnly: true, revision: 6 }));
    await lab.ok(KVService.txn, proto.newTxnRequest({ success: [rangeOp(under("txn/", sorted))] }));
    await lab.ok(KVService.txn, proto.newTxnRequest({ success: [putOp("k"), rangeOp(under("write/", sorted))] }));
    await lab.ok(KVService.rangeStream, under("stream/", { limit: 4 }));
    await lab.ok(KVService.deleteRange, proto.newDeleteRangeRequest(under("delete/")));
    assert.deepEqual(column((await loadOf(lab)).prefixes, "rowsScanned"), {
      ...{ "filter/": 100, "sort/": 100, "page/": 10, "old/": 100 },
      ...{ "txn/": 100, "write/": 100, "stream/": 5, "delete/": 100 },
    });
  });

  it("counts the rows of a read that was cancelled", async (t) => {
    const lab = new UsersLab(t, { limits: { readPace: { turnUnits: 20, sliceUnits: 10 } } });
    fill(lab, "big/", 1_000);
    const call = lab.send(KVService.range, under("big/", { minModRevision: 1_000, serializable: true }));
    call.cancel();
    await nextTurn();
    assert.deepEqual(column((await loadOf(lab)).keys, "rowsScanned"), { "big/": 10 });
  });

  it("counts a transaction once, by the branches that ran", async (t) => {
    const lab = new UsersLab(t);
    const never = proto.newCompare({ key: bytes("c"), targetUnion: { kind: "version", value: 7 } });
    const inner = proto.newTxnRequest({ success: [putOp("ran/2")], failure: [putOp("not/2")] });
    const failure = [putOp("ran/1"), { request: { kind: "requestTxn", value: inner } } as const];
    await lab.ok(KVService.txn, proto.newTxnRequest({ compare: [never], success: [putOp("not/1")], failure }));
    const load = await loadOf(lab);
    assert.deepEqual(column(load.keys, "bytesWritten"), { "ran/1": 6, "ran/2": 6 });
    assert.deepEqual([column(load.prefixes, "calls"), load.total?.calls], [{ "ran/": 1 }, 1]);
  });

  it("cuts a long key at a whole character, and forgets it after a minute", async (t) => {
    const lab = new UsersLab(t);
    const euro = "\xe2\x82\xac";
    await lab.ok(KVService.put, putOf(euro.repeat(10_000)));
    lab.server.passUnseen(59_000);
    const { keys, windowMs } = await loadOf(lab);
    const text = bytes(euro.repeat(Math.floor(MAX_NAME_LENGTH / 3)));
    assert.deepEqual([keys?.rows[0]?.name, windowMs], [{ text, isRange: false, isCut: true }, 59_000]);
    lab.server.passUnseen(1_000);
    assert.deepEqual((await loadOf(lab)).keys?.rows, []);
    await lab.ok(KVService.put, putOf("new"));
    const later = await loadOf(lab);
    assert.deepEqual([column(later.keys, "calls"), later.windowMs], [{ new: 1 }, 50_000]);
  });

  it("lists the slowest requests, but no wait for a lock", async (t) => {
    const lab = new UsersLab(t);
    const lock = { name: bytes("lock"), lease: (await lab.ok(proto.LeaseService.leaseGrant, { ID: 0n, TTL: 60 })).ID };
    lab.server.isHeld = true;
    const calls: Promise<unknown>[] = [lab.ok(proto.LockService.lock, lock)];
    for (let i = 0; i < 30; i++) {
      calls.push(lab.call(KVService.put, putOf(`k${i}`), from("::1")));
      lab.server.passUnseen(10);
    }
    lab.server.release();
    await Promise.all(calls);
    const { slow } = await loadOf(lab);
    const key = { text: bytes("k0"), isRange: false, isCut: false };
    const first = { method: "KV.Put", user: "", address: "::1", key, durationMs: 300, rowsScanned: 0, bytes: 3 };
    assert.deepEqual([slow[0], slow.length, slow.at(-1)?.durationMs], [{ ...first, ageMs: 0, error: "" }, 20, 110]);
  });

  it("counts every request of a watch stream for its user", async (t) => {
    const lab = new UsersLab(t);
    await lab.enable();
    const root = { credentials: await lab.logIn("root") };
    const before = column((await loadOf(lab, root)).users, "calls");
    const stream = lab.stream(proto.WatchService.watch, root);
    stream.write(watchOf("a/"));
    stream.write({ requestUnion: { kind: "progressRequest", value: {} } });
    stream.write({ requestUnion: { kind: "cancelRequest", value: { watchId: 0 } } });
    await stream.until(3);
    assert.equal(column((await loadOf(lab, root)).users, "calls")[""], before[""]);
  });

  it("counts events by their watch, and finds the watcher that lags among many, in slices", async (t) => {
    const lab = new UsersLab(t);
    const [idle, stuck] = [lab.stream(proto.WatchService.watch), lab.stream(proto.WatchService.watch, from("::2"))];
    for (let i = 0; i < 2 * SLICE_STEPS; i++) {
      idle.write(watchOf("idle/"));
      if (i % 500 === 0) await idle.until(i + 1);
    }
    stuck.write(watchOf("busy/"));
    stuck.write(watchOf("quiet/"));
    await Promise.all([idle.until(2 * SLICE_STEPS), stuck.until(2)]);
    stuck.pause();
    for (let i = 0; i < 50; i++) {
      await lab.ok(KVService.put, putOf("busy/1", "x".repeat(100_000)));
      lab.services.afterStep();
    }
    const turns = t.mock.method(lab.server.timers, "nextTurn");
    const load = await loadOf(lab);
    assert.ok(turns.mock.callCount() >= 2);
    const key = { text: bytes("busy/"), isRange: true, isCut: false };
    assert.deepEqual(load.watchers, [{ user: "", address: "::2", key, revisionsBehind: 49, isBlocked: true }]);
    const watched = column(load.prefixes, "bytesWatched");
    assert.deepEqual([Object.keys(watched), Math.floor(watched["busy/"]! / 1_000)], [["busy/"], 100]);
    assert.equal(load.total?.bytesRead, 0);
  });

  it("reports on a learner", async (t) => {
    assert.equal((await loadOf(new UsersLab(t, { isLearner: true }))).total?.calls, 0);
  });
});
