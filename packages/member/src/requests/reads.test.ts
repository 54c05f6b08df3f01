import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { MAX_PENDING_READS, RETRY_READ_INDEX_MS, Reads } from "./reads.ts";

const TIMEOUT_MS = 7_000;

/** Reads, and their member's handling of the results. */
class Lab {
  readonly asked: bigint[] = [];
  readonly confirmed: number[] = [];
  readonly failed: number[] = [];
  readonly reads: Reads<number>;

  constructor() {
    let lastId = 0n;
    this.reads = new Reads<number>(TIMEOUT_MS, { next: () => ++lastId });
  }

  startRound(nowMs: number): void {
    const id = this.reads.startRound(nowMs);
    if (id !== undefined) this.asked.push(id);
  }

  applied(index: number): void {
    for (const { waiter } of this.reads.applied(index)) this.confirmed.push(waiter);
  }

  /** A tick, and what follows it in the same step. */
  tick(nowMs: number): void {
    for (const { waiter } of this.reads.tick(nowMs)) this.failed.push(waiter);
    this.startRound(nowMs);
  }
}

describe("member/requests/reads", () => {
  it("lets all who wait share a round, and those who come during it wait for the next", () => {
    const lab = new Lab();
    const { reads, asked, confirmed } = lab;
    reads.add(1, 0);
    reads.add(2, 0);
    lab.startRound(0);
    reads.add(3, 1);
    lab.startRound(1);
    assert.deepEqual(asked, [1n]);
    reads.answered(1n, 10);
    lab.applied(9);
    assert.deepEqual(confirmed, [], "not before what the answer names is applied");
    lab.applied(10);
    assert.deepEqual(confirmed, [1, 2]);
    lab.startRound(2);
    assert.deepEqual(asked, [1n, 2n]);
    reads.answered(1n, 10);
    lab.applied(10);
    assert.deepEqual(confirmed, [1, 2], "an answer to an earlier round is none to this one");
    reads.answered(2n, 10);
    lab.applied(10);
    assert.deepEqual(confirmed, [1, 2, 3]);
  });

  it("asks again under a new id", () => {
    const lab = new Lab();
    const { reads, asked, confirmed } = lab;
    reads.add(1, 0);
    lab.startRound(0);
    lab.tick(RETRY_READ_INDEX_MS - 1);
    assert.deepEqual(asked, [1n]);
    lab.tick(RETRY_READ_INDEX_MS);
    assert.deepEqual(asked, [1n, 2n]);
    assert.equal(reads.slowRounds, 1);
    lab.applied(5);
    assert.deepEqual(confirmed, []);
    reads.askAgain();
    lab.startRound(RETRY_READ_INDEX_MS + 1);
    assert.deepEqual(asked, [1n, 2n, 3n]);
    reads.answered(3n, 5);
    reads.askAgain();
    lab.startRound(RETRY_READ_INDEX_MS + 2);
    assert.equal(asked.length, 3, "what is answered needs no asking");
    lab.applied(5);
    assert.deepEqual(confirmed, [1]);
  });

  it("gives up on reads that waited too long, in a round and outside", () => {
    const lab = new Lab();
    const { reads, failed } = lab;
    reads.add(1, 0);
    lab.startRound(0);
    reads.add(2, 10);
    lab.tick(TIMEOUT_MS - 1);
    assert.deepEqual(failed, []);
    lab.tick(TIMEOUT_MS);
    assert.deepEqual(failed, [1]);
    lab.startRound(TIMEOUT_MS);
    lab.tick(TIMEOUT_MS + 10);
    assert.deepEqual(failed, [1, 2]);
  });

  it("refuses more than it has room for", () => {
    const { reads } = new Lab();
    for (let i = 0; i < MAX_PENDING_READS; i++) assert.ok(reads.add(i, 0));
    assert.ok(!reads.add(MAX_PENDING_READS, 0));
    assert.equal(reads.takeAll().length, MAX_PENDING_READS);
  });

  it("answers each read once, and none on the word of a round that was asked before it came", () => {
    withSeed("member/src/requests/reads", ({ prng }) => {
      const lab = new Lab();
      const { reads, asked, confirmed, failed } = lab;
      /** How many rounds had been asked for when a read came. */
      const askedBefore: number[] = [];
      let newestAnswered = 0;
      let nowMs = 0;
      for (let i = 0; i < 5_000; i++) {
        nowMs += prng.below(50);
        const dice = prng.below(6);
        if (dice === 0) {
          askedBefore.push(asked.length);
          reads.add(askedBefore.length - 1, nowMs);
        } else if (dice === 1) lab.startRound(nowMs);
        else if (dice === 2 && asked.length > 0) {
          const answered = asked.length - prng.below(Math.min(3, asked.length));
          newestAnswered = Math.max(newestAnswered, answered);
          reads.answered(BigInt(answered), i);
        } else if (dice === 3) {
          const before = confirmed.length;
          lab.applied(i);
          for (const read of confirmed.slice(before)) assert.ok(askedBefore[read]! < newestAnswered);
        } else if (dice === 4) lab.tick(nowMs);
        else if (prng.chance(0.1)) reads.askAgain();
      }
      const rest = reads.takeAll().map(({ waiter }) => waiter);
      const all = [...confirmed, ...failed, ...rest].sort((a, b) => a - b);
      assert.deepEqual(
        all,
        askedBefore.map((_, i) => i),
      );
    });
  });

  it("takes a late response to an earlier request of the round, but none to that of an earlier round", () => {
    const lab = new Lab();
    lab.reads.add(1, 0);
    lab.startRound(0);
    lab.tick(RETRY_READ_INDEX_MS);
    lab.reads.add(2, RETRY_READ_INDEX_MS);
    for (const id of [1n, 2n]) {
      lab.reads.answered(id, 5);
      lab.applied(5);
      lab.startRound(RETRY_READ_INDEX_MS);
      assert.deepEqual(lab.confirmed, [1]);
    }
  });
});
