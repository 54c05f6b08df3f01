import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryTuner, TUNER_TICK_MS } from "./memory-tuner.ts";

const MIB = 1024 * 1024;

/** A collection turns garbage into free pages. */
class Process {
  liveMib = 20;
  garbageMib = 0;
  freeMib = 0;
  #calls: string[] = [];
  #nowMs = 0;
  #cpuMs = 0;
  readonly #tuner = new MemoryTuner(
    {
      cpuMs: () => this.#cpuMs,
      heapBytes: () => (this.liveMib + this.garbageMib) * MIB,
      residentBytes: () => (40 + this.liveMib + this.garbageMib + this.freeMib) * MIB,
      setPace: (pace) => this.#calls.push(pace),
      collect: (shrinks) => {
        this.#calls.push(shrinks ? "shrink" : "collect");
        this.freeMib += this.garbageMib;
        this.garbageMib = 0;
      },
      releaseFreePages: () => {
        this.#calls.push("release");
        this.freeMib = 0;
      },
    },
    0,
  );

  /** Returns the tuner's calls in that time. */
  run(seconds: number, cpuShare = 0.1) {
    for (let ms = 0; ms < seconds * 1_000; ms += TUNER_TICK_MS) {
      this.#nowMs += TUNER_TICK_MS;
      this.#cpuMs += cpuShare * TUNER_TICK_MS;
      this.#tuner.tick(this.#nowMs);
    }
    return this.#calls.splice(0);
  }
}

function settled() {
  const process = new Process();
  assert.deepEqual(process.run(25), ["peak", "ordinary", "shrink", "release"]);
  return process;
}

describe("control/memory/memory-tuner", () => {
  it("only releases free pages once a minute while nothing grows", () => {
    assert.deepEqual(settled().run(180), ["release", "release", "release"]);
  });

  it("leaves a peak alone, and cleans up after it", () => {
    const process = settled();
    process.garbageMib = 5;
    assert.deepEqual(process.run(3, 1), ["peak"]);
    process.garbageMib = 100;
    assert.deepEqual([...process.run(300, 0.5), ...process.run(9)], []);
    assert.deepEqual(process.run(7), ["ordinary", "shrink", "release"]);
    assert.deepEqual([process.garbageMib, process.freeMib], [0, 0]);
  });

  it("does not take a second of work for a peak", () => {
    const process = settled();
    assert.deepEqual([...process.run(1, 1), ...process.run(20)], []);
  });

  it("collects garbage that has gathered at the ordinary pace, and releases what was freed", () => {
    const process = settled();
    process.garbageMib = 3;
    assert.deepEqual(process.run(5), []);
    process.garbageMib = 13;
    assert.deepEqual(process.run(15), ["collect", "release"]);
    process.freeMib = 5;
    assert.deepEqual(process.run(5), ["release"]);
  });

  for (const [when, start] of [
    ["later", settled],
    ["at the start", () => new Process()],
  ] as const) {
    it(`cleans up after a burst that gets too little CPU to be a peak: ${when}`, () => {
      for (let seconds = 5; seconds < 60; seconds++) {
        const process = start();
        for (let i = 0; i < seconds; i++) {
          process.liveMib = i % 2 === 0 ? 100 : 110;
          process.run(1);
        }
        process.garbageMib += process.liveMib - 20;
        process.liveMib = 20;
        process.run(30);
        assert.deepEqual([process.garbageMib, process.freeMib], [0, 0], `after ${seconds} s`);
      }
    });
  }

  it("accepts memory that a burst has filled with data", () => {
    const process = settled();
    process.liveMib = 200;
    assert.deepEqual(process.run(30), ["collect", "release", "shrink", "release"]);
    assert.deepEqual(process.run(180), ["release", "release", "release"]);
  });
});
