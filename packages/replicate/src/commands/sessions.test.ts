import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Slab } from "@quorate/base";
import { decodeCommand, encodeCommand } from "./command-codec.ts";
import { Sessions } from "./sessions.ts";

describe("replicate/sessions", () => {
  const command = (sequence: number, oldest = 1, runId = 7n): { runId: bigint; sequence: number; oldest: number } => ({
    runId,
    sequence,
    oldest,
  });

  it("admits each command once, in any order", () => {
    const sessions = new Sessions();
    const answers = [2, 1, 2, 3, 1].map((sequence) => sessions.admit(command(sequence)));
    assert.deepEqual(answers, [true, true, false, true, false]);
    assert.equal(sessions.admit(command(1, 1, 8n)), true);
  });

  it("rejects commands older than the oldest pending one, and drops their numbers", () => {
    const sessions = new Sessions();
    for (let sequence = 2; sequence <= 1_000; sequence++) sessions.admit(command(sequence, sequence - 1));
    assert.equal(sessions.admit(command(1)), false);
    assert.equal(JSON.stringify(sessions.list()), '[["7",999,999,1000]]');
  });

  it("continues from a snapshot", () => {
    const sessions = new Sessions();
    sessions.admit(command(5, 4, 2n ** 64n - 1n));
    const other = new Sessions();
    other.admit(command(1));
    other.replace(sessions.list());
    assert.equal(other.admit(command(5, 4, 2n ** 64n - 1n)), false);
    assert.equal(other.admit(command(4, 4, 2n ** 64n - 1n)), true);
    assert.equal(other.admit(command(1)), true);
  });

  it("evicts the least recently used session", () => {
    const sessions = new Sessions();
    for (let runId = 0n; runId < 5_000n; runId++) sessions.admit(command(1, 1, runId));
    assert.equal(sessions.list().length, 1_024);
  });

  it("identifies a command from its log entry", () => {
    const id = { runId: 2n ** 64n - 2n, sequence: 2 ** 40, oldest: 2 ** 40 - 2 ** 20 };
    for (const conditions of [undefined, { id: "\ufeffjob-\u00e9", version: 0 }, { id: "", version: 7 }]) {
      const command = { id, conditions, command: Uint8Array.of(1, 2) };
      assert.deepEqual(decodeCommand(encodeCommand(command, new Slab(64))), command);
    }
    assert.throws(() => decodeCommand(new Uint8Array(3)), RangeError);
  });
});
