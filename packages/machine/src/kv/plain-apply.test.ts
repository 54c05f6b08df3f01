import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { concatBytes, EMPTY_BYTES, MemoryBackend, type Prng } from "@quorate/base";
import { endless, newStoreCounts, WatchableStore, type WatchStream } from "@quorate/mvcc";
import * as proto from "@quorate/proto";
import { rowsOf, withSeed } from "@quorate/testkit";
import type { Applied, ApplyOptions } from "../applied.ts";
import type { Machine } from "../apply.ts";
import { AuthStore } from "../auth/auth-store.ts";
import { openMachine } from "../open-machine.ts";
import { quotaCost } from "../quota.ts";
import { deleteOp, getOp, putOp } from "../testing/requests.ts";
import { PlainApplier } from "./plain-apply.ts";
import { PlainEntry } from "./plain-entry.ts";

type Body = proto.InternalRaftRequestBody;

/** A field that no version knows: the codec skips it, and the fast path declines the entry. */
const UNKNOWN_FIELD = Uint8Array.of(0xf8, 0x7d, 0x01);
const LEASES = [7n, -1n, 2n ** 62n];
const ROOMY: ApplyOptions = { isWanted: () => true, sizeBytes: 0, quotaBytes: 1e9 };

describe("machine/kv/plain-apply", () => {
  for (const hasAuth of [false, true]) {
    it(`gives the results, rows, events, leases and metrics of the general path${hasAuth ? ", with auth" : ""}`, () => {
      withSeed("plain-apply", ({ prng }) => comparePaths(prng, hasAuth));
    });
  }

  it("accepts the writes of Kubernetes and 100 puts, with auth and a watcher", () => {
    const replica = new Replica(true);
    replica.toggleWatch();
    replica.machine.parts.lessor.grant(7n, 60);
    const applier = new PlainApplier(replica.machine.parts, endless());
    const succeeds = (username: string, txn: Partial<proto.TxnRequest>): boolean => {
      const data = encode({ kind: "txn", value: proto.newTxnRequest(txn) }, { ID: 1n, username, authRevision: 99 });
      const outcome = applier.apply(data, ROOMY)?.outcome;
      assert.ok(outcome?.kind === "txn", "the fast path accepts it");
      return outcome.succeeded;
    };
    const key = Uint8Array.of(2);
    const value = new Uint8Array(20_000);
    const ifModified = (revision: number, op: proto.RequestOp): proto.TxnRequest => ({
      compare: [
        proto.newCompare({
          key,
          target: proto.CompareTarget.MOD,
          targetUnion: { kind: "modRevision", value: revision },
        }),
      ],
      success: [op],
      failure: [getOp({ key })],
    });
    assert.equal(succeeds("me", ifModified(0, putOp({ key, value }))), true);
    assert.equal(succeeds("me", ifModified(0, putOp({ key, value }))), false);
    assert.equal(succeeds("root", ifModified(2, putOp({ key, value, lease: 7n }))), true);
    assert.equal(succeeds("me", ifModified(3, deleteOp({ key }))), true);
    const success = Array.from({ length: 100 }, (_, i) => putOp({ key: Uint8Array.of(2, i) }));
    assert.equal(succeeds("me", { success }), true);
  });

  it("stores a row that is larger than the default request limit", () => {
    const { machine } = new Replica(false);
    const put = proto.newPutRequest({ key: Uint8Array.of(1), value: new Uint8Array(3_000_000).fill(5) });
    machine.apply({ index: 1, data: encode({ kind: "put", value: put }, { ID: 1n }) }, ROOMY);
    assert.deepEqual(proto.decodeKeyValue(machine.parts.store.rows.get(2, 0)).value, put.value);
  });

  it("reads a damaged entry as the codec does, or declines it", () => {
    withSeed("plain-apply", ({ prng }) => {
      const entry = new PlainEntry();
      const [fast, general] = [new Replica(false), new Replica(false)];
      for (let i = 0; i < 15_000; i++) {
        const data = damage(prng, encode(drawWrite(prng, 3), drawHeader(prng)));
        if (data.length > 400 || !entry.read(data)) continue;
        const request = proto.decodeInternalRaftRequest(data);
        assert.deepEqual(proto.encodeInternalRaftRequest(request), data);
        assert.deepEqual(request.header, { ID: entry.id, username: entry.user, authRevision: entry.authRevision });
        assert.equal(entry[entry.kind].cost, quotaCost(request.body!));
        assert.deepEqual(fast.apply(data, ROOMY), general.apply(concatBytes([data, UNKNOWN_FIELD]), ROOMY));
      }
      assert.deepEqual(fast.state(), general.state());
      assert.ok(fast.machine.appliedIndex > 1_000, `${fast.machine.appliedIndex}`);
    });
  });
});

