import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { inspect } from "node:util";
import { OK } from "../call-record/accounted-call.ts";
import { type KeyOp, prefixRange } from "../call-record/action.ts";
import { newLimitRule } from "../testing/limit-rule.ts";
import { deleteOf, getOf, LimitsLab, putOf, txnOf, writing } from "../testing/limits-lab.ts";
import { type LimitRule, newRate } from "./rules.ts";

const NONE = Number.POSITIVE_INFINITY;

function quota(maxKeys: number, maxBytes: number, fields: Partial<LimitRule> = {}): LimitRule {
  return newLimitRule({ name: "q", quota: { range: prefixRange("q/"), maxKeys, maxBytes }, ...fields });
}

/** This is half of the request timeout. */
const MAX_WAIT_MS = 3_500;

/** Returns what becomes of a write. It then ends without having been applied. */
function fateOf(lab: LimitsLab, op: KeyOp): string {
  const sent = lab.send(writing(op));
  if (sent.fate === "waits") lab.pass(MAX_WAIT_MS);
  lab.limiter.ended(sent.account, OK);
  return sent.fate;
}

function passes(lab: LimitsLab, op: KeyOp): boolean {
  const fate = fateOf(lab, op);
  assert.match(fate, /^now$|quota exceeded/);
  return fate === "now";
}

