import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Sampler } from "./sampler.ts";

class Lab {
  timer: { readonly atMs: number; readonly wake: () => void } | undefined;
  #nowMs = 0;
  readonly #sampler = new Sampler({
    now: () => this.#nowMs,
    timers: {
      after: (ms, wake) => {
        this.timer = { atMs: this.#nowMs + ms, wake };
        return () => {
          this.timer = undefined;
        };
      },
    },
  });

  /** The weights of events that arrive at this rate. */
  run(perSecond: number, seconds: number): number[] {
    return Array.from({ length: perSecond * seconds }, () => {
      this.pass(1_000 / perSecond);
      return this.#sampler.next();
    });
  }

  pass(ms: number): void {
    const untilMs = this.#nowMs + ms;
    while (this.timer !== undefined && this.timer.atMs <= untilMs) {
      const { atMs, wake } = this.timer;
      this.timer = undefined;
      this.#nowMs = atMs;
      wake();
    }
    this.#nowMs = untilMs;
  }
}

const sum = (weights: readonly number[]): number => weights.reduce((total, weight) => total + weight, 0);

describe("api/load/sampler", () => {
  it("takes every event at an ordinary rate, without a timer", () => {
    const lab = new Lab();
    assert.deepEqual(new Set(lab.run(900, 5)), new Set([1]));
    assert.equal(lab.timer, undefined);
  });

  it("takes about a thousand a second of a flood, and misses no part of a periodic pattern", () => {
    const lab = new Lab();
    lab.run(100_000, 0.5);
    const weights = lab.run(100_000, 4);
    const taken = weights.filter((weight) => weight > 0).length;
    assert.ok(taken > 3_500 && taken < 4_500, `${taken} samples`);
    for (const phase of [0, 1, 2, 3]) {
      const estimate = sum(weights.filter((_, i) => i % 4 === phase));
      assert.ok(Math.abs(estimate - 100_000) < 10_000, `${estimate} of phase ${phase}`);
    }
  });

  it("takes every event again 200 ms after a flood, and stops its timer", () => {
    const lab = new Lab();
    lab.run(100_000, 1);
    lab.pass(200);
    assert.equal(lab.timer, undefined);
    assert.deepEqual(lab.run(1, 3), [1, 1, 1]);
  });
});
