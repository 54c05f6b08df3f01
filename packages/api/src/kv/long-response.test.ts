import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1, concatBytes, copyRows, StatusCode } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import { readRange, toRangeResponse } from "@quorate/machine";
import { keyRange } from "@quorate/mvcc";
import { KVService as Methods, newPutRequest, newRangeRequest, newTxnRequest } from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import { NO_CREDENTIALS } from "../call/call.ts";
import { MessageCall } from "../call/message-call.ts";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import { KvService } from "./kv-service.ts";

const CLIENT = { caller: NOBODY, credentials: NO_CREDENTIALS, apiVersion: "unknown", wantsLeader: false };
const PACE = { turnUnits: 400, sliceUnits: 100, partBytes: 500 };
const range = (more = {}) =>
  newRangeRequest({ key: bytesFromLatin1("k"), rangeEnd: bytesFromLatin1("l"), serializable: true, ...more });
const txnOf = (...ranges) =>
  newTxnRequest({ success: ranges.map((value) => ({ request: { kind: "requestRange", value } })) });

/** A client that takes one slice at a time. As in gRPC, an error follows the whole message. */
class SlowCall extends MessageCall {
  slices = [];
  status = undefined;
  #left = 0;
  #failure = undefined;

  constructor(served) {
    const end = (code, message) => Object.assign(this, { status: { code, message } });
    super(served, { message: (bytes) => this.slices.push(bytes), end, queuedBytes: () => 0 }, { client: CLIENT });
  }

  respondSliced(byteLength) {
    this.#left = byteLength;
  }

