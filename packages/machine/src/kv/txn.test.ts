import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, latin1FromBytes, MemoryBackend, type Prng } from "@quorate/base";
import { endless, openStore, type Store } from "@quorate/mvcc";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newResponseHeader,
  newTxnRequest,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { deleteOp, getOp, putOp, txnOp } from "../testing/requests.ts";
import { checkTxn } from "./check.ts";
import { applyingDeleteRange, applyPut } from "./kv.ts";
import { type TxnOutcome, toDeleteRangeResponse, toPutResponse, toRangeResponse, toTxnResponse } from "./outcome.ts";
import { readRange, readTxn } from "./reading.ts";
import { ResponseRoom } from "./response-room.ts";
import { applyTxn, isReadOnlyTxn, isSerializableTxn } from "./txn.ts";
import { finish } from "./work.ts";

const LEASE = 7n;
const leases = { has: (id: bigint): boolean => id === LEASE };

const del = (key: string, end?: string, prevKv = false): RequestOp =>
  deleteOp({ key: ascii(key), rangeEnd: end === undefined ? undefined : ascii(end), prevKv });

class Bench {
  readonly store: Store = openStore(new MemoryBackend());
  readonly context = { store: this.store, leases, wanted: true, room: new ResponseRoom(), budget: endless() };

  put(key: string, value = "", lease = 0n): number {
    return applyPut(this.context, newPutRequest({ key: ascii(key), value: ascii(value), lease })).revision;
  }

  txn(init: Partial<TxnRequest>): TxnOutcome {
    return applyTxn(this.context, newTxnRequest(init));
  }

  code(run: () => unknown): string {
    const before = this.store.currentRev;
    try {
      run();
    } catch (error) {
      assert.equal(this.store.currentRev, before, "a failure changes nothing");
      return (error as { code: string }).code;
    }
    return "ok";
  }

  txnCode(init: Partial<TxnRequest>): string {
    return this.code(() => this.txn(init));
  }

  value(key: string): string | undefined {
    const [kv] = toRangeResponse(readRange(this.store, newRangeRequest({ key: ascii(key) })), newResponseHeader()).kvs;
    return kv === undefined ? undefined : latin1FromBytes(kv.value);
  }
}

/** The keyspace as an array of revisions: index r holds all keys as they were at r. */
type ModelKv = { create: number; mod: number; version: number; value: string; lease: bigint };
type ModelState = ReadonlyMap<string, ModelKv>;

class Model {
  readonly revisions: ModelState[] = [new Map(), new Map()];

  apply(request: TxnRequest): unknown {
    const before = this.revisions.at(-1)!;
    const chosen = new Map<TxnRequest, boolean>();
    this.#choose(before, request, chosen);
    const failure =
      this.#preflight(before, request, chosen, "put") ?? this.#preflight(before, request, chosen, "range");
    if (failure !== undefined) return failure;
    const state = new Map(before);
    const run = { main: this.revisions.length, changes: 0 };
    const responses = this.#run(state, request, chosen, run);
    if (run.changes > 0) this.revisions.push(state);
    return { succeeded: chosen.get(request), responses, revision: this.revisions.length - 1 };
  }