describe("api/limits/quotas", () => {
  it("credits the deletion of long keys without copying them", (t) => {
    const lab = new LimitsLab(quota(20, NONE));
    for (let i = 0; i < 20; i++) lab.store(`q/${i}`.padEnd(100_000, "x"), 1);
    const { leaf } = lab.machine.parts.store.index.pages;
    const { mock: copies } = t.mock.method(Object.getPrototypeOf(leaf), "readKey");
    const puts = Array.from({ length: 21 }, (_, i) => putOf(`q/new${i}`));
    assert.ok(passes(lab, txnOf([deleteOf("*"), ...puts.slice(1)])));
    assert.ok(!passes(lab, txnOf([deleteOf("*"), ...puts])));
    assert.equal(copies.callCount(), 0);
  });

  it("refuses only growth, also far above the quota", () => {
    const lab = new LimitsLab(quota(1, 10));
    for (const key of ["q/a", "q/b", "q/c"]) lab.store(key, 100);
    const rename = [deleteOf("q/a"), putOf("q/d", 100)];
    const allowed = [
      putOf("q/a", 100),
      putOf("q/a", 1),
      putOf("other", 1_000),
      { ...putOf("q/a"), valueBytes: undefined },
      txnOf([putOf("q/a", 100)], [getOf("q/a")], "q/a"),
      txnOf([putOf("q/a", 150), putOf("q/b", 50)]),
      txnOf(rename, rename),
      txnOf([putOf("q/d", 150), putOf("q/e", 150), deleteOf("*")]),
    ];
    for (const op of allowed) assert.ok(passes(lab, op), inspect(op));
    const refused = [
      putOf("q/a", 101),
      putOf("q/d"),
      txnOf([], [txnOf([putOf("q/d")])]),
      txnOf([deleteOf("q/a")], [putOf("q/d")]),
      txnOf([txnOf([deleteOf("q/a")]), putOf("q/d")]),
      txnOf([deleteOf("q/a"), deleteOf("q/a*"), putOf("q/d"), putOf("q/e")]),
      txnOf([deleteOf("q/missing"), putOf("q/d")]),
    ];
    for (const op of refused) assert.ok(!passes(lab, op), inspect(op));
  });

  it("counts writes in flight until they end, and names the rule and its maximum", () => {
    const lab = new LimitsLab(quota(2, 100));
    const first = lab.send(writing(putOf("q/a", 57)));
    assert.equal(fateOf(lab, putOf("q/b", 38)), 'quorate: prefix quota exceeded: rule "q" has max-bytes 100');
    assert.equal(lab.send(writing(putOf("q/b", 37))).fate, "now");
    lab.limiter.setRules([quota(2, 1_000)]);
    assert.equal(fateOf(lab, putOf("q/c")), 'quorate: prefix quota exceeded: rule "q" has max-keys 2');
    lab.limiter.ended(first.account, OK);
    assert.ok(passes(lab, putOf("q/c")));
  });

  it("waits for earlier writes that add or free space, and for a read index, but not for later writes", () => {
    const deletion = { ...writing(deleteOf("q/a")), isExempt: true };
    for (const action of [writing(putOf("q/b")), writing(putOf("q/a", 1)), deletion])
      for (const readIndexMs of [10, 200]) {
        const lab = new LimitsLab(quota(NONE, 100));
        lab.readIndexMs = readIndexMs;
        lab.store("q/a", 90);
        const [earlier, write] = [lab.send(action), lab.send(writing(putOf("q/c", 93))), lab.send(deletion)];
        lab.pass(100);
        lab.store("q/a", 1);
        lab.limiter.ended(earlier.account, OK);
        lab.pass(100);
        assert.deepEqual([write.fate, lab.pendingTimers.size], [`at ${Math.max(100, readIndexMs)}`, 0]);
      }
  });

  it("counts a key that several writes in flight put once, and both branches if each may run", () => {
    const lab = new LimitsLab(quota(1, 100));
    lab.send(writing(putOf("q/a", 60)));
    assert.equal(fateOf(lab, putOf("q/a", 97)), `at ${MAX_WAIT_MS}`);
    assert.ok(!passes(lab, putOf("q/a", 98)));
    assert.ok(!passes(lab, txnOf([putOf("q/a")], [putOf("q/b")])));
  });

  it("bounds the waiting writes, and ends a wait when its client leaves, its rule is lifted or the member stops", () => {
    const lab = new LimitsLab(quota(0, NONE));
    lab.readIndexMs = 60_000;
    const huge = lab.send(writing(putOf("q/a", 60e6)));
    assert.match(lab.send(writing(putOf("q/a"))).fate, /quota exceeded/);
    huge.cancel();
    const lifted = lab.send(writing(putOf("q/a")));
    lab.limiter.setRules([]);
    lab.pass(0);
    lab.limiter.setRules([quota(0, NONE)]);
    const stopped = lab.send(writing(putOf("q/a")));
    lab.limiter.stop();
    assert.deepEqual([huge.fate, lifted.fate, stopped.fate], ["waits", "at 0", "etcdserver: server stopped"]);
  });

  it("counts the key of a waiting lock once, and lets its owner ask again", () => {
    const lab = new LimitsLab(quota(2, NONE));
    assert.equal(lab.send(writing(putOf("q/lock/*", 0, 0xan))).fate, "now");
    lab.store("q/lock/a", 0);
    assert.ok(passes(lab, putOf("q/lock/*", 0, 0xbn)));
    lab.store("q/lock/b", 0);
    assert.deepEqual(
      [0xan, 0xcn, 0n].map((lease) => passes(lab, putOf("q/lock/*", 0, lease))),
      [true, false, false],
    );
  });

  it("checks a delayed write when its turn comes", () => {
    const lab = new LimitsLab(quota(1, NONE, { rate: newRate({ callsPerSecond: 1 }) }));
    lab.send(writing(putOf("other")));
    const delayed = lab.send(writing(putOf("q/a")));
    lab.store("q/b", 0);
    lab.pass(1_000);
    assert.match(delayed.fate, /quota exceeded/);
  });

  it("counts a large prefix in slices, enforces what it has counted meanwhile, and keeps the count at a reload", () => {
    const lab = new LimitsLab();
    for (let i = 1_000; i < 3_000; i++) lab.store(`q/${i}`, 4);
    const usage = (): unknown => {
      const { keys, bytes, isComplete } = lab.limiter.stats()[0]!.usage!;
      return isComplete && [keys, bytes];
    };
    lab.limiter.setRules([quota(1_500, 1e9)]);
    assert.deepEqual([usage(), passes(lab, putOf("q/new"))], [false, true]);
    lab.pass(0);
    assert.deepEqual([usage(), passes(lab, putOf("q/new"))], [[2_000, 20_000], false]);
    lab.limiter.setRules([quota(3_000, 1e9)]);
    assert.deepEqual([usage(), lab.pendingTimers.size], [[2_000, 20_000], 0]);
  });

  it("only counts in report mode", () => {
    const lab = new LimitsLab(quota(0, NONE, { isEnforced: false }));
    assert.ok(passes(lab, putOf("q/a")));
    assert.equal(lab.limiter.stats()[0]?.counts.over_quota, 1);
  });
});
