import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  AlarmAction,
  AlarmType,
  type InternalRaftRequestBody,
  newAlarmRequest,
  newLeaseGrantRequest,
  newLeaseKeepAliveRequest,
  newLeaseKeepAliveResponse,
  newLeaseRevokeRequest,
  newLeaseRevokeResponse,
  newLeaseTimeToLiveRequest,
  newLeaseTimeToLiveResponse,
} from "@quorate/proto";
import type { Answer, Call, LogEntry, Moment, Operation } from "../history/history.ts";
import { checkLeases, type LeaseCheckOptions } from "./lease-check.ts";
import { replayLog } from "./replay.ts";

const ID = 5n;
const TTL = 2;
const OPTIONS: LeaseCheckOptions = { maxClockRate: 1, toleranceMs: 0, minTtlSeconds: 1, extendMs: 1_000 };
const LIVENESS = { healedAtMs: 0, endMs: 60_000, boundMs: 1_000, minClockRate: 1 };

/** In these tests the order of moments is that of their time. */
const at = (ms: number): Moment => ({ ms, order: ms });

type Proposed = { readonly body: InternalRaftRequestBody; readonly requestId?: bigint };

/** An entry that was proposed at this moment, and committed 10 ms later. */
function entry(ms: number, { body, requestId = 0n }: Proposed): LogEntry {
  return { index: ms, term: 1, requestId, body, proposed: at(ms), committed: at(ms + 10) };
}

const grant = (ms: number, ttl = TTL): LogEntry =>
  entry(ms, { body: { kind: "leaseGrant", value: newLeaseGrantRequest({ ID, TTL: ttl }) } });
const revoke = (ms: number, requestId = 0n): LogEntry =>
  entry(ms, { body: { kind: "leaseRevoke", value: newLeaseRevokeRequest({ ID }) }, requestId });
const noSpace = (ms: number, action: AlarmAction): LogEntry =>
  entry(ms, { body: { kind: "alarm", value: newAlarmRequest({ action, alarm: AlarmType.NOSPACE, memberID: 1n }) } });

type Ended = { readonly called: number; readonly returned?: number; readonly proposals?: readonly bigint[] };

function operation(call: Call, answer: Answer | undefined, { called, returned, proposals = [] }: Ended): Operation {
  const end = returned === undefined ? undefined : at(returned);
  return { client: 1, member: 7n, call, called: at(called), returned: end, answer, proposals };
}

/** @param ttl what it answers; undefined: it is pending. */
function keepAlive(called: number, returned?: number, ttl = TTL): Operation {
  const call: Call = { kind: "leaseKeepAlive", request: newLeaseKeepAliveRequest({ ID }) };
  if (returned === undefined) return operation(call, undefined, { called });
  const response = newLeaseKeepAliveResponse({ ID, TTL: ttl });
  return operation(call, { kind: "leaseKeepAlive", response }, { called, returned });
}

function timeToLive(called: number, returned: number, left: number, grantedTTL = TTL): Operation {
  const call: Call = { kind: "leaseTimeToLive", request: newLeaseTimeToLiveRequest({ ID }) };
  const response = newLeaseTimeToLiveResponse({ ID, TTL: left, grantedTTL });
  return operation(call, { kind: "leaseTimeToLive", response }, { called, returned });
}

function askedRevoke(called: number, returned: number, requestId: bigint): Operation {
  const call: Call = { kind: "leaseRevoke", request: newLeaseRevokeRequest({ ID }) };
  const answer: Answer = { kind: "leaseRevoke", response: newLeaseRevokeResponse() };
  return operation(call, answer, { called, returned, proposals: [requestId] });
}

function check(
  operations: readonly Operation[],
  log: readonly LogEntry[],
  options: Partial<LeaseCheckOptions> = {},
): string[] {
  const history = { operations, watches: [], holds: [] };
  return checkLeases(history, replayLog(log), { ...OPTIONS, ...options }).map(({ rule }) => rule);
}

