import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newWatchCreateRequest } from "@quorate/proto";
import { ANY_MEMBER, type History, type Listing, type LockHold, type UserCall } from "../history/history.ts";
import { checkClient } from "./client-check.ts";
import { checkHolders } from "./holder-check.ts";
import { replayLog } from "./replay.ts";
import { del, put, Story } from "./testing/story.ts";

function rulesOf(story: Story, more: Partial<History>): string[] {
  const [history, replay] = [{ ...story.history, ...more }, replayLog(story.log)];
  return [...checkClient(history, replay), ...checkHolders(history, replay, 0)].map(({ rule }) => rule);
}

describe("sim/check/client-check", () => {
  /** Attempt 0 is refused, and 1 and 2 are applied. */
  function judgeCall(call: UserCall): string[] {
    const story = new Story();
    story.call(put("a", "1")).refuse("etcdserver: no leader");
    story.call(put("a", "1")).commit().lose();
    story.put("a", "1");
    return rulesOf(story, { userCalls: [call] });
  }

  it("accepts a write that was applied as its outcome says", () => {
    assert.deepEqual(judgeCall({ attempts: [0], error: "Unavailable" }), []);
    assert.deepEqual(judgeCall({ attempts: [0, 1], error: "OutcomeUnknown" }), []);
    assert.deepEqual(judgeCall({ attempts: [0, 2], error: undefined }), []);
  });

  it("rejects a write that was applied twice, or despite a definite error", () => {
    assert.deepEqual(judgeCall({ attempts: [1, 2], error: undefined }), ["client write repeated"]);
    assert.deepEqual(judgeCall({ attempts: [1], error: "Timeout" }), ["client failed write applied"]);
  });

  it("rejects a retry with a rejected token", () => {
    const story = new Story();
    const refused = story.call(put("a", "1")).refuse("etcdserver: invalid auth token");
    const login = { user: "alice", token: "old", proposals: [] };
    const userCalls = [{ attempts: [0, 1], error: "Unauthenticated" }] as const;
    const retryWith = (next: typeof login): string[] =>
      rulesOf(story, { userCalls, operations: [login, next].map((one) => ({ ...refused, login: one })) });
    assert.deepEqual(retryWith({ ...login, token: "new" }), []);
    assert.deepEqual(retryWith(login), ["client token not renewed"]);
  });

  it("compares a view with the store at its revision", () => {
    const story = new Story();
    story.put("a", "1");
    story.put("b", "1");
    story.put("a", "2");
    const range = { key: encodeUtf8("a"), rangeEnd: encodeUtf8("z") };
    const view = (revision: number, ...rows: Listing["rows"]): string[] =>
      rulesOf(story, { listings: [{ client: 1, source: "view", ...range, revision, rows, at: story.moment() }] });
    const [a, b] = [story.kv("a", 3), story.kv("b", 3)];
    assert.deepEqual(view(3, a, b), []);
    for (const rules of [view(2, a, b), view(3, a), view(4, a, b)]) assert.deepEqual(rules, ["client wrong view"]);
  });

  it("lets only a compaction end a resuming watch", () => {
    const story = new Story();
    const place = { client: 1, member: ANY_MEMBER, stream: 1, watchId: 0, resumes: undefined, created: story.moment() };
    const endedBy = (compactRevision: number): string[] => {
      const deliveries = [{ kind: "canceled" as const, at: story.moment(), compactRevision, reason: "" }];
      return rulesOf(story, { watches: [{ ...place, request: newWatchCreateRequest(), deliveries }] });
    };
    assert.deepEqual([endedBy(5), endedBy(0)], [[], ["client watch ended"]]);
  });
});

describe("sim/check/holder-check", () => {
  /** Two contenders with leases of 1 s: the key of the first has revision 2, and that of the second 3. */
  function queue(): Story {
    const story = new Story();
    for (const ID of [1n, 2n]) {
      story.do({ kind: "leaseGrant", request: { ID, TTL: 1 } });
      story.put(`l/${ID}`, "", { lease: ID });
    }
    return story;
  }

  function take(story: Story, client: number): LockHold {
    return {
      client,
      lock: "l",
      lease: BigInt(client),
      token: client + 1,
      acquired: story.moment(),
      released: undefined,
    };
  }

  function revokeFirst(story: Story): void {
    story.do({ kind: "leaseRevoke", request: { ID: 1n } });
  }

  it("accepts holders in turn", () => {
    const story = queue();
    const first = { ...take(story, 1), released: story.moment() };
    revokeFirst(story);
    assert.deepEqual(rulesOf(story, { holds: [first, take(story, 2)] }), []);
  });

  it("rejects a holder whose key is not the oldest yet", () => {
    const story = queue();
    const early = take(story, 2);
    revokeFirst(story);
    assert.deepEqual(rulesOf(story, { holds: [early] }), ["client lock out of turn"]);
  });

  it("rejects a holder that continues beside the next, unless its key was deleted", () => {
    const overlap = (end: (story: Story) => unknown): string[] => {
      const story = queue();
      const first = take(story, 1);
      end(story);
      return rulesOf(story, { holds: [first, take(story, 2)] });
    };
    assert.deepEqual(overlap(revokeFirst), ["client two holders"]);
    assert.deepEqual(
      overlap((story) => story.do(del("l/1"))),
      [],
    );
  });

  it("rejects a session that lasts longer than its TTL", () => {
    const story = queue();
    const hold = take(story, 1);
    const released = { ...story.moment(), ms: hold.acquired.ms + 1_000 };
    assert.deepEqual(rulesOf(story, { holds: [{ ...hold, released }] }), ["client session too long"]);
  });
});
