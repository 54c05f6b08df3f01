import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newWatchCreateRequest } from "@quorate/proto";
import { ANY_MEMBER, type History, type Listing, type LockHold, type UserCall } from "../history/history.ts";
import { checkClient } from "./client-check.ts";
import { checkHolders } from "./holder-check.ts";
import { replayLog } from "./replay.ts";
import { del, HistoryBuilder, put } from "./testing/history-builder.ts";

function rulesOf(builder: HistoryBuilder, more: Partial<History>): string[] {
  const [history, replay] = [{ ...builder.history, ...more }, replayLog(builder.log)];
  return [...checkClient(history, replay), ...checkHolders(history, replay, 0)].map(({ rule }) => rule);
}

describe("sim/check/client-check", () => {
  /** Attempt 0 is refused, and 1 and 2 are applied. */
  function rulesOfCall(call: UserCall): string[] {
    const builder = new HistoryBuilder();
    builder.call(put("a", "1")).refuse("etcdserver: no leader");
    builder.call(put("a", "1")).commit().lose();
    builder.put("a", "1");
    return rulesOf(builder, { userCalls: [call] });
  }

  it("accepts a write that was applied as its outcome says", () => {
    assert.deepEqual(rulesOfCall({ attempts: [0], error: "Unavailable" }), []);
    assert.deepEqual(rulesOfCall({ attempts: [0, 1], error: "OutcomeUnknown" }), []);
    assert.deepEqual(rulesOfCall({ attempts: [0, 2], error: undefined }), []);
  });

  it("rejects a write that was applied twice, or despite a definite error", () => {
    assert.deepEqual(rulesOfCall({ attempts: [1, 2], error: undefined }), ["client write repeated"]);
    assert.deepEqual(rulesOfCall({ attempts: [1], error: "Timeout" }), ["client failed write applied"]);
  });

  it("rejects a retry with a rejected token", () => {
    const builder = new HistoryBuilder();
    const refused = builder.call(put("a", "1")).refuse("etcdserver: invalid auth token");
    const login = { user: "alice", token: "old", proposals: [] };
    const userCalls = [{ attempts: [0, 1], error: "Unauthenticated" }] as const;
    const retryWith = (next: typeof login): string[] =>
      rulesOf(builder, { userCalls, operations: [login, next].map((one) => ({ ...refused, login: one })) });
    assert.deepEqual(retryWith({ ...login, token: "new" }), []);
    assert.deepEqual(retryWith(login), ["client token not renewed"]);
  });

  it("compares a view with the store at its revision", () => {
    const builder = new HistoryBuilder();
    builder.put("a", "1");
    builder.put("b", "1");
    builder.put("a", "2");
    const range = { key: encodeUtf8("a"), rangeEnd: encodeUtf8("z") };
    const view = (revision: number, ...rows: Listing["rows"]): string[] =>
      rulesOf(builder, { listings: [{ client: 1, source: "view", ...range, revision, rows, at: builder.moment() }] });
    const [a, b] = [builder.kv("a", 3), builder.kv("b", 3)];
    assert.deepEqual(view(3, a, b), []);
    for (const rules of [view(2, a, b), view(3, a), view(4, a, b)]) assert.deepEqual(rules, ["client wrong view"]);
  });

  it("lets only a compaction end a resuming watch", () => {
    const builder = new HistoryBuilder();
    const place = {
      client: 1,
      member: ANY_MEMBER,
      stream: 1,
      watchId: 0,
      resumes: undefined,
      created: builder.moment(),
    };
    const endedBy = (compactRevision: number): string[] => {
      const deliveries = [{ kind: "canceled" as const, at: builder.moment(), compactRevision, reason: "" }];
      return rulesOf(builder, { watches: [{ ...place, request: newWatchCreateRequest(), deliveries }] });
    };
    assert.deepEqual([endedBy(5), endedBy(0)], [[], ["client watch ended"]]);
  });
});

describe("sim/check/holder-check", () => {
  /** Two contenders with leases of 1 s: the key of the first has revision 2, and that of the second 3. */
  function queue(): HistoryBuilder {
    const builder = new HistoryBuilder();
    for (const ID of [1n, 2n]) {
      builder.do({ kind: "leaseGrant", request: { ID, TTL: 1 } });
      builder.put(`l/${ID}`, "", { lease: ID });
    }
    return builder;
  }

  function take(builder: HistoryBuilder, client: number): LockHold {
    return {
      client,
      lock: "l",
      lease: BigInt(client),
      token: client + 1,
      acquired: builder.moment(),
      released: undefined,
    };
  }

  function revokeFirst(builder: HistoryBuilder): void {
    builder.do({ kind: "leaseRevoke", request: { ID: 1n } });
  }

  it("accepts holders in turn", () => {
    const builder = queue();
    const first = { ...take(builder, 1), released: builder.moment() };
    revokeFirst(builder);
    assert.deepEqual(rulesOf(builder, { holds: [first, take(builder, 2)] }), []);
  });

  it("rejects a holder whose key is not the oldest yet", () => {
    const builder = queue();
    const early = take(builder, 2);
    revokeFirst(builder);
    assert.deepEqual(rulesOf(builder, { holds: [early] }), ["client lock out of turn"]);
  });

  it("rejects a holder that continues beside the next, unless its key was deleted", () => {
    const overlap = (end: (builder: HistoryBuilder) => unknown): string[] => {
      const builder = queue();
      const first = take(builder, 1);
      end(builder);
      return rulesOf(builder, { holds: [first, take(builder, 2)] });
    };
    assert.deepEqual(overlap(revokeFirst), ["client two holders"]);
    assert.deepEqual(
      overlap((builder) => builder.do(del("l/1"))),
      [],
    );
  });

  it("rejects a session that lasts longer than its TTL", () => {
    const builder = queue();
    const hold = take(builder, 1);
    const released = { ...builder.moment(), ms: hold.acquired.ms + 1_000 };
    assert.deepEqual(rulesOf(builder, { holds: [{ ...hold, released }] }), ["client session too long"]);
  });
});
