import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { EventQueue } from "./event-queue.ts";
import { OrderedPath, Path } from "./network-path.ts";

const DELAYS = { minDelayMs: 0.1, meanDelayMs: 7 };

describe("sim/world/network-path", () => {
  it("delivers everything on an ordered path in order, through blocks and clogs", () => {
    withSeed("sim/src/world/network-path", ({ prng }) => {
      const world = new EventQueue();
      const path = new Path(world, prng.fork("path"), DELAYS);
      const ordered = new OrderedPath(world, path);
      const arrived: number[] = [];
      const undos: (() => void)[] = [];
      const count = 3_000;
      for (let i = 0; i < count; i++) {
        ordered.carry(() => arrived.push(i));
        if (prng.chance(0.02)) path.clog(prng.below(30));
        if (prng.chance(0.02)) undos.push(path.block());
        if (prng.chance(0.05)) undos.shift()?.();
        world.runFor(prng.below(100) / 97);
      }
      assert.ok(arrived.length < count, "blocks hold some of it back");
      path.heal();
      world.runFor(10_000);
      assert.deepEqual(
        arrived,
        Array.from({ length: count }, (_, i) => i),
      );
    });
  });

  it("holds arrivals until the last block is undone, then releases them asynchronously in a burst", () => {
    const world = new EventQueue();
    const path = new Path(world, new Prng(1), DELAYS);
    const arrived: string[] = [];
    const first = path.block();
    const second = path.block();
    path.carry(10, () => arrived.push("a"));
    path.carry(5, () => arrived.push("b"));
    world.runTo(50);
    first();
    first();
    world.runTo(60);
    assert.equal(arrived.length, 0);
    path.carry(0, () => arrived.push("c"));
    second();
    assert.equal(arrived.length, 0);
    world.runTo(60);
    assert.deepEqual(arrived, ["b", "a", "c"]);
  });

  it("stays blocked if a new block starts just before the release", () => {
    const world = new EventQueue();
    const path = new Path(world, new Prng(1), DELAYS);
    const arrived: string[] = [];
    const first = path.block();
    path.carry(1, () => arrived.push("a"));
    world.runTo(10);
    first();
    const second = path.block();
    path.carry(1, () => arrived.push("b"));
    world.runTo(20);
    assert.equal(arrived.length, 0);
    second();
    world.runTo(20);
    assert.deepEqual(arrived, ["a", "b"]);
  });

  it("lasts as long as the longest of several clogs", () => {
    const world = new EventQueue();
    const path = new Path(world, new Prng(1), DELAYS);
    let at = 0;
    path.clog(100);
    path.clog(20);
    path.carry(1, () => {
      at = world.nowMs;
    });
    world.runTo(500);
    assert.equal(at, 100);
  });
});
