import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { EventQueue } from "./event-queue.ts";
import { MemberClock } from "./member-clock.ts";
import { Slowness } from "./slowness.ts";

function runUntil(world: EventQueue, ms: number): void {
  while (world.step(ms));
}

/** A timer callback that logs `name` with the simulated time. */
function note(world: EventQueue, log: string[], name: string): () => void {
  return () => log.push(`${name}@${Math.round(world.nowMs)}`);
}

describe("sim/world/member-clock", () => {
  it("fires timers by deadline, and in insertion order for equal deadlines", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    clock.after(20, note(world, log, "b"));
    clock.after(20, note(world, log, "c"));
    clock.after(10, note(world, log, "a"));
    clock.after(0, note(world, log, "now"));
    assert.deepEqual(log, []);
    runUntil(world, 100);
    assert.deepEqual(log, ["now@0", "a@10", "b@20", "c@20"]);
  });

  it("fires only in the turns of a starved process", () => {
    const world = new EventQueue();
    const slowness = new Slowness();
    slowness.starve(380, 0);
    const clock = new MemberClock(world, { rate: 1, slowness });
    const log: string[] = [];
    for (const ms of [10, 30, 300, 415, 425]) clock.after(ms, note(world, log, `${ms}`));
    runUntil(world, 1_000);
    assert.deepEqual(log, ["10@10", "30@400", "300@400", "415@415", "425@800"]);
  });

  it("drifts: a fast clock fires early by the world's time", () => {
    const world = new EventQueue();
    const fast = new MemberClock(world, { rate: 1.25, startMs: 7 });
    const log: string[] = [];
    fast.after(100, note(world, log, "fast"));
    runUntil(world, 200);
    assert.deepEqual(log, ["fast@80"]);
    assert.equal(fast.now(), 7 + 250);
  });

  it("keeps the cadence of a periodic timer, which can cancel itself", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    const cancel = clock.every(10, () => {
      note(world, log, "tick")();
      if (log.length === 3) cancel();
    });
    runUntil(world, 100);
    assert.deepEqual(log, ["tick@10", "tick@20", "tick@30"]);
  });

  it("holds timers while paused, then fires them by deadline, a periodic one only once", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    clock.every(10, note(world, log, "tick"));
    clock.after(35, note(world, log, "late"));
    clock.after(12, note(world, log, "early"));
    runUntil(world, 5);
    clock.pause();
    runUntil(world, 100);
    assert.deepEqual(log, []);
    assert.equal(clock.now(), 100);
    clock.resume();
    runUntil(world, 125);
    assert.deepEqual(log, ["tick@100", "early@100", "late@100", "tick@110", "tick@120"]);
  });

  it("does not fire a timer that was cancelled during a pause", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    const cancel = clock.after(10, note(world, log, "cancelled"));
    clock.after(10, note(world, log, "kept"));
    clock.pause();
    runUntil(world, 50);
    cancel();
    clock.resume();
    runUntil(world, 60);
    assert.deepEqual(log, ["kept@50"]);
  });

  it("after a jump, fires the skipped timers at once and the others earlier", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    clock.after(50, note(world, log, "passed"));
    clock.after(150, note(world, log, "ahead"));
    clock.every(20, note(world, log, "tick"));
    clock.jump(100);
    assert.equal(clock.now(), 100);
    runUntil(world, 60);
    assert.deepEqual(log, ["tick@0", "passed@0", "tick@20", "tick@40", "ahead@50", "tick@60"]);
  });

  it("defers the timers of a jump until the pause ends", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    clock.after(50, note(world, log, "timer"));
    clock.pause();
    clock.jump(1_000);
    runUntil(world, 10);
    assert.deepEqual(log, []);
    clock.resume();
    runUntil(world, 10);
    assert.deepEqual(log, ["timer@10"]);
  });

  it("refuses to go back", () => {
    const clock = new MemberClock(new EventQueue(), { rate: 1 });
    assert.throws(() => clock.jump(-1), /never goes back/);
    assert.throws(() => clock.after(-1, () => {}), /past/);
    assert.throws(() => new MemberClock(new EventQueue(), { rate: 0 }), /rate is positive/);
  });

  it("fires nothing after stop, not even new timers", () => {
    const world = new EventQueue();
    const clock = new MemberClock(world, { rate: 1 });
    const log: string[] = [];
    clock.after(10, note(world, log, "timer"));
    clock.every(10, note(world, log, "tick"));
    clock.after(5, () => clock.stop());
    runUntil(world, 5);
    clock.after(1, note(world, log, "later"));
    clock.pause();
    clock.resume();
    clock.jump(100);
    runUntil(world, 100);
    assert.deepEqual(log, []);
    assert.equal(world.nextMs, Number.POSITIVE_INFINITY);
  });

  it("never goes back and never fires early, under random jumps and pauses", () => {
    withSeed("sim/dist/world/member-clock", ({ prng }) => {
      for (let round = 0; round < 50; round++) {
        const world = new EventQueue();
        const clock = new MemberClock(world, { rate: 0.5 + prng.uint32() / 2 ** 32, startMs: prng.below(1e6) });
        let last = clock.now();
        let isPaused = false;
        let fired = 0;
        const look = (dueMs: number): void => {
          assert.ok(!isPaused, "a paused process does nothing");
          assert.ok(clock.now() >= dueMs, `fired ${dueMs - clock.now()} ms early`);
          assert.ok(clock.now() >= last);
          last = clock.now();
          fired++;
        };
        for (let i = 0; i < 40; i++) {
          const delay = prng.below(1_000) / 7;
          const dueMs = clock.now() + delay;
          clock.after(delay, () => look(dueMs));
          runUntil(world, world.nowMs + prng.below(300) / 11);
          if (prng.chance(0.2)) clock.jump(prng.below(500) / 3);
          if (prng.chance(0.2)) isPaused = togglePause(clock, isPaused);
        }
        isPaused = false;
        clock.resume();
        runUntil(world, world.nowMs + 1_000);
        assert.equal(fired, 40);
      }
    });
  });
});

function togglePause(clock: MemberClock, isPaused: boolean): boolean {
  if (isPaused) clock.resume();
  else clock.pause();
  return !isPaused;
}