function comparePaths(prng: Prng, hasAuth: boolean): void {
  const [fast, general] = [new Replica(hasAuth), new Replica(hasAuth)];
  const { store } = fast.machine.parts;
  let events = 0;
  for (let i = 0; i < 3_000; i++) {
    if (i % 500 === 250) for (const replica of [fast, general]) replica.toggleWatch();
    const body = prng.chance(0.1) ? drawUpkeep(prng, store.currentRev) : drawWrite(prng, store.currentRev);
    const data = encode(i % 200 >= 190 && i % 5 === 0 ? alarmAt(i) : body, drawHeader(prng));
    const quotaBytes = prng.chance(0.9) ? 1e9 : 1_250 + prng.below(300);
    const options = { isWanted: (id: bigint) => id % 2n === 0n, sizeBytes: 1_000, quotaBytes };
    assert.deepEqual(fast.apply(data, options), general.apply(concatBytes([data, UNKNOWN_FIELD]), options));
    if (prng.chance(0.7)) continue;
    const published = fast.events();
    assert.deepEqual(published, general.events());
    events += published.length;
  }
  assert.deepEqual(fast.state(), general.state());
  assert.ok(store.currentRev > 200 && events > 100, `${store.currentRev} revisions, ${events} events`);
}

/** A machine with everything that can be observed of it. */
class Replica {
  readonly machine: Machine;
  readonly #backend = new MemoryBackend();
  readonly #counts = newStoreCounts();
  readonly #watchable: WatchableStore;
  #stream: WatchStream | undefined;