  #branch(request: TxnRequest, chosen: Map<TxnRequest, boolean>): RequestOp[] {
    return chosen.get(request) ? request.success : request.failure;
  }

  #choose(state: ModelState, request: TxnRequest, chosen: Map<TxnRequest, boolean>): void {
    chosen.set(
      request,
      request.compare.every((compare) => modelHolds(state, compare)),
    );
    for (const { request: op } of this.#branch(request, chosen))
      if (op?.kind === "requestTxn") this.#choose(state, op.value, chosen);
  }

  #preflight(
    state: ModelState,
    request: TxnRequest,
    chosen: Map<TxnRequest, boolean>,
    what: "put" | "range",
  ): string | undefined {
    for (const { request: op } of this.#branch(request, chosen)) {
      let code: string | undefined;
      if (op?.kind === "requestTxn") code = this.#preflight(state, op.value, chosen, what);
      else if (op?.kind === "requestPut" && what === "put") {
        const { key, lease, ignoreLease, ignoreValue } = op.value;
        if ((ignoreLease || ignoreValue) && !state.has(latin1FromBytes(key))) code = "KeyNotFound";
        else if (lease !== 0n && lease !== LEASE) code = "LeaseNotFound";
      } else if (op?.kind === "requestRange" && what === "range") {
        if (op.value.revision > this.revisions.length - 1) code = "FutureRev";
      }
      if (code !== undefined) return code;
    }
    return undefined;
  }

  #run(
    state: Map<string, ModelKv>,
    request: TxnRequest,
    chosen: Map<TxnRequest, boolean>,
    run: { main: number; changes: number },
  ): unknown[] {
    const rev = (): number => (run.changes > 0 ? run.main : run.main - 1);
    return this.#branch(request, chosen).map(({ request: op }) => {
      if (op?.kind === "requestTxn")
        return { succeeded: chosen.get(op.value), responses: this.#run(state, op.value, chosen, run) };
      if (op?.kind === "requestRange") {
        const { key, rangeEnd, revision } = op.value;
        const at = revision > 0 ? (this.revisions[revision] ?? state) : state;
        return { revision: rev(), kvs: select(at, key, rangeEnd).map((name) => ({ key: name, ...at.get(name)! })) };
      }
      if (op?.kind === "requestPut") {
        const name = latin1FromBytes(op.value.key);
        const old = state.get(name);
        run.changes++;
        state.set(name, {
          create: old?.create ?? run.main,
          mod: run.main,
          version: (old?.version ?? 0) + 1,
          value: op.value.ignoreValue ? old!.value : latin1FromBytes(op.value.value),
          lease: op.value.ignoreLease ? old!.lease : op.value.lease,
        });
        return { revision: rev(), prev: op.value.prevKv && old !== undefined ? { key: name, ...old } : undefined };
      }
      assert(op?.kind === "requestDeleteRange");
      const names = select(state, op.value.key, op.value.rangeEnd);
      const prevs = names.map((name) => ({ key: name, ...state.get(name)! }));
      for (const name of names) state.delete(name);
      run.changes += names.length;
      return { revision: rev(), deleted: names.length, prevs: op.value.prevKv ? prevs : [] };
    });
  }
}

function select(state: ModelState, key: Uint8Array, rangeEnd: Uint8Array | undefined): string[] {
  const from = latin1FromBytes(key);
  const end = rangeEnd === undefined ? undefined : latin1FromBytes(rangeEnd);
  return [...state.keys()]
    .filter((name) => (end === undefined ? name === from : name >= from && (end === "\0" || name < end)))
    .sort((x, y) => (x < y ? -1 : 1));
}

function modelHolds(state: ModelState, { key, rangeEnd, target, targetUnion, result }: Compare): boolean {
  const found = select(state, key, rangeEnd).map((name) => state.get(name)!);
  const zero = { create: 0, mod: 0, version: 0, value: undefined, lease: 0n };
  return (found.length > 0 ? found : [zero]).every((kv) => {
    const named = targetUnion?.value;
    const pairs: [unknown, unknown][] = [
      [kv.version, targetUnion?.kind === "version" ? named : 0],
      [kv.create, targetUnion?.kind === "createRevision" ? named : 0],
      [kv.mod, targetUnion?.kind === "modRevision" ? named : 0],
      [kv.value, targetUnion?.kind === "value" ? latin1FromBytes(named as Uint8Array) : ""],
      [kv.lease, targetUnion?.kind === "lease" ? named : 0n],
    ];
    const [x, y] = (pairs[target] ?? [0, 0]) as [number, number];
    if (x === undefined) return false;
    return [x === y, x > y, x < y, x !== y][result] ?? true;
  });
}

