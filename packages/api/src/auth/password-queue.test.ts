import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MAX_WAITING_CALLS, PasswordQueue } from "./password-queue.ts";

const TOO_MANY = "etcdserver: too many requests";

/** A queue whose checks end when the test says so. */
function start() {
  const jobs = new Set();
  const queue = new PasswordQueue({
    verify: (_password, _hash, done) => {
      jobs.add(done);
      return () => jobs.delete(done);
    },
  });
  const logIn = (name, password = "p") => {
    const call = { outcome: "waits", fail: (_code, message) => Object.assign(call, { outcome: message }) };
    queue.verify({ name, password, hash: undefined }, call, (outcome) => Object.assign(call, { outcome }));
    return call;
  };
  const finish = (result) => {
    for (const done of jobs) done(result);
    jobs.clear();
  };
  return { jobs, logIn, finish };
}

describe("api/auth/password-queue", () => {
  it("checks equal logins once, for those who still wait", () => {
    const { jobs, logIn, finish } = start();
    const calls = [logIn("a"), logIn("a"), logIn("a", "other"), logIn("b")];
    assert.equal(jobs.size, 3);
    calls[0].onCancel();
    calls[3].onCancel();
    assert.equal(jobs.size, 2);
    finish(true);
    assert.deepEqual(
      calls.map(({ outcome }) => outcome),
      ["waits", true, true, "waits"],
    );
  });

  it("refuses beyond its bound, until a call gives up or is answered", () => {
    const { logIn, finish } = start();
    const calls = Array.from({ length: MAX_WAITING_CALLS }, (_, i) => logIn(`user${i}`));
    assert.deepEqual([calls.at(-1).outcome, logIn("late").outcome], ["waits", TOO_MANY]);
    calls[7].onCancel();
    assert.deepEqual([logIn("late").outcome, logIn("later").outcome], ["waits", TOO_MANY]);
    finish(false);
    assert.equal(logIn("later").outcome, "waits");
  });

  it("bounds the memory of long passwords", () => {
    const { logIn } = start();
    const long = "x".repeat(1024 * 1024);
    const refused = Array.from({ length: 20 }, (_, i) => logIn(`u${i}`, long)).filter((c) => c.outcome === TOO_MANY);
    assert.equal(refused.length, 5);
    assert.equal(logIn("honest").outcome, "waits");
  });

  it("fails the call, and names the cause, where bcrypt fails", () => {
    const { logIn, finish } = start();
    const call = logIn("a");
    finish(new Error("no binary"));
    assert.equal(call.outcome, "quorate: bcrypt failed: no binary");
  });
});
