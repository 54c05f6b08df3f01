import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import {
  type KeyValue,
  KVService as Methods,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type RangeRequest,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import type { Client } from "../call/call.ts";
import type { Origin } from "../call-record/account.ts";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import { KvService } from "./kv-service.ts";

const KEYS = 400;
const ALL = { key: bytesFromLatin1("\0"), rangeEnd: bytesFromLatin1("\0"), serializable: true };
/** So little that hundreds of keys take a hundred slices. */
const PACE = { turnUnits: 200, sliceUnits: 50, largeBytes: 100_000 };

type State = ReadonlyMap<string, string>;

/** A member, and every state that its keys were in, by revision. */
class Lab {
  readonly server: SingleMember = new SingleMember();
  readonly states: State[] = [new Map(), new Map()];
  readonly net: ServiceLab;

  constructor(t: TestContext, valueBytes: number) {
    this.net = new ServiceLab(t, this.server, [new KvService(this.server, PACE)]);
    for (let i = 0; i < KEYS; i++) this.put(`k${1000 + i}`, "x".repeat(valueBytes));
  }

  put(key: string, value: string): void {
    const txn = this.server.machine.parts.store.write();
    txn.put(newPutRequest({ key: bytesFromLatin1(key), value: bytesFromLatin1(value) }));
    this.states[txn.end()] = new Map(this.states.at(-1)).set(key, value);
  }

  /** Writes and compacts, turn after turn, until `done`. Gives back how many turns that took. */
  async busyUntil(done: Promise<unknown>): Promise<number> {
    let isDone = false;
    let turns = 0;
    const finish = done.finally(() => {
      isDone = true;
    });
    for (; !isDone; turns++) {
      const { store } = this.server.machine.parts;
      this.put(`k${1000 + ((turns * 7) % (KEYS + 50))}`, `${turns}`);
      if (turns % 5 === 0) store.compact(store.currentRev);
      store.stepCompaction(1000);
      await nextTurn();
    }
    await finish;
    return turns;
  }

  assertState(kvs: readonly KeyValue[], revision: number): void {
    const found = kvs.map(({ key, value }) => [latin1FromBytes(key), latin1FromBytes(value)] as const);
    const wanted = [...this.states[revision]!].sort(([a], [b]) => (a < b ? -1 : 1));
    assert.deepEqual(found, wanted);
  }
}

const range = (more: Partial<RangeRequest> = {}): RangeRequest => newRangeRequest({ ...ALL, ...more });

describe("api/kv-reads", () => {
  // Short values fit into one message, long ones go out in parts.
  for (const valueBytes of [3, 2_000]) {
    it(`reads one revision while others write and compact (values of ${valueBytes} bytes)`, async (t) => {
      const lab = new Lab(t, valueBytes);
      const reads = Array.from({ length: 4 }, () => lab.net.ok(Methods.range, range()));
      const turns = await lab.busyUntil(Promise.all(reads));
      assert.ok(turns > 50, `${turns} turns`);
      for (const { header, kvs, count } of await Promise.all(reads)) {
        assert.equal(count, kvs.length);
        lab.assertState(kvs, header!.revision);
      }
      while (lab.server.machine.parts.store.compacting) lab.server.machine.parts.store.stepCompaction(1000);
    });

    it(`reads all ranges of a transaction at one revision (values of ${valueBytes} bytes)`, async (t) => {
      const lab = new Lab(t, valueBytes);
      const op = { request: { kind: "requestRange", value: range() } } as const;
      const read = lab.net.ok(Methods.txn, newTxnRequest({ success: [op, op] }));
      assert.ok((await lab.busyUntil(read)) > 50);
      const { header, responses } = await read;
      assert.equal(responses.length, 2);
      for (const { response } of responses) {
        assert.ok(response?.kind === "responseRange");
        assert.equal(response.value.header?.revision, header!.revision);
        lab.assertState(response.value.kvs, header!.revision);
      }
    });
  }

  it("serves a short read during a long one, and continues after a client has left", async (t) => {
    const lab = new Lab(t, 3);
    const { store } = lab.server.machine.parts;
    let isLongDone = false;
    const long = lab.net.ok(Methods.range, range()).then(() => {
      isLongDone = true;
    });
    assert.equal((await lab.net.ok(Methods.range, newRangeRequest({ key: bytesFromLatin1("k1001") }))).kvs.length, 1);
    assert.equal(isLongDone, false);
    await long;
    const gone = lab.net.call(Methods.range, range());
    for (let i = 0; i < 5; i++) await nextTurn();
    lab.net.close();
    assert.notEqual((await gone).status.code, 0);
    store.compact(store.currentRev);
    for (let turns = 0; store.compacting; turns++) {
      assert.ok(turns < 1_000, "a read that nobody waits for holds no compaction up");
      store.stepCompaction(1_000);
      await nextTurn();
    }
  });

  it("restarts on the new store after a snapshot is installed", async (t) => {
    const lab = new Lab(t, 3);
    const read = lab.net.ok(Methods.range, range());
    for (let i = 0; i < 20; i++) await nextTurn();
    const other = new SingleMember();
    const txn = other.machine.parts.store.write();
    txn.put(newPutRequest({ key: bytesFromLatin1("new"), value: bytesFromLatin1("1") }));
    txn.end();
    Object.assign(lab.server, { machine: other.machine });
    const { kvs } = await read;
    assert.deepEqual(
      kvs.map(({ key }) => latin1FromBytes(key)),
      ["new"],
    );
  });

  const HOST = { front: "grpc", address: "192.0.2.1", port: 1 } as const;
  /** Another connection of the same client, and another client. */
  const OTHERS = [
    { ...HOST, port: 2 },
    { ...HOST, address: "192.0.2.2" },
  ];

  /** The response to a keys-only range is built in memory. With long keys, it is large. */
  const keys = (more = {}) => range({ keysOnly: true, ...more });

  /** Starts a list on each of `origins`, and returns for each a promise of the turns that it took. */
  const turnsOfLists = (lab, origins, request = keys()) =>
    origins.map(async (origin) => {
      const { messages } = lab.net.send(Methods.range, request, { origin });
      let turns = 0;
      for (; messages.length === 0; turns++) await nextTurn();
      assert.equal(messages[0].kvs.length, request.limit || messages[0].count);
      return turns;
    });
  const largeLab = (t) => {
    const lab = new Lab(t, 1);
    const txn = lab.server.machine.parts.store.write();
    for (let i = 0; i < 10 * KEYS; i++) txn.put(newPutRequest({ key: bytesFromLatin1(`more${i}`.padEnd(2_000)) }));
    txn.end();
    return lab;
  };

  it("finishes the large reads of a client one after the other, instead of holding all responses at once", async (t) => {
    const origins = Array.from({ length: 8 }, (_, port) => ({ ...HOST, port }));
    const turns = await Promise.all(turnsOfLists(largeLab(t), origins));
    assert.ok(Math.min(...turns) < Math.max(...turns) / 4, `${turns}`);
  });

  it("lets no large read wait for a much larger one, and takes no slice from another client", async (t) => {
    const lab = largeLab(t);
    const lists = [...turnsOfLists(lab, [HOST]), ...turnsOfLists(lab, OTHERS, keys({ limit: 2 * KEYS }))];
    const [largest, sameClient, otherClient] = await Promise.all(lists);
    assert.ok(2 * otherClient < sameClient && sameClient < largest, `${[largest, sameClient, otherClient]}`);
  });

  const TOP_TEN = { sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND, limit: 10 };
  for (const [name, older, later] of [
    ["a long read with a small response", keys(), range(TOP_TEN)],
    ["a large read beside one with a small response", range(TOP_TEN), keys({ limit: 2 * KEYS })],
  ]) {
    it(`takes no slice from ${name}`, async (t) => {
      const lab = largeLab(t);
      const lists = [...turnsOfLists(lab, [HOST], older), ...turnsOfLists(lab, OTHERS, later)];
      const [, sameClient, otherClient] = await Promise.all(lists);
      assert.ok(sameClient < 2 * otherClient, `${[sameClient, otherClient]}`);
    });
  }

  const FLOOD = 200;
  for (const [name, floodFrom, other] of [
    ["one connection", () => HOST, { origin: { ...HOST, port: 2 } }],
    ["twenty connections", (i) => ({ ...HOST, port: i % 20 }), { origin: { ...HOST, port: 20 } }],
    ["all connections of a host", (port) => ({ ...HOST, port }), { origin: { ...HOST, address: "192.0.2.2" } }],
    [
      "all connections of a user",
      (port) => ({ ...HOST, port }),
      { origin: HOST, caller: { user: "other", authRevision: 0 } },
    ],
  ] satisfies [string, (i: number) => Origin, Partial<Client>][]) {
    it(`serves another caller before the long reads of ${name}`, async (t) => {
      const lab = new Lab(t, 1);
      const flood = Array.from({ length: FLOOD }, (_, i) =>
        lab.net.send(Methods.range, newRangeRequest(ALL), { origin: floodFrom(i) }),
      );
      for (let turn = 0; turn < FLOOD; turn++) await nextTurn();
      const { response } = await lab.net.call(Methods.range, newRangeRequest({ ...ALL, limit: 20 }), other);
      assert.equal(response?.kvs.length, 20);
      assert.equal(flood.filter(({ messages }) => messages.length > 0).length, 0);
      await Promise.all(flood.map(({ ended }) => ended));
      assert.ok(flood.every(({ messages }) => messages[0]?.kvs.length === KEYS));
    });
  }
});
