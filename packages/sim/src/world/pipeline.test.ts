import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { NetworkLab, snapshotMessage } from "./testing/network-lab.ts";

const FILE = "sim/src/world/pipeline";

describe("sim/world/pipeline, snapshots", () => {
  it("takes longer than a message, and reports success only after it has delivered the image", () => {
    const lab = new NetworkLab({ minDelayMs: 5 });
    const message = snapshotMessage(1n, 2n, 42);
    lab.network.sendSnapshot(1n, message, "image");
    lab.run(20);
    assert.equal(lab.snapshots.length, 0);
    while (lab.snapshots.length === 0 && lab.world.step(60_000));
    assert.deepEqual(lab.outcomes, []);
    assert.equal(lab.snapshots[0]!.image, "image");
    assert.equal(lab.snapshots[0]!.message.snapshot!.metadata.index, 42);
    assert.notEqual(lab.snapshots[0]!.message, message);
    lab.run(1_000);
    assert.deepEqual(lab.outcomes, ["1>2 finish"]);
    assert.deepEqual(lab.unreachables, []);
    assert.equal(lab.trace.find(({ kind }) => kind === "send")!.index, 42);
  });

  it("fails when the path is cut, the connection is reset, or the receiver exits", () => {
    const faults: Record<string, (lab: NetworkLab) => void> = {
      cut: (lab) => void lab.network.cut(1n, 2n),
      reset: (lab) => lab.network.reset(1n, 2n),
      crash: (lab) => {
        lab.end(2n);
        lab.start(2n);
      },
      removal: (lab) => void lab.removedIds.add(1n),
    };
    for (const [name, fault] of Object.entries(faults)) {
      const lab = new NetworkLab({ minDelayMs: 10 });
      lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 42), "image");
      lab.run(15);
      fault(lab);
      lab.run(10_000);
      assert.equal(lab.snapshots.length, 0, name);
      assert.deepEqual(lab.outcomes, ["1>2 failure"], name);
      assert.deepEqual(lab.unreachables, ["1>2"], name);
      assert.equal(lab.inFlight, 0);
    }
  });

  it("fails if the receiver is down", () => {
    const lab = new NetworkLab();
    lab.end(2n);
    lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 42), "image");
    lab.run(1_000);
    assert.deepEqual(lab.outcomes, ["1>2 failure"]);
  });

  it("may deliver a snapshot although it reports a failure", () => {
    for (const fault of ["cut", "reset"] as const) {
      const lab = new NetworkLab({ minDelayMs: 10 });
      lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 42), "image");
      if (fault === "cut") lab.network.cut(2n, 1n);
      while (lab.snapshots.length === 0 && lab.world.step(60_000));
      if (fault === "reset") lab.network.reset(1n, 2n);
      lab.run(10_000);
      assert.equal(lab.snapshots.length, 1);
      assert.deepEqual(lab.outcomes, ["1>2 failure"], fault);
    }
  });

  it("aborts when the sender exits, and reports nothing to its next process", () => {
    const lab = new NetworkLab({ minDelayMs: 10 });
    lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 42), "image");
    lab.run(15);
    lab.end(1n);
    lab.start(1n);
    lab.run(10_000);
    assert.equal(lab.snapshots.length, 0);
    assert.deepEqual(lab.outcomes, []);
    assert.deepEqual(lab.unreachables, []);
  });

  it("reports exactly one outcome per snapshot, under any faults", () => {
    withSeed(FILE, ({ prng }) => {
      const lab = new NetworkLab({ loss: 0.05 }, prng.uint32());
      let sent = 0;
      for (let i = 0; i < 500; i++) {
        if (prng.chance(0.5)) {
          lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, i), "image");
          sent++;
        }
        if (prng.chance(0.02)) lab.network.reset(1n, 2n);
        if (prng.chance(0.02)) lab.network.clog(1n, 2n, 200);
        if (prng.chance(0.02)) {
          lab.end(2n);
          lab.start(2n);
        }
        lab.run(prng.below(200));
      }
      lab.run(60_000);
      assert.equal(lab.outcomes.length, sent);
      const finished = lab.outcomes.filter((outcome) => outcome.endsWith("finish")).length;
      assert.ok(finished > 50 && finished < sent, `${finished} of ${sent}`);
      assert.ok(lab.snapshots.length >= finished);
    });
  });

  it("bounds the number of pending snapshots", () => {
    const lab = new NetworkLab();
    for (let i = 0; i < 20; i++) lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, i), "image");
    lab.run(10_000);
    assert.equal(lab.snapshots.length, 8);
    assert.equal(lab.outcomes.filter((outcome) => outcome.endsWith("failure")).length, 12);
  });
});