/** The real outcome in the model's terms. */
function simplify(outcome: TxnOutcome): unknown {
  const kv = ({ key, createRevision, modRevision, version, value, lease }: KeyValue): unknown => ({
    key: latin1FromBytes(key),
    create: createRevision,
    mod: modRevision,
    version,
    value: latin1FromBytes(value),
    lease,
  });
  const walk = ({ succeeded, responses }: TxnResponse): { succeeded: boolean; responses: unknown[] } => ({
    succeeded,
    responses: responses.map(({ response }) => {
      assert(response !== undefined);
      const revision = response.value.header!.revision;
      if (response.kind === "responseTxn") {
        assert.equal(revision, 0, "the header of a nested transaction is empty");
        return walk(response.value);
      }
      if (response.kind === "responseRange") return { revision, kvs: response.value.kvs.map(kv) };
      if (response.kind === "responsePut")
        return { revision, prev: response.value.prevKv === undefined ? undefined : kv(response.value.prevKv) };
      return { revision, deleted: response.value.deleted, prevs: response.value.prevKvs.map(kv) };
    }),
  });
  return { ...walk(toTxnResponse(outcome, newResponseHeader())), revision: outcome.revision };
}

const KEYS = ["a", "b", "c", "d", "\xff"];
const ENDS = [undefined, undefined, "b", "d", "\0"];

function drawInterval(prng: Prng): { key: Uint8Array; rangeEnd: Uint8Array | undefined } {
  const end = prng.pick(ENDS);
  return { key: ascii(prng.pick(KEYS)), rangeEnd: end === undefined ? undefined : ascii(end) };
}

function drawCompare(prng: Prng): Compare {
  const number = prng.below(4);
  const targetUnion = prng.pick([
    undefined,
    { kind: "version", value: number },
    { kind: "createRevision", value: number * 5 },
    { kind: "modRevision", value: number * 7 },
    { kind: "value", value: ascii(String(number)) },
    { kind: "lease", value: prng.pick([0n, LEASE]) },
  ] as const);
  const kinds = ["version", "createRevision", "modRevision", "value", "lease"];
  const target = targetUnion === undefined || prng.chance(0.1) ? prng.below(6) : kinds.indexOf(targetUnion.kind);
  const interval = drawInterval(prng);
  return newCompare({
    ...interval,
    target: target as CompareTarget,
    result: prng.below(5) as CompareResult,
    targetUnion,
  });
}

function drawTxn(prng: Prng, rev: number, depth: number): TxnRequest {
  const ops = (): RequestOp[] =>
    Array.from({ length: prng.below(4) }, () => {
      const draw = prng.below(depth > 0 ? 8 : 6);
      const { key, rangeEnd } = drawInterval(prng);
      if (draw >= 6) return txnOp(drawTxn(prng, rev, depth - 1));
      if (draw < 2) return getOp({ key, rangeEnd, revision: prng.chance(0.3) ? prng.below(rev + 2) : 0 });
      if (draw === 2) return deleteOp({ key, rangeEnd, prevKv: prng.chance(0.5) });
      const ignoreValue = prng.chance(0.2);
      const ignoreLease = prng.chance(0.2);
      const lease = ignoreLease ? 0n : prng.pick([0n, 0n, 0n, LEASE, LEASE, 8n]);
      const value = ignoreValue ? new Uint8Array(0) : ascii(String(prng.below(4)));
      return putOp({ key, value, lease, ignoreValue, ignoreLease, prevKv: prng.chance(0.5) });
    });
  const compare = Array.from({ length: prng.below(3) }, () => drawCompare(prng));
  return newTxnRequest({ compare, success: ops(), failure: ops() });
}