  constructor(hasAuth: boolean) {
    if (hasAuth) enableAuth(this.#backend);
    this.machine = openMachine(this.#backend, { storeCounts: this.#counts });
    this.#watchable = new WatchableStore(this.machine.parts.store);
  }

  /** Overwrites the entry afterwards: nothing may keep a view of it. */
  apply(entry: Uint8Array, options: ApplyOptions): Applied {
    const data = concatBytes([UNKNOWN_FIELD, entry]).subarray(UNKNOWN_FIELD.length);
    const applied = this.machine.apply({ index: this.machine.appliedIndex + 1, data }, options);
    data.fill(0);
    while (!this.machine.parts.store.stepCompaction(1_000));
    return applied;
  }

  toggleWatch(): void {
    this.#stream?.close();
    this.#stream = this.#stream === undefined ? this.#watchable.openStream() : undefined;
    const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), startRevision: 0, watchId: 0 };
    this.#stream?.create({
      ...all,
      prevKv: true,
      noPut: false,
      noDelete: false,
      fragment: false,
      progressNotify: false,
    });
  }

  events(): proto.Event[] {
    this.#watchable.publish();
    const events: proto.Event[] = [];
    for (let reply = this.#stream?.take(); reply !== undefined; reply = this.#stream?.take())
      events.push(...proto.decodeWatchResponse(reply.batch?.encoded() ?? EMPTY_BYTES).events);
    return events;
  }

  state(): unknown {
    const { lessor } = this.machine.parts;
    const attached = LEASES.map((id) => (lessor.has(id) ? [...lessor.attachedTo(id)] : []));
    return { rows: rowsOf(this.#backend), attached, counts: this.#counts };
  }
}

/** "me" may write keys 1 to 3, and read keys 2 to 4. */
function enableAuth(backend: MemoryBackend): void {
  const auth = new AuthStore(backend);
  const keyPermission = [proto.PermissionType.WRITE, proto.PermissionType.READ].map((permType, i) =>
    proto.newPermission({ permType, key: Uint8Array.of(1 + i), rangeEnd: Uint8Array.of(4 + i) }),
  );
  auth.saveRole(proto.newRole({ name: proto.encodeUtf8("some"), keyPermission }));
  auth.saveUser(proto.newUser({ name: proto.encodeUtf8("me"), roles: ["some"] }));
  auth.saveUser(proto.newUser({ name: proto.encodeUtf8("root"), roles: ["root"] }));
  auth.enable();
}

function encode(body: Body, header: Partial<proto.RequestHeader> | undefined): Uint8Array {
  return proto.encodeInternalRaftRequest({ ID: 0n, header: header && proto.newRequestHeader(header), body });
}

/** Raises an alarm at a multiple of ten, and clears it five entries later. */
function alarmAt(i: number): Body {
  const action = i % 10 === 0 ? proto.AlarmAction.ACTIVATE : proto.AlarmAction.DEACTIVATE;
  const alarm = i % 400 < 200 ? proto.AlarmType.NOSPACE : proto.AlarmType.CORRUPT;
  return { kind: "alarm", value: { action, alarm, memberID: 1n } };
}

function drawHeader(prng: Prng): Partial<proto.RequestHeader> | undefined {
  if (prng.chance(0.02)) return undefined;
  const ID = prng.chance(0.1) ? (1n << 64n) - BigInt(1 + prng.below(9)) : BigInt(prng.below(1_000));
  const username = prng.pick(["root", "root", "me", "me", "me", "", "\u00e9"]);
  return { ID, username, authRevision: prng.below(prng.chance(0.2) ? 5 : 300) };
}

function drawUpkeep(prng: Prng, revision: number): Body {
  if (prng.chance(0.02)) return { kind: "compaction", value: { revision, physical: false } };
  const ID = prng.pick(LEASES);
  return prng.chance(0.8) ? { kind: "leaseGrant", value: { ID, TTL: 60 } } : { kind: "leaseRevoke", value: { ID } };
}

function drawWrite(prng: Prng, revision: number): Body {
  if (prng.chance(0.3)) return { kind: "put", value: drawPut(prng) };
  const some = <T>(draw: () => T): T[] => Array.from({ length: prng.below(prng.chance(0.1) ? 9 : 3) }, draw);
  const compare = some(() => drawCompare(prng, revision));
  return { kind: "txn", value: { compare, success: some(() => drawOp(prng)), failure: some(() => drawOp(prng)) } };
}

function drawKey(prng: Prng): Uint8Array {
  return new Uint8Array(prng.chance(0.9) ? 1 : prng.below(200)).fill(prng.below(5));
}

function drawRangeEnd(prng: Prng): Uint8Array | undefined {
  return prng.chance(0.05) ? prng.pick([EMPTY_BYTES, drawKey(prng)]) : undefined;
}

function drawPut(prng: Prng): proto.PutRequest {
  return proto.newPutRequest({
    key: drawKey(prng),
    value: new Uint8Array(prng.below(prng.chance(0.02) ? 20_000 : 20)).fill(prng.below(256)),
    lease: prng.chance(0.15) ? prng.pick(LEASES) : 0n,
    prevKv: prng.chance(0.3),
    ignoreValue: prng.chance(0.02),
    ignoreLease: prng.chance(0.02),
  });
}

function drawOp(prng: Prng): proto.RequestOp {
  if (prng.chance(0.5)) return putOp(drawPut(prng));
  const range = { key: drawKey(prng), rangeEnd: drawRangeEnd(prng) };
  if (prng.chance(0.5)) return deleteOp({ ...range, prevKv: prng.chance(0.5) });
  return getOp({ ...range, keysOnly: prng.chance(0.05), limit: prng.chance(0.05) ? 1 : 0 });
}

function drawCompare(prng: Prng, revision: number): proto.Compare {
  const kinds = ["version", "createRevision", "modRevision"] as const;
  const target = prng.below(prng.chance(0.9) ? 3 : 6);
  const kind = (prng.chance(0.95) ? kinds[target] : undefined) ?? prng.pick(kinds);
  const value = prng.chance(0.05)
    ? prng.pick([-1, 2 ** 40, 2 ** 52])
    : prng.pick([prng.below(3), revision - prng.below(4)]);
  return {
    key: drawKey(prng),
    rangeEnd: drawRangeEnd(prng),
    result: prng.below(prng.chance(0.9) ? 4 : 6) as proto.CompareResult,
    target: target as proto.CompareTarget,
    targetUnion: prng.chance(0.05) ? undefined : { kind, value },
  };
}

function damage(prng: Prng, entry: Uint8Array): Uint8Array {
  for (let n = 1 + prng.below(2); n > 0; n--)
    entry[prng.below(entry.length)] = prng.pick([0, 1, 0x80, 0x0a, 0x12, 0x18, 0x1a, 0x20, prng.below(256)]);
  return prng.chance(0.1) ? entry.subarray(prng.below(3), entry.length - prng.below(3)) : entry;
}
