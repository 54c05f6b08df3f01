import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newLeaseGrantRequest, newLeaseRevokeRequest } from "@quorate/proto";
import type { LockHold, LogEntry, Moment } from "../history/history.ts";
import { checkLocks } from "./lock-check.ts";
import { replayLog } from "./replay.ts";

const at = (order: number): Moment => ({ ms: order, order });

function entry(order: number, body: LogEntry["body"]): LogEntry {
  return { index: order, term: 1, requestId: 0n, body, proposed: at(order - 1), committed: at(order) };
}

const grant = (order: number, ID: bigint): LogEntry =>
  entry(order, { kind: "leaseGrant", value: newLeaseGrantRequest({ ID, TTL: 2 }) });
const revoke = (order: number, ID: bigint): LogEntry =>
  entry(order, { kind: "leaseRevoke", value: newLeaseRevokeRequest({ ID }) });

/** Client and lease have the same number. */
function hold(client: number, token: number, from: number, to?: number): LockHold {
  const released = to === undefined ? undefined : at(to);
  return { client, lock: "l", lease: BigInt(client), token, acquired: at(from), released };
}

const LIVING: readonly LogEntry[] = [grant(1, 1n), grant(2, 2n), grant(3, 3n)];

function check(holds: readonly LockHold[], log: readonly LogEntry[] = LIVING): string[] {
  return checkLocks({ operations: [], watches: [], holds }, replayLog(log)).map(({ rule }) => rule);
}

describe("sim/check/lock-check", () => {
  it("accepts holders one after the other, recorded in any order", () => {
    assert.deepEqual(check([hold(2, 12, 30, 40), hold(1, 11, 10, 20), hold(3, 13, 50)]), []);
  });

  it("accepts a holder that does not know yet that its lease has ended", () => {
    assert.deepEqual(check([hold(1, 11, 10), hold(2, 12, 30, 40)], [...LIVING, revoke(25, 1n)]), []);
    assert.deepEqual(
      check([hold(1, 11, 10, 100), hold(2, 12, 30, 90), hold(3, 13, 60)], [...LIVING, revoke(25, 1n), revoke(55, 2n)]),
      [],
    );
  });

  it("accepts a late response after the lease has ended and another client holds the lock", () => {
    assert.deepEqual(check([hold(2, 12, 30, 90), hold(1, 11, 40, 50)], [...LIVING, revoke(25, 1n)]), []);
  });

  it("keeps locks apart", () => {
    assert.deepEqual(check([hold(1, 11, 10), { ...hold(2, 5, 20), lock: "other" }]), []);
  });

  const bad: readonly (readonly [
    what: string,
    rules: readonly string[],
    holds: readonly LockHold[],
    log?: readonly LogEntry[],
  ])[] = [
    ["tokens that go back", ["C8 token order"], [hold(1, 11, 10, 20), hold(2, 10, 30, 40)]],
    ["the same token twice", ["C8 token order"], [hold(1, 11, 10, 20), hold(2, 11, 30, 40)]],
    [
      "the same token twice, though the lease has ended",
      ["C8 token order"],
      [hold(1, 11, 10, 20), hold(2, 11, 30, 40)],
      [...LIVING, revoke(25, 2n)],
    ],
    ["two holders", ["C8 two holders"], [hold(1, 11, 10, 50), hold(2, 12, 30, 40)]],
    ["two holders, one of which never releases", ["C8 two holders"], [hold(1, 11, 10), hold(2, 12, 30)]],
    [
      "two holders while the lease of the first ends only later",
      ["C8 two holders"],
      [hold(1, 11, 10), hold(2, 12, 30)],
      [...LIVING, revoke(35, 1n)],
    ],
    [
      "two holders with one between whose lease had ended",
      ["C8 two holders"],
      [hold(1, 11, 10), hold(2, 12, 20), hold(3, 13, 30)],
      [...LIVING, revoke(15, 2n)],
    ],
    [
      "two holders without leases",
      ["C8 two holders"],
      [
        { ...hold(1, 11, 10), lease: 0n },
        { ...hold(2, 12, 30), lease: 0n },
      ],
    ],
  ];
  for (const [what, rules, holds, log] of bad) {
    it(`rejects ${what}`, () => {
      assert.deepEqual(check(holds, log), rules);
    });
  }
});