describe("machine/kv/txn", () => {
  it("agrees with an array of revisions under random nested transactions", () => {
    withSeed("machine/src/kv/txn", ({ prng }) => {
      const bench = new Bench();
      const model = new Model();
      let applied = 0;
      for (let i = 0; i < 4_000; i++) {
        const request = drawTxn(prng, bench.store.currentRev, 2);
        const code = bench.code(() => checkTxn(request, 128));
        assert.ok(code === "ok" || code === "DuplicateKey");
        // Through the hole for "everything from here" a key to keep may be gone: another test has that.
        const text = JSON.stringify(request, (_, v) => (typeof v === "bigint" ? String(v) : v));
        if (code !== "ok" || (text.includes('"rangeEnd":{"0":0}') && /"ignore\w+":true/.test(text))) continue;
        applied++;
        let outcome: unknown;
        const failure = bench.code(() => {
          outcome = simplify(applyTxn({ ...bench.context }, request));
        });
        assert.deepEqual(failure === "ok" ? outcome : failure, model.apply(request));
        assert.equal(bench.store.currentRev, model.revisions.length - 1);
      }
      assert.ok(applied > 1_000);
    });
  });

  it("has the same effect where nobody waits for the result", () => {
    withSeed("machine/src/kv/txn", ({ prng }) => {
      const [one, other] = [new Bench(), new Bench()];
      for (let i = 0; i < 1_000; i++) {
        const request = drawTxn(prng, one.store.currentRev, 1);
        if (one.code(() => checkTxn(request, 128)) !== "ok") continue;
        const codes = [one, other].map((bench) =>
          bench.code(() => applyTxn({ ...bench.context, wanted: bench === one }, request)),
        );
        assert.equal(codes[0], codes[1]);
        assert.equal(one.store.currentRev, other.store.currentRev);
      }
      const hash = ({ store }: Bench): number => store.hashKv(0).finish().hash;
      assert.equal(hash(one), hash(other));
    });
  });

  it("succeeds without compares and writes nothing for an empty transaction", () => {
    const bench = new Bench();
    assert.deepEqual(bench.txn({}), { kind: "txn", revision: 1, succeeded: true, outcomes: [] });
    assert.equal(
      bench.txn({
        compare: [
          newCompare({
            key: ascii("x"),
            target: CompareTarget.VALUE,
            result: CompareResult.NOT_EQUAL,
            targetUnion: { kind: "value", value: ascii("v") },
          }),
        ],
      }).succeeded,
      false,
    );
  });

  it("evaluates nested compares against the state before the transaction", () => {
    const bench = new Bench();
    const compare = [
      newCompare({ key: ascii("a"), target: CompareTarget.VERSION, targetUnion: { kind: "version", value: 1 } }),
    ];
    bench.txn({
      success: [
        putOp({ key: ascii("a") }),
        txnOp({ compare, success: [putOp({ key: ascii("then") })], failure: [putOp({ key: ascii("else") })] }),
      ],
    });
    assert.equal(bench.value("then"), undefined);
    assert.equal(bench.value("else"), "");
  });

  it("writes nothing where any operation of the chosen path fails, puts told before ranges", () => {
    const bench = new Bench();
    bench.put("a", "1");
    const a = ascii("a");
    const failing: [string, RequestOp][] = [
      ["FutureRev", getOp({ key: a, revision: 99 })],
      ["LeaseNotFound", putOp({ key: ascii("l"), lease: 99n })],
      ["KeyNotFound", putOp({ key: ascii("missing"), ignoreValue: true })],
      ["KeyNotFound", putOp({ key: ascii("missing"), ignoreLease: true, lease: 0n })],
      ["KeyNotFound", { request: undefined }],
    ];
    for (const [code, op] of failing) {
      assert.equal(bench.txnCode({ success: [putOp({ key: ascii("z") }), op] }), code);
      assert.equal(bench.txnCode({ success: [putOp({ key: ascii("z") }), txnOp({ success: [op] })] }), code);
      assert.equal(bench.txnCode({ failure: [op] }), "ok", "the other branch does not matter");
    }
    assert.equal(
      bench.txnCode({ success: [getOp({ key: a, revision: 99 }), putOp({ key: ascii("l"), lease: 99n })] }),
      "LeaseNotFound",
    );
    assert.equal(bench.value("z"), undefined);
    bench.store.compact(2);
    bench.put("b");
    assert.equal(bench.txnCode({ success: [putOp({ key: ascii("z") }), getOp({ key: a, revision: 1 })] }), "Compacted");
  });

  it("takes a negative revision literally against a fresh store's -1", () => {
    const bench = new Bench();
    assert.equal(bench.txnCode({ success: [getOp({ key: ascii("a"), revision: -1 })] }), "ok");
    assert.equal(bench.txnCode({ success: [getOp({ key: ascii("a"), revision: -2 })] }), "Compacted");
    assert.equal(
      bench.code(() => readRange(bench.store, newRangeRequest({ key: ascii("a"), revision: -2 }))),
      "ok",
    );
  });

  it("runs a delete of everything from a key on and a put inside it in order, and finds no key to keep there", () => {
    const bench = new Bench();
    bench.put("k", "old");
    bench.txn({ success: [del("a", "\0"), putOp({ key: ascii("k"), value: ascii("new") })] });
    assert.equal(bench.value("k"), "new");
    const before = bench.store.currentRev;
    assert.equal(
      bench.txnCode({ success: [del("a", "\0"), putOp({ key: ascii("k"), ignoreValue: true })] }),
      "KeyNotFound",
    );
    assert.equal(bench.store.currentRev, before);
    assert.equal(bench.value("k"), "new");
    assert.equal(bench.put("after"), before + 1, "no transaction was begun");
  });

  it("shows the revision before it in the header of a delete that found nothing", () => {
    const bench = new Bench();
    const { outcomes, revision } = bench.txn({ success: [del("x"), putOp({ key: ascii("a") }), del("x")] });
    assert.deepEqual(
      outcomes.map((outcome) => outcome.revision),
      [1, 2, 2],
    );
    assert.equal(revision, 2);
  });

  it("tells read-only and serializable transactions from others, and reads without writing", () => {
    const bench = new Bench();
    bench.put("a", "1");
    const stale = newTxnRequest({ success: [getOp({ key: ascii("a"), serializable: true })] });
    const fresh = newTxnRequest({ success: [getOp({ key: ascii("a") })] });
    const none = newTxnRequest();
    assert.deepEqual([stale, fresh, none].map(isReadOnlyTxn), [true, true, true]);
    assert.deepEqual([stale, fresh, none].map(isSerializableTxn), [true, false, true]);
    assert.equal(isReadOnlyTxn(newTxnRequest({ success: [txnOp({})] })), false);
    assert.equal(isReadOnlyTxn(newTxnRequest({ failure: [del("a")] })), false);
    const outcome = readTxn(bench.store, fresh);
    assert.equal(outcome.revision, 2);
    assert.equal(outcome.outcomes[0]?.kind === "range" && outcome.outcomes[0].count, 1);
  });
});

