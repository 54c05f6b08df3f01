import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { hasCode, Prng } from "@quorate/base";
import type { Append } from "@quorate/member";
import { type Message, newMessage } from "@quorate/proto";
import { dataDir } from "@quorate/storage";
import { entryIds, sampleEntries, sampleEntry, sampleSnapshot, sampleState } from "@quorate/testkit";
import type { DiskOptions } from "../plan/plan.ts";
import { EventQueue } from "./event-queue.ts";
import { SimDisk } from "./sim-disk.ts";
import { SimLog } from "./sim-log.ts";
import { AppendTo } from "./testing/append-to.ts";

const DIR = dataDir("/m1");
const OPTIONS: DiskOptions = { meanSyncMs: 2, maxSyncMs: 20, segmentBytes: 8_192 };

/** One process on a disk, with a record of its callbacks. */
class Process {
  readonly timeline: EventQueue = new EventQueue();
  readonly disk: SimDisk;
  readonly log: SimLog;
  readonly appends: AppendTo;
  readonly calledBack: string[] = [];
  readonly #random: Prng;

  constructor(seed: number | string, options: { disk?: SimDisk; disks?: DiskOptions } = {}) {
    this.#random = new Prng(seed);
    this.disk = options.disk ?? new SimDisk(DIR);
    this.log = new SimLog({
      timeline: this.timeline,
      random: this.#random,
      disk: this.disk,
      metadata: Uint8Array.of(8, 1),
      options: options.disks ?? OPTIONS,
      onPowerLoss: () => this.calledBack.push("power loss"),
      onFatal: (error) =>
        this.calledBack.push(hasCode(error, "Poisoned") ? "fatal Poisoned" : `fatal ${String(error)}`),
    });
    this.appends = new AppendTo(this.log);
  }

  append(name: string, append: Partial<Append>): void {
    this.appends.append(appendOf(append), () => this.calledBack.push(name));
  }

  /** Runs the timeline, by default until all work is done. */
  run(untilMs: number = this.timeline.nowMs + 10_000): void {
    this.timeline.runTo(untilMs);
  }