describe("sim/check/lease-check", () => {
  it("accepts an expiry one TTL after the grant or the last acknowledged keep-alive", () => {
    assert.deepEqual(check([], [grant(100), revoke(2_110)]), []);
    assert.deepEqual(check([keepAlive(1_000, 1_050)], [grant(100), revoke(3_000)]), []);
    assert.deepEqual(check([], [grant(100), revoke(2_110)], { liveness: LIVENESS }), []);
  });

  it("accepts a revocation by a client at any time", () => {
    assert.deepEqual(check([askedRevoke(150, 300, 9n), keepAlive(140, 160)], [grant(100), revoke(200, 9n)]), []);
  });

  it("ignores entries that the state machine rejects", () => {
    assert.deepEqual(check([], [grant(100), grant(1_500), revoke(2_110), revoke(2_200)]), []);
    const { ACTIVATE, DEACTIVATE } = AlarmAction;
    const log = [
      grant(100),
      revoke(2_110),
      noSpace(3_000, ACTIVATE),
      grant(3_100),
      revoke(3_200),
      noSpace(3_300, DEACTIVATE),
    ];
    assert.deepEqual(check([], log), []);
    assert.deepEqual(check([], [...log, grant(3_400), revoke(3_500)]), ["C7 early expiry"]);
  });

  it("accepts a fast clock and a jump if the options allow them", () => {
    const log = [grant(100), revoke(1_900)];
    assert.deepEqual(check([], log), ["C7 early expiry"]);
    assert.deepEqual(check([], log, { maxClockRate: 1.2 }), []);
    assert.deepEqual(check([], log, { toleranceMs: 300 }), []);
  });

  it("attributes a revocation to the old lease if its id was granted again while the entry was in flight", () => {
    const stalled = (granted: number): LogEntry[] => [
      grant(granted),
      { ...revoke(2_300, 9n), committed: at(6_001) },
      { ...grant(2_400), committed: at(6_002) },
      { ...revoke(3_000), committed: at(6_003) },
    ];
    const asked = [askedRevoke(2_290, 2_490, 9n)];
    assert.deepEqual(check(asked, stalled(100)), []);
    assert.deepEqual(check(asked, stalled(1_500)), ["C7 early expiry"]);
  });

  it("accepts keep-alive responses around the grant and the revocation", () => {
    const log = [grant(100), revoke(3_000)];
    const good = [keepAlive(50, 120), keepAlive(3_005, 3_100, 0), keepAlive(4_000, 4_100, 0), keepAlive(10, 90, 0)];
    assert.deepEqual(check(good, log), []);
    // It has expired, and the revocation is in flight.
    assert.deepEqual(check([keepAlive(2_500, 2_600, 0)], log), []);
    assert.deepEqual(
      check([timeToLive(1_000, 1_100, 1), timeToLive(2_000, 2_100, 0), timeToLive(4_000, 4_100, -1)], log),
      [],
    );
    // A new leader has extended it.
    assert.deepEqual(check([timeToLive(1_000, 1_100, 3)], log), []);
  });

  it("accepts a lease that stays alive while it is, or may have been, renewed", () => {
    const renewed = [10_000, 20_000, 58_000].map((ms) => keepAlive(ms, ms + 100));
    assert.deepEqual(check(renewed, [grant(100)], { liveness: LIVENESS }), []);
    assert.deepEqual(check([keepAlive(5_000)], [grant(100)], { liveness: LIVENESS }), []);
  });

  const bad: readonly (readonly [
    what: string,
    rule: string,
    operations: readonly Operation[],
    log: readonly LogEntry[],
    options?: Partial<LeaseCheckOptions>,
  ])[] = [
    ["an expiry before the TTL", "C7 early expiry", [], [grant(100), revoke(2_000)]],
    [
      "an old leader that was paused and missed a keep-alive",
      "C7 early expiry",
      [keepAlive(1_900, 1_950)],
      [grant(100), revoke(2_200)],
    ],
    [
      "an expiry too early after the lease was granted again",
      "C7 early expiry",
      [],
      [grant(100), revoke(2_200), grant(3_000), revoke(3_100)],
    ],
    ["a lease that never expires", "C7 late expiry", [], [grant(100)], { liveness: LIVENESS }],
    ["a lease that expires far too late", "C7 late expiry", [], [grant(100), revoke(50_000)], { liveness: LIVENESS }],
    [
      "a lease that outlives the heal",
      "C7 late expiry",
      [keepAlive(200, 300)],
      [grant(100)],
      { liveness: { ...LIVENESS, healedAtMs: 30_000 } },
    ],
    [
      "a keep-alive of a lease that was revoked",
      "C7 dead lease",
      [keepAlive(3_000, 3_100)],
      [grant(100), revoke(2_200)],
    ],
    [
      "a keep-alive of a lease that a client has revoked",
      "C7 dead lease",
      [askedRevoke(190, 300, 9n), keepAlive(400, 500)],
      [grant(100), revoke(200, 9n)],
    ],
    ["a keep-alive of a lease that never existed", "C7 dead lease", [keepAlive(300, 400)], []],
    ["a keep-alive before the grant", "C7 dead lease", [keepAlive(50, 90)], [grant(100)]],
    [
      "a keep-alive that does not find a living lease",
      "C7 lease not found",
      [keepAlive(500, 600, 0)],
      [grant(100), revoke(3_000)],
    ],
    [
      "a keep-alive that does not find a lease that was just renewed",
      "C7 lease not found",
      [keepAlive(1_500, 1_600), keepAlive(2_500, 2_600, 0)],
      [grant(100), revoke(4_000)],
    ],
    ["a keep-alive with another TTL", "C7 other ttl", [keepAlive(500, 600, 1)], [grant(100)]],
    ["a time to live of a dead lease", "C7 dead lease", [timeToLive(3_000, 3_100, 1)], [grant(100), revoke(2_200)]],
    [
      "a time to live that does not find a living lease",
      "C7 lease not found",
      [timeToLive(500, 600, -1)],
      [grant(100)],
    ],
    [
      "less left than there must be",
      "C7 time to live",
      [keepAlive(1_000, 1_050), timeToLive(1_100, 1_200, 0)],
      [grant(100)],
    ],
    ["more left than there can be", "C7 time to live", [timeToLive(500, 600, 4)], [grant(100)]],
    ["another granted TTL", "C7 other ttl", [timeToLive(500, 600, 1, 9)], [grant(100)]],
  ];
  for (const [what, rule, operations, log, options] of bad) {
    it(`rejects ${what}`, () => {
      assert.deepEqual(check(operations, log, options), [rule]);
    });
  }

  it("accepts the time to live of a lease whose id is granted again during the call", () => {
    assert.deepEqual(check([timeToLive(3_000, 3_500, 8, 9)], [grant(100), revoke(2_200), grant(3_100, 9)]), []);
  });

  it("rejects a NotFound status for a live lease", () => {
    const { call } = keepAlive(500);
    const answer: Answer = { kind: "refused", code: 5, message: "etcdserver: requested lease not found" };
    assert.deepEqual(check([operation(call, answer, { called: 500, returned: 600 })], [grant(100)]), [
      "C7 lease not found",
    ]);
  });

  it("names the keep-alive and the time that was missing", () => {
    const history = { operations: [keepAlive(1_900, 1_950)], watches: [], holds: [] };
    const [violation] = checkLeases(history, replayLog([grant(100), revoke(2_200)]), OPTIONS);
    assert.deepEqual(violation?.operations, [0]);
    assert.match(violation.sentence, /lease 5 .* 1700 ms before its TTL of 2 s was over/);
  });
});
