import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { EventQueue } from "./event-queue.ts";
import { MemberClock } from "./member-clock.ts";
import { Slowness } from "./slowness.ts";

function setUp(options: ConstructorParameters<typeof MemberClock>[1] = { rate: 1 }) {
  const world = new EventQueue();
  const log: string[] = [];
  /** A timer callback that logs `name` with the simulated time. */
  const note = (name: string) => () => log.push(`${name}@${Math.round(world.nowMs)}`);
  return { world, clock: new MemberClock(world, options), log, note };
}

describe("sim/world/member-clock", () => {
  it("fires timers by deadline, and in insertion order for equal deadlines", () => {
    const { world, clock, log, note } = setUp();
    clock.after(20, note("b"));
    clock.after(20, note("c"));
    clock.after(10, note("a"));
    clock.after(0, note("now"));
    assert.deepEqual(log, []);
    world.runTo(100);
    assert.deepEqual(log, ["now@0", "a@10", "b@20", "c@20"]);
  });

  it("fires only in the turns of a starved process", () => {
    const slowness = new Slowness();
    slowness.starve(380, 0);
    const { world, clock, log, note } = setUp({ rate: 1, slowness });
    for (const ms of [10, 30, 300, 415, 425]) clock.after(ms, note(`${ms}`));
    world.runTo(1_000);
    assert.deepEqual(log, ["10@10", "30@400", "300@400", "415@415", "425@800"]);
  });

  it("drifts: a fast clock fires early by the world's time", () => {
    const { world, clock, log, note } = setUp({ rate: 1.25, startMs: 7 });
    clock.after(100, note("fast"));
    world.runTo(200);
    assert.deepEqual(log, ["fast@80"]);
    assert.equal(clock.now(), 7 + 250);
  });

  it("keeps the cadence of a periodic timer, which can cancel itself", () => {
    const { world, clock, log, note } = setUp();
    const cancel = clock.every(10, () => {
      note("tick")();
      if (log.length === 3) cancel();
    });
    world.runTo(100);
    assert.deepEqual(log, ["tick@10", "tick@20", "tick@30"]);
  });

  it("holds timers while paused, then fires them by deadline, a periodic one only once", () => {
    const { world, clock, log, note } = setUp();
    clock.every(10, note("tick"));
    clock.after(35, note("late"));
    clock.after(12, note("early"));
    world.runTo(5);
    clock.pause();
    world.runTo(100);
    assert.deepEqual(log, []);
    assert.equal(clock.now(), 100);
    clock.resume();
    world.runTo(125);
    assert.deepEqual(log, ["tick@100", "early@100", "late@100", "tick@110", "tick@120"]);
  });

  it("does not fire a timer that was cancelled during a pause", () => {
    const { world, clock, log, note } = setUp();
    const cancel = clock.after(10, note("cancelled"));
    clock.after(10, note("kept"));
    clock.pause();
    world.runTo(50);
    cancel();
    clock.resume();
    world.runTo(60);
    assert.deepEqual(log, ["kept@50"]);
  });

  it("after a jump, fires the skipped timers at once and the others earlier", () => {
    const { world, clock, log, note } = setUp();
    clock.after(50, note("passed"));
    clock.after(150, note("ahead"));
    clock.every(20, note("tick"));
    clock.jump(100);
    assert.equal(clock.now(), 100);
    world.runTo(60);
    assert.deepEqual(log, ["tick@0", "passed@0", "tick@20", "tick@40", "ahead@50", "tick@60"]);
  });

  it("defers the timers of a jump until the pause ends", () => {
    const { world, clock, log, note } = setUp();
    clock.after(50, note("timer"));
    clock.pause();
    clock.jump(1_000);
    world.runTo(10);
    assert.deepEqual(log, []);
    clock.resume();
    world.runTo(10);
    assert.deepEqual(log, ["timer@10"]);
  });

  it("refuses to go back", () => {
    const clock = new MemberClock(new EventQueue(), { rate: 1 });
    assert.throws(() => clock.jump(-1), /never goes back/);
    assert.throws(() => clock.after(-1, () => {}), /past/);
    assert.throws(() => new MemberClock(new EventQueue(), { rate: 0 }), /rate is positive/);
  });

  it("fires nothing after stop, not even new timers", () => {
    const { world, clock, log, note } = setUp();
    clock.after(10, note("timer"));
    clock.every(10, note("tick"));
    clock.after(5, () => clock.stop());
    world.runTo(5);
    clock.after(1, note("later"));
    clock.pause();
    clock.resume();
    clock.jump(100);
    world.runTo(100);
    assert.deepEqual(log, []);
    assert.equal(world.nextMs, Number.POSITIVE_INFINITY);
  });

  it("never goes back and never fires early, under random jumps and pauses", () => {
    withSeed("sim/src/world/member-clock", ({ prng }) => {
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
          world.runFor(prng.below(300) / 11);
          if (prng.chance(0.2)) clock.jump(prng.below(500) / 3);
          if (prng.chance(0.2)) isPaused = togglePause(clock, isPaused);
        }
        isPaused = false;
        clock.resume();
        world.runFor(1_000);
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
