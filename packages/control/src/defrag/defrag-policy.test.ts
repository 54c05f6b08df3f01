import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { DEFAULT_DEFRAG_OPTIONS, DefragPolicy } from "./defrag-policy.ts";

const MIB = 1024 * 1024;
const HOUR = 3_600;

/** The seconds of three hours at which a file is defragmented. Sizes are MiB. */
function defragmentations(fileMib: number, inUseAt: (second: number) => number, fails = false): number[] {
  const policy = new DefragPolicy(DEFAULT_DEFRAG_OPTIONS);
  const seconds: number[] = [];
  let sizeBytes = fileMib * MIB;
  for (let second = 0; second < 3 * HOUR; second++) {
    const sizeInUseBytes = inUseAt(second) * MIB;
    sizeBytes = Math.max(sizeBytes, sizeInUseBytes);
    if (!policy.observe({ sizeBytes, sizeInUseBytes }, second * 1_000)) continue;
    seconds.push(second);
    if (fails) policy.failed(second * 1_000);
    else {
      sizeBytes = sizeInUseBytes;
      policy.succeeded({ sizeBytes, sizeInUseBytes }, second * 1_000);
    }
  }
  return seconds;
}

describe("control/defrag/defrag-policy", () => {
  const cases: readonly (readonly [string, number, (second: number) => number, readonly number[]])[] = [
    ["reclaims the space of an idle member after ten seconds", 1_000, () => 550, [10]],
    ["leaves a small file alone", 30, () => 1, []],
    ["leaves a mostly full file alone", 10_000, () => 7_500, []],
    ["keeps what is reused between compactions each minute", 700, (s) => 100 + 10 * (s % 60), []],
    ["keeps what is reused between compactions each hour", 3_700, (s) => 100 + (s % HOUR), []],
    ["leaves a small store under steady load alone", 80, (s) => 20 + 2 * (s % 30), []],
    ["runs once if a load is followed by rare writes", 80, (s) => 20 + (s % 300) / 400, [10]],
    ["reclaims what a busy member will not reuse", 5_000, (s) => 100 + 10 * (s % 60), [60]],
    ["runs once an hour if writes come in bursts", 700, (s) => (s % 60 < 50 ? 100 : 700), [10, 3_610, 7_210]],
    ["follows a deletion in two steps", 1_000, (s) => (s < 30 ? 500 : 100), [10, 40]],
  ];
  for (const [name, fileMib, inUseAt, expected] of cases)
    it(name, () => assert.deepEqual(defragmentations(fileMib, inUseAt), expected));

  it("shrinks even a small or regrown file while writes are refused, but not in vain", () => {
    const policy = new DefragPolicy(DEFAULT_DEFRAG_OPTIONS);
    const isDue = (fileMib: number, inUseMib: number, second: number): boolean => {
      const size = { sizeBytes: fileMib * MIB, sizeInUseBytes: inUseMib * MIB };
      return !policy.observe(size, second * 1_000, true) && policy.observe(size, (second + 10) * 1_000, true);
    };
    assert.equal(isDue(4, 3, 0), true);
    policy.succeeded({ sizeBytes: 4 * MIB, sizeInUseBytes: 3 * MIB }, 10_000);
    assert.equal(isDue(4, 3, 20), false);
    assert.equal(isDue(100, 3, 40), true);
  });

  it("doubles its pause after each failure, up to an hour", () => {
    const attempts = defragmentations(1_000, () => 100, true);
    assert.deepEqual(attempts, [10, 70, 190, 430, 910, 1_870, 3_790, 7_390]);
  });
});
