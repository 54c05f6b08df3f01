import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  encodeUtf8,
  type KeyValue,
  newKeyValue,
  newRangeRequest,
  newRangeResponse,
  newResponseHeader,
  newTxnRequest,
  newTxnResponse,
  type RangeRequest,
} from "@quorate/proto";
import type { Operation } from "../history/history.ts";
import { checkBank } from "./bank-check.ts";
import { rangeOp } from "./requests/build.ts";
import { prefixed } from "./requests/keys.ts";

const BANK = { prefix: "bank/", accounts: 3, total: 300 };
const ALL = prefixed(BANK.prefix);

function accounts(...balances: readonly number[]): KeyValue[] {
  return balances.map((balance, i) =>
    newKeyValue({ key: encodeUtf8(`bank/${i}`), value: encodeUtf8(`c1.${i}|${balance}`) }),
  );
}

function read(revision: number, kvs: KeyValue[], rest: Partial<RangeRequest> = {}): Operation {
  const header = newResponseHeader({ revision });
  return {
    client: 1,
    member: 1n,
    call: { kind: "range", request: newRangeRequest({ ...ALL, ...rest }) },
    called: { ms: 0, order: 0 },
    returned: { ms: 1, order: 1 },
    answer: { kind: "range", response: newRangeResponse({ header, kvs }) },
    proposals: [],
  };
}

/** Returns a transaction that has read `kvs` at `revision`. */
function readInTxn(revision: number, kvs: KeyValue[]): Operation {
  const header = newResponseHeader({ revision });
  const value = newRangeResponse({ header, kvs });
  const response = newTxnResponse({
    header,
    succeeded: true,
    responses: [{ response: { kind: "responseRange", value } }],
  });
  const request = newTxnRequest({ success: [rangeOp(ALL)] });
  return { ...read(revision, kvs), call: { kind: "txn", request }, answer: { kind: "txn", response } };
}

function faults(...operations: readonly Operation[]): number[] {
  return checkBank({ operations }, BANK).flatMap(({ operations: at }) => at);
}

describe("sim/client/bank-check", () => {
  test("accepts correct totals, and reads before the accounts exist", () => {
    assert.deepEqual(faults(read(1, []), read(5, accounts(100, 100, 100)), read(7, accounts(0, 250, 50))), []);
  });

  test("finds a sum that is wrong, in a read and inside a transaction", () => {
    assert.deepEqual(faults(read(5, accounts(100, 100, 100)), read(7, accounts(90, 100, 100))), [1]);
    assert.deepEqual(faults(readInTxn(5, accounts(100, 100, 100)), readInTxn(7, accounts(110, 100, 100))), [1]);
  });

  test("finds missing accounts and invalid balances", () => {
    assert.deepEqual(faults(read(5, accounts(200, 100))), [0]);
    assert.deepEqual(faults(read(5, accounts(100, 100, 100)), read(9, [])), [1]);
    assert.deepEqual(faults(read(5, accounts(100, 100, 100)), read(9, [], { revision: 6 })), [1]);
    assert.deepEqual(faults(read(5, accounts(100, 100, 100)), read(9, [], { revision: 3 })), []);
    assert.deepEqual(faults(read(5, [...accounts(100, 200), newKeyValue({ value: encodeUtf8("?") })])), [0]);
  });

  test("ignores partial reads", () => {
    assert.deepEqual(faults(read(5, accounts(1), { limit: 1 }), read(5, accounts(0, 0, 0), { keysOnly: true })), []);
    assert.deepEqual(faults(read(5, accounts(1), { minModRevision: 4 }), read(5, [], { countOnly: true })), []);
    assert.deepEqual(faults(read(5, accounts(1), { rangeEnd: undefined })), []);
  });

  test("reports the total and the revision", () => {
    const [violation] = checkBank({ operations: [read(7, accounts(90, 100, 100))] }, BANK);
    assert.equal(violation?.rule, "C1 bank sum");
    assert.deepEqual(violation?.at, { ms: 1, order: 1 });
    assert.match(violation?.sentence ?? "", /at revision 7 found 3 accounts with 290/);
  });
});