  writeSlice(bytes) {
    this.slices.push(bytes);
    this.#left -= bytes.length;
    if (this.#left === 0 && this.#failure !== undefined) this.fail(...this.#failure);
    else if (this.#left === 0) this.end();
    return false;
  }

  failSliced(...failure) {
    this.#failure = failure;
    return true;
  }
}

class Lab {
  server = new SingleMember();

  constructor(t, keys, valueBytes) {
    this.net = new ServiceLab(t, this.server, [new KvService(this.server, PACE)]);
    for (let i = 0; i < keys; i++) this.put(i, valueBytes(i));
  }

  get store() {
    return this.server.machine.parts.store;
  }

  put(i, length) {
    const txn = this.store.write();
    const value = new Uint8Array(length).fill(this.store.currentRev);
    txn.put(newPutRequest({ key: bytesFromLatin1(`k${1000 + i}`), value }));
    txn.end();
  }

  delete(from, to) {
    const txn = this.store.write();
    txn.deleteRange(keyRange(bytesFromLatin1(`k${1000 + from}`), bytesFromLatin1(`k${1000 + to}`)));
    txn.end();
  }

  /** Compacts within one turn, which fails if anything holds the compaction up. */
  compactAtOnce() {
    this.store.compact(this.store.currentRev);
    for (let steps = 0; !this.store.stepCompaction(1_000); steps++) assert.ok(steps < 100);
  }

  expected(request) {
    return toRangeResponse(readRange(this.store, request)).kvs;
  }

  start(method, request) {
    const call = new SlowCall(this.net.registry.find(method.path));
    call.take(method.encodeRequest(request));
    return call;
  }

  /** Starts a call, and waits until its client is the only thing that it waits for. */
  async stalled(method, request) {
    const call = this.start(method, request);
    while (call.slices.length === 0) await nextTurn();
    for (let turn = 0; turn < 20; turn++) await nextTurn();
    return call;
  }

  async finish(method, call) {
    for (; call.status === undefined; await nextTurn()) call.drained();
    return method.decodeResponse(concatBytes(call.slices));
  }
}

describe("api/long-response", () => {
  it("reads no rows ahead of a client that has stopped, and forgets it when it leaves", async (t) => {
    const lab = new Lab(t, 500, () => 1_100);
    const { backend } = lab.store;
    const get = t.mock.method(backend, "get");
    const call = await lab.stalled(Methods.range, range());
    assert.ok(get.mock.callCount() < 5, `${get.mock.callCount()} rows were read`);
    call.cancel();
    assert.equal(lab.store.pins.size, 0);
  });

  it("finishes although its rows are compacted, and keeps only those that it has yet to send", async (t) => {
    const lab = new Lab(t, 1_000, () => 1_100);
    const request = range({ limit: 600 });
    const kvs = lab.expected(request);
    const call = await lab.stalled(Methods.range, request);
    for (; call.slices.length < 400; await nextTurn()) call.drained();
    // All rows together are twice the limit.
    lab.delete(0, 1_000);
    lab.compactAtOnce();
    assert.deepEqual((await lab.finish(Methods.range, call)).kvs, kvs);
    assert.equal(call.status.code, StatusCode.OK);
  });

  it("counts a row once, however many lists need it", async (t) => {
    const lab = new Lab(t, 100, () => 1_100);
    const kvs = lab.expected(range());
    const calls = await Promise.all(Array.from({ length: 20 }, () => lab.stalled(Methods.range, range())));
    lab.delete(0, 100);
    lab.compactAtOnce();
    for (const call of calls) {
      const response = await lab.finish(Methods.range, call);
      assert.equal(call.status.code, StatusCode.OK);
      assert.deepEqual(response.kvs, kvs);
    }
  });

  it("fails only the list that has lost the most rows, after a valid message", async (t) => {
    const lab = new Lab(t, 500, () => 1_100);
    const short = range({ limit: 20 });
    const kvs = lab.expected(short);
    const long = await lab.stalled(Methods.txn, txnOf(range(), short));
    const other = await lab.stalled(Methods.range, short);
    lab.delete(0, 500);
    lab.compactAtOnce();
    assert.equal((await lab.finish(Methods.txn, long)).responses.length, 2);
    assert.equal(long.status.code, StatusCode.Unavailable);
    assert.deepEqual((await lab.finish(Methods.range, other)).kvs, kvs);
    assert.equal(lab.store.pins.size, 0);
  });

  it("fails when a snapshot replaces the store", async (t) => {
    const lab = new Lab(t, 50, () => 1_100);
    const call = await lab.stalled(Methods.range, range());
    Object.assign(lab.server, { machine: new Lab(t, 50, () => 1_100).server.machine });
    await lab.finish(Methods.range, call);
    assert.deepEqual(call.status, {
      code: StatusCode.Unavailable,
      message: "etcdserver: the rest of the response is no longer available, please read again",
    });
  });

  it("fails, and stops the member, if a row in the middle is damaged", async (t) => {
    const lab = new Lab(t, 50, () => 1_100);
    const call = await lab.stalled(Methods.range, range());
    const damage = Object.assign(new Error("damaged"), { code: "Corrupt" });
    const fail = t.mock.fn();
    Object.assign(lab.server, { fail });
    t.mock.method(lab.store.backend, "get", () => assert.fail(damage));
    await lab.finish(Methods.range, call);
    assert.equal(call.status.code, StatusCode.Unavailable);
    assert.deepEqual(fail.mock.calls[0].arguments, [damage]);
  });

  it("fails once if the index has a wrong length, and never if it has none", async (t) => {
    const lab = new Lab(t, 50, () => 1_100);
    lab.store.index.get("k1020").rowLength = 0;
    lab.store.index.get("k1030").rowLength += 1;
    assert.equal((await lab.net.call(Methods.range, range())).status.code, StatusCode.Unavailable);
    assert.deepEqual((await lab.net.ok(Methods.range, range())).kvs, lab.expected(range()));
  });

  it("gives the rows of one revision, whatever writers, compactions, clients and the thread do", (t) =>
    withSeedAsync("long-response", async ({ prng }) => {
      const KEYS = 80;
      const size = () => prng.pick([0, 10, 100, 1_100, 1_100, 3_000]);
      const lab = new Lab(t, KEYS, size);
      const { store } = lab;
      const copies = [];
      store.backend.copyRows = (request, done) => {
        const read = (bucket, key) => (prng.chance(0.2) ? undefined : store.backend.get(bucket, key));
        return prng.chance(0.8) && copies.push(() => done(prng.chance(0.1) ? undefined : copyRows(request, read))) > 0;
      };
      const lists = new Set();
      const begin = () => {
        const revision = Math.max(store.compactRev, store.currentRev - prng.pick([0, 0, 20]));
        const key = bytesFromLatin1(`k${1000 + prng.below(KEYS / 2)}`);
        const ranges = [range({ revision, key, limit: prng.pick([0, 30]), minModRevision: prng.pick([0, 30]) })];
        if (prng.chance(0.3)) ranges.push(range({ revision }));
        lists.add({ kvs: ranges.map((one) => lab.expected(one)), call: lab.start(Methods.txn, txnOf(...ranges)) });
      };
      for (let finished = 0; finished < 60; await nextTurn()) {
        if (lists.size < 2) begin();
        if (prng.chance(0.02)) lab.delete(...[prng.below(KEYS)].flatMap((from) => [from, from + 3]));
        lab.put(prng.below(KEYS), size());
        if (prng.chance(0.05)) store.compact(store.currentRev);
        store.stepCompaction(1 + prng.below(50));
        if (prng.chance(0.7)) copies.shift()?.();
        for (const list of lists) {
          const { call, kvs } = list;
          if (prng.chance(0.7)) call.drained();
          if (call.status === undefined) continue;
          lists.delete(list);
          // The read had to wait for its first turn, and its revision was compacted meanwhile.
          if (call.status.code === StatusCode.OutOfRange) continue;
          assert.equal(call.status.code, StatusCode.OK);
          const { responses } = Methods.txn.decodeResponse(concatBytes(call.slices));
          assert.deepEqual(
            responses.map(({ response }) => response.value.kvs),
            kvs,
          );
          finished++;
        }
      }
      for (const { call } of lists) call.cancel();
      assert.deepEqual([store.pins.size, store.pins.bytes], [0, 0]);
    }));
});