describe("machine/kv/kv", () => {
  it("puts with the value or the lease that is there", () => {
    const bench = new Bench();
    const a = ascii("a");
    bench.put("a", "1", LEASE);
    const kept = applyPut(bench.context, newPutRequest({ key: a, ignoreValue: true, prevKv: true }));
    assert.equal(toPutResponse(kept, newResponseHeader()).prevKv?.lease, LEASE);
    assert.equal(bench.value("a"), "1");
    for (const init of [{ ignoreValue: true }, { ignoreLease: true }])
      assert.equal(
        bench.code(() => applyPut(bench.context, newPutRequest({ key: ascii("b"), ...init }))),
        "KeyNotFound",
      );
    assert.equal(
      bench.code(() => bench.put("b", "", 99n)),
      "LeaseNotFound",
    );
    assert.equal(
      bench.code(() => applyPut(bench.context, newPutRequest({ key: ascii("b"), lease: 99n, ignoreValue: true }))),
      "LeaseNotFound",
    );
  });

  it("deletes an interval in one revision, and takes none for nothing", () => {
    const bench = new Bench();
    for (const key of ["a", "b", "c"]) bench.put(key, key);
    const request = newDeleteRangeRequest({ key: ascii("a"), rangeEnd: ascii("c"), prevKv: true });
    const response = toDeleteRangeResponse(finish(applyingDeleteRange(bench.context, request)), newResponseHeader());
    assert.equal(response.deleted, 2);
    assert.deepEqual(
      response.prevKvs.map(({ key }) => latin1FromBytes(key)),
      ["a", "b"],
    );
    assert.equal(bench.store.currentRev, 5);
    assert.deepEqual(finish(applyingDeleteRange(bench.context, request)), {
      kind: "deleteRange",
      revision: 5,
      deleted: 0,
      prevRows: [],
    });
  });
});
