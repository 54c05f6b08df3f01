import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EMPTY_BYTES, Prng } from "@quorate/base";
import { checkTxn } from "@quorate/machine";
import {
  CompareResult,
  CompareTarget,
  encodeUtf8,
  newKeyValue,
  newRangeRequest,
  newRangeResponse,
  newResponseHeader,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from "@quorate/proto";
import { Seen } from "../seen.ts";
import { valuesOf } from "../testing/history-form.ts";
import type { RequestInputs } from "./inputs.ts";
import { newKeySpace, prefixed } from "./keys.ts";
import { Leases } from "./leases.ts";
import { randomCall } from "./random-call.ts";
import { randomDelete, randomRange, randomRevision } from "./random-ops.ts";
import { MAX_DEPTH, randomTxn } from "./random-txn.ts";
import { payloadOf, Values, withFreshValues } from "./values.ts";

const ROUNDS = 3_000;

/** A client that has seen a store at revision 100, compacted at 60, with one lease. */
function setUp(hasOpenDeletes = true): { random: Prng; inputs: RequestInputs } {
  const seen = new Seen();
  const pair = newKeyValue({
    key: encodeUtf8("k/a/0"),
    value: encodeUtf8("c1.1|"),
    modRevision: 90,
    createRevision: 80,
    version: 2,
  });
  const response = newRangeResponse({ header: newResponseHeader({ revision: 100 }), kvs: [pair] });
  seen.learn({ kind: "range", request: newRangeRequest() }, { kind: "range", response });
  seen.compacted = 60;
  const leases = new Leases(1);
  leases.learn({ kind: "leaseGrant", response: { header: undefined, ID: 7n, TTL: 5, error: "" } });
  const inputs = { keys: newKeySpace("k/", 9), values: new Values(1), leases, seen, hasOpenDeletes };
  return { random: new Prng("requests"), inputs };
}

function transactions(): TxnRequest[] {
  const { random, inputs } = setUp();
  return Array.from({ length: ROUNDS }, () => randomTxn(random, inputs));
}

function opsOf({ success, failure }: TxnRequest): RequestOp[] {
  return [...success, ...failure].flatMap((op) =>
    op.request?.kind === "requestTxn" ? [op, ...opsOf(op.request.value)] : [op],
  );
}

function comparesOf(txn: TxnRequest): TxnRequest["compare"] {
  const nested = [...txn.success, ...txn.failure].flatMap(({ request }) =>
    request?.kind === "requestTxn" ? comparesOf(request.value) : [],
  );
  return [...txn.compare, ...nested];
}

function depthOf({ success, failure }: TxnRequest): number {
  const inner = [...success, ...failure].map(({ request }) =>
    request?.kind === "requestTxn" ? depthOf(request.value) : 0,
  );
  return 1 + Math.max(0, ...inner);
}

describe("sim/client/requests", () => {
  test("transactions have no duplicate keys", () => {
    for (const txn of transactions()) {
      // Puts never combine a value or a lease with the option that ignores it.
      checkTxn(txn, 128);
    }
  });

  test("transactions use every compare, every operation, and nest to their depth", () => {
    const all = transactions();
    const compares = all.flatMap(comparesOf);
    for (const target of Object.values(CompareTarget)) {
      for (const result of Object.values(CompareResult)) {
        assert.ok(
          compares.some((compare) => compare.target === target && compare.result === result),
          `${target} ${result}`,
        );
      }
    }
    assert.ok(compares.some(({ rangeEnd }) => rangeEnd !== undefined));
    const ops = all.flatMap(opsOf);
    for (const kind of ["requestRange", "requestPut", "requestDeleteRange", "requestTxn"]) {
      assert.ok(ops.filter(({ request }) => request?.kind === kind).length > 100, kind);
    }
    assert.ok(ops.some(({ request }) => request?.kind === "requestRange" && request.value.revision > 0));
    assert.equal(Math.max(...all.map(depthOf)), MAX_DEPTH);
  });

  test("ranges use every option", () => {
    const { random, inputs } = setUp();
    const all = Array.from({ length: ROUNDS }, () => randomRange(random, inputs));
    for (const order of Object.values(SortOrder)) {
      for (const target of Object.values(SortTarget)) {
        assert.ok(
          all.some((request) => request.sortOrder === order && request.sortTarget === target),
          `${order} ${target}`,
        );
      }
    }
    for (const option of ["serializable", "keysOnly", "countOnly"] as const)
      assert.ok(
        all.some((r) => r[option]),
        option,
      );
    const numbers = [
      "limit",
      "revision",
      "minModRevision",
      "maxModRevision",
      "minCreateRevision",
      "maxCreateRevision",
    ] as const;
    for (const option of numbers)
      assert.ok(
        all.some((r) => r[option] > 0),
        option,
      );
    assert.ok(all.some(({ rangeEnd }) => rangeEnd === undefined));
  });

  test("revisions are mostly readable, and sometimes compacted or in the future", () => {
    const { random, inputs } = setUp();
    const all = Array.from({ length: ROUNDS }, () => randomRevision(random, inputs));
    const readable = all.filter((revision) => revision >= 60 && revision <= 100).length;
    assert.ok(readable > 0.7 * ROUNDS && readable < 0.95 * ROUNDS, `${readable}`);
    assert.ok(all.some((revision) => revision < 60));
    assert.ok(all.some((revision) => revision > 100));
    assert.ok(all.every((revision) => revision >= 1 && revision <= 102));
  });

  test("deletes stay within the key space unless open deletes are allowed", () => {
    const closed = setUp(false);
    const { key: from, rangeEnd: to } = prefixed("k/");
    for (let i = 0; i < ROUNDS; i++) {
      const { key, rangeEnd } = randomDelete(closed.random, closed.inputs);
      assert.ok(Buffer.compare(key, from) >= 0 && Buffer.compare(rangeEnd ?? key, to) <= 0);
    }
    const open = setUp(true);
    const isOpen = (): boolean => randomDelete(open.random, open.inputs).rangeEnd?.[0] === 0;
    assert.ok(Array.from({ length: ROUNDS }, isOpen).some(Boolean));
  });

  test("no value is written twice, and some are long", () => {
    const { random, inputs } = setUp();
    const values = Array.from({ length: 2 * ROUNDS }, () => randomCall(random, inputs))
      .filter((call) => call.kind === "put")
      .flatMap(valuesOf)
      .filter(({ length }) => length > 1);
    assert.equal(new Set(values.map((value) => Buffer.from(value).toString())).size, values.length);
    assert.ok(values.some(({ length }) => length > 10_000));
    assert.ok(values.filter(({ length }) => length < 20).length > values.length / 2);
  });

  test("fresh values keep their payloads and get new tags", () => {
    const { random, inputs } = setUp();
    for (let i = 0; i < 300; i++) {
      const call = { kind: "txn", request: randomTxn(random, inputs) } as const;
      const again = withFreshValues(call, inputs.values);
      const [before, after] = [valuesOf(call), valuesOf(again)];
      assert.deepEqual(after.map(payloadOf), before.map(payloadOf));
      before.forEach((value, n) => {
        if (value.length > 0) assert.notDeepEqual(after[n], value);
      });
    }
  });

  test("a foreign value has no payload", () => {
    assert.equal(payloadOf(EMPTY_BYTES), undefined);
    assert.equal(payloadOf(encodeUtf8("c1.2|a|b")), "a|b");
    assert.equal(payloadOf(Uint8Array.of(0xff)), undefined);
  });

  test("keys are few, in groups", () => {
    const { keys, groups } = newKeySpace("k/", 5);
    assert.deepEqual(keys, ["k/a/0", "k/b/0", "k/c/0", "k/a/1", "k/b/1"]);
    assert.deepEqual(groups, ["k/a/", "k/b/", "k/c/"]);
    assert.deepEqual(newKeySpace("k/", 1).groups, ["k/a/"]);
  });
});