  /** Cuts the power, and returns the next process. */
  restart(): Process {
    this.log.crash();
    this.disk.lose("power", this.#random);
    return new Process("next", { disk: this.disk });
  }
}

function appendOf(append: Partial<Append>): Append {
  return { hardState: undefined, entries: [], snapshot: undefined, mustSync: false, responses: [], ...append };
}

const entry = (index: number, term = 1): Partial<Append> => ({ entries: [sampleEntry(index, term)], mustSync: true });
const response: readonly Message[] = [newMessage({})];

describe("sim/world/sim-log", () => {
  it("acknowledges appends in call order, and never synchronously", () => {
    const process = new Process(1);
    for (let i = 1; i <= 5; i++) process.append(`${i}`, entry(i));
    assert.deepEqual(process.calledBack, []);
    assert.equal(process.log.pending, 5);
    process.run();
    assert.deepEqual(process.calledBack, ["1", "2", "3", "4", "5"]);
    assert.equal(process.log.pending, 0);
    assert.equal(entryIds(process.restart().log.restored.entries), "1/1 2/1 3/1 4/1 5/1");
  });

  it("lets appends that wait together share one sync, and those that come later wait for the next", () => {
    const process = new Process(1, { disks: { ...OPTIONS, meanSyncMs: 1e9, maxSyncMs: 10 } });
    for (let i = 1; i <= 3; i++) process.append(`${i}`, entry(i));
    process.run(5);
    process.append("4", entry(4));
    process.run(9);
    assert.deepEqual(process.calledBack, []);
    process.run(15);
    assert.deepEqual(process.calledBack, ["1", "2", "3"]);
    process.run(50);
    assert.deepEqual(process.calledBack, ["1", "2", "3", "4"]);
  });

  it("takes no time for an append without a sync, but keeps the order", () => {
    const process = new Process(1);
    process.append("loose", { entries: [sampleEntry(1)] });
    process.run(0);
    assert.deepEqual(process.calledBack, ["loose"]);
    process.append("synced", entry(2));
    process.append("loose", { entries: [sampleEntry(3)] });
    process.run(0);
    assert.deepEqual(process.calledBack, ["loose"]);
    process.run();
    assert.deepEqual(process.calledBack, ["loose", "synced", "loose"]);
  });

  it("piggybacks a commit index on the next write, without acknowledging it", () => {
    const process = new Process(1);
    process.append("1", { ...entry(1), hardState: sampleState(1, 0) });
    process.append("commit", { hardState: sampleState(1, 1) });
    process.run();
    process.append("commit", { hardState: sampleState(1, 1) });
    process.append("2", entry(2));
    process.run();
    assert.deepEqual(process.calledBack, ["1", "2"]);
    assert.equal(process.restart().log.restored.hardState.commit, 1);
  });

  it("writes a commit index by itself after a delay if no write follows", () => {
    const process = new Process(1);
    process.append("1", { ...entry(1), hardState: sampleState(1, 0) });
    process.run(50);
    process.append("commit", { hardState: sampleState(1, 1) });
    process.run(140);
    const early = process.disk.copy();
    process.run(160);
    const late = process.disk.copy();
    assert.equal(new Process(2, { disk: early }).log.restored.hardState.commit, 0);
    assert.equal(new Process(2, { disk: late }).log.restored.hardState.commit, 1);
  });

  it("acknowledges a commit index with responses once everything before it is durable", () => {
    const process = new Process(1);
    process.append("1", entry(1));
    process.append("commit", { hardState: sampleState(1, 1), responses: response });
    process.run();
    process.append("commit again", { hardState: sampleState(1, 1), responses: response });
    // No earlier append is pending, so this is acknowledged at once.
    assert.deepEqual(process.calledBack, ["1", "commit", "commit again"]);
  });

  it("saves a received snapshot before its entries, and holds up what follows", () => {
    const process = new Process(1);
    process.append("1", { ...entry(1), hardState: sampleState(1, 0) });
    const hardState = sampleState(2, 10);
    process.append("snapshot", { snapshot: sampleSnapshot(10, 2), hardState, mustSync: true });
    process.append("11", entry(11, 2));
    process.append("12", entry(12, 2));
    process.run();
    assert.deepEqual(process.calledBack, ["1", "snapshot", "11", "12"]);
    const { snapshot, entries } = process.restart().log.restored;
    assert.deepEqual(snapshot, sampleSnapshot(10, 2));
    assert.equal(entryIds(entries), "11/2 12/2");
  });

  it("lets later appends overtake a local snapshot, which waits for earlier ones", () => {
    const process = new Process(1, { disks: { ...OPTIONS, meanSyncMs: 1e9, maxSyncMs: 10 } });
    process.append("3", { entries: sampleEntries(1, 3), hardState: sampleState(1, 3), mustSync: true });
    process.appends.saveSnapshot(sampleSnapshot(3), () => {
      process.calledBack.push("snapshot");
      process.log.release(3);
    });
    process.run(12);
    process.append("4", entry(4));
    process.run();
    assert.deepEqual(process.calledBack, ["3", "4", "snapshot"]);
    const { snapshot, entries } = process.restart().log.restored;
    assert.deepEqual(snapshot, sampleSnapshot(3));
    assert.equal(entryIds(entries), "4/1");
  });

  it("makes no progress while the disk stalls", () => {
    const process = new Process(1);
    process.append("1", entry(1));
    process.run(0);
    process.log.stall(500);
    process.append("2", entry(2));
    process.run(499);
    assert.deepEqual(process.calledBack, []);
    process.run(600);
    assert.deepEqual(process.calledBack, ["1", "2"]);
  });

  it("finishes pending appends and snapshots before it closes, and accepts no more", () => {
    const process = new Process(1);
    process.append("1", { ...entry(1), hardState: sampleState(1, 1) });
    process.run();
    process.appends.saveSnapshot(sampleSnapshot(1), () => process.calledBack.push("snapshot"));
    process.append("2", entry(2));
    process.appends.close(() => process.calledBack.push("closed"));
    process.run();
    process.append("3", entry(3));
    process.run();
    assert.deepEqual(process.calledBack, ["1", "2", "snapshot", "closed"]);
    const { snapshot, entries } = process.restart().log.restored;
    assert.equal(snapshot?.metadata.index, 1);
    assert.equal(entryIds(entries), "2/1");
  });

  it("stops at the first disk error, and reports it once", () => {
    const process = new Process(1);
    process.disk.armError("EIO", 0);
    process.append("1", entry(1));
    process.run();
    process.append("2", entry(2));
    process.appends.saveSnapshot(sampleSnapshot(1), () => process.calledBack.push("snapshot"));
    process.run();
    assert.deepEqual(process.calledBack, ["fatal Poisoned"]);
  });

  it("distinguishes a power loss from an error", () => {
    const process = new Process(1);
    process.disk.armPowerLoss(1);
    process.append("1", entry(1));
    process.run();
    assert.deepEqual(process.calledBack, ["power loss"]);
    assert.equal(process.disk.hasPower, false);
  });

  it("fails when too many requests are queued, without a hole in the log", () => {
    const process = new Process(1);
    for (let i = 1; i <= 1_100; i++) process.append(`${i}`, entry(i));
    process.run();
    assert.equal(process.calledBack.length, 1);
    assert.match(process.calledBack[0] ?? "", /^fatal .*too many storage requests/);
    const { entries } = process.restart().log.restored;
    assert.ok(entries.length <= 1_024);
    assert.ok(entries.every(({ index }, i) => index === i + 1));
  });

  it("runs no callback after a crash, even if a callback caused it", () => {
    const process = new Process(1);
    process.appends.append(appendOf(entry(1)), () => {
      process.calledBack.push("1");
      process.log.crash();
    });
    process.append("2", entry(2));
    process.append("commit", { hardState: sampleState(1, 1), responses: response });
    process.appends.saveSnapshot(sampleSnapshot(1), () => process.calledBack.push("snapshot"));
    process.run();
    assert.deepEqual(process.calledBack, ["1"]);
  });

  it("throws a disk error when it opens", () => {
    const process = new Process(1);
    process.append("1", { entries: sampleEntries(1, 30), mustSync: true });
    process.run();
    process.disk.damage("latent", new Prng(1));
    assert.throws(
      () => process.restart(),
      (error) => hasCode(error, "IoFailed"),
    );
  });

  it("preallocates a segment when idle, and then does nothing more", () => {
    const process = new Process(1);
    for (let i = 1; i <= 100; i++) {
      process.append(`${i}`, { entries: [sampleEntry(i)] });
      process.run();
    }
    assert.ok(process.disk.files.list(DIR.wal).some((name) => !name.endsWith(".wal")));
    const before = process.disk.begun;
    process.run();
    assert.equal(process.disk.begun, before);
  });

  it("is deterministic for one seed", () => {
    const record = (): string => {
      const process = new Process("same");
      for (let i = 1; i <= 20; i++)
        process.appends.append(appendOf(entry(i)), () => process.calledBack.push(`${i} at ${process.timeline.nowMs}`));
      process.run();
      return `${process.calledBack.join()} ${process.disk.begun}`;
    };
    assert.equal(record(), record());
  });
});
