import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { statusOf } from "@quorate/api";
import { refusalLog } from "./refusal-log.ts";

const textOf = (code) => statusOf(code).message;

/** Fails a call once a second. Returns the warnings that were logged, and those that were only counted. */
function failing(seconds, callAt) {
  const [logged, counted] = [[], []];
  const logger = {
    warn: (line, fields) => logged.push({ line, ...fields }),
    countRepeat: (line) => counted.push(line),
  };
  let second = 0;
  const onFailed = refusalLog(logger, () => second * 1_000);
  for (; second < seconds; second++) {
    const call = callAt(second);
    if (call !== undefined) onFailed({ method: "/etcdserverpb.KV/Range", address: "10.0.0.1", ...call });
  }
  return { logged, counted };
}

describe("server/observe/logs/refusal-log", () => {
  it("logs an unregistered error, at a limited rate and length", () => {
    const { logged, counted } = failing(30, () => ({ error: "x".repeat(9_000) }));
    assert.deepEqual([logged.length, counted.length], [10, 20]);
    assert.ok(logged[0].error.length <= 240);
  });

  it("lets no flood hide another line, error or user", () => {
    const denied = textOf("PermissionDenied");
    const floods = [
      (n) => ({ error: `a stranger's ${"x".repeat(n)}` }),
      () => ({ error: textOf("UserEmpty") }),
      () => ({ error: denied, user: "bob" }),
    ];
    for (const flood of floods) {
      const { logged } = failing(50, (n) => (n < 49 ? flood(n) : { error: denied, user: "ann" }));
      assert.ok(logged.length < 30);
      assert.equal(logged.at(-1).user, "ann");
    }
  });

  it("logs a stale token and a compacted revision that a client keeps using", () => {
    for (const code of ["InvalidAuthToken", "Compacted"]) {
      const { logged } = failing(13, () => ({ error: textOf(code), token: "hunter2" }));
      assert.equal(logged.length, 3, code);
      assert.doesNotMatch(JSON.stringify(logged), /hunter2/);
    }
  });

  it("logs a slow loop that repeats its token or its revision, even with a growing pause", () => {
    const stuck = [
      { error: textOf("InvalidAuthToken"), token: "t.1" },
      { error: textOf("Compacted"), revision: 5 },
    ];
    for (const call of stuck) {
      for (const period of [8, 60, 240]) {
        const { logged } = failing(6 * period, (n) => (n % period === 0 ? call : undefined));
        assert.equal(logged.length, 3, `${call.error} every ${period} s`);
      }
      assert.equal(failing(200, (n) => (Number.isInteger(Math.log2(n + 1)) ? call : undefined)).logged.length, 2);
    }
  });

  it("is silent about clients that recover, however often one of them fails", () => {
    const error = textOf("Compacted");
    const healthy = {
      "a new revision each time": (n) => (n % 8 === 0 ? { error, revision: n + 1, token: "t.1" } : undefined),
      "reads, whose revision is unknown": (n) => (n % 8 === 0 ? { error, token: "t.1" } : undefined),
      "many watches of one revision": (n) => (n % 300 < 9 ? { error, revision: 1 + n - (n % 300) } : undefined),
      "two stragglers after them": (n) => (n < 9 || n === 30 || n === 60 ? { error, revision: 5 } : undefined),
      "changes of the auth store": (n) => (n % 8 === 0 ? { error: textOf("AuthOldRevision") } : undefined),
    };
    for (const [title, callAt] of Object.entries(healthy)) assert.deepEqual(failing(900, callAt).logged, [], title);
  });

  it("is silent about renewed tokens, and bursts of compacted revisions", () => {
    assert.deepEqual(failing(600, (n) => ({ error: textOf("InvalidAuthToken"), token: `t.${n}` })).logged, []);
    assert.deepEqual(failing(600, (n) => (n % 30 < 8 ? { error: textOf("Compacted") } : undefined)).logged, []);
  });

  it("is silent about routine errors, however frequent", () => {
    const codes = [
      ...["LeaseNotFound", "LeaseExist", "UserAlreadyExist", "MemberExist", "RoleNotFound", "AuthNotEnabled"],
      ...["NoLeader", "NotLeader", "LeaderChanged", "Stopped", "Timeout", "TimeoutDueToLeaderFail", "ProposalDropped"],
      ...["CatchingUp", "HistoryPending", "NotSupportedForLearner", "LearnerNotReady", "Unhealthy", "AuthFailed"],
      ...["MemberNotEnoughStarted", "NoPasswordUser", "UnknownMethod", "RangeStreamSort", "NotPrimary"],
    ];
    const ofTransport = ["context deadline exceeded", "there is no connection available", "the server is suspended"];
    for (const error of [...codes.map(textOf), ...ofTransport])
      assert.deepEqual(failing(30, () => ({ error })).logged, [], error);
  });
});
