import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { StatusCode } from "@quorate/base";
import { LeaderStreams } from "./open-streams.ts";

class Stream {
  isFinished = false;
  onCancel: (() => void) | undefined = undefined;
  readonly failures: StatusCode[] = [];
  fail(code: StatusCode): void {
    this.failures.push(code);
  }
}

describe("api/open-streams", () => {
  it("forgets streams that have ended, so that they do not pile up between polls", () => {
    const streams = new LeaderStreams();
    const open = Array.from({ length: 10 }, () => new Stream());
    for (const stream of open) streams.add(stream);
    for (let i = 0; i < 10_000; i++) streams.add(Object.assign(new Stream(), { isFinished: true }));
    assert.ok(streams.size <= 64 + 10);
    for (let i = 0; i < 3; i++) streams.poll(false);
    assert.deepEqual(
      open.map(({ failures }) => failures.length),
      open.map(() => 1),
    );
    assert.equal(streams.size, 0);
  });

  it("does not count an earlier time without a leader against a new stream", () => {
    const streams = new LeaderStreams();
    for (let i = 0; i < 3; i++) streams.poll(false);
    const stream = new Stream();
    streams.add(stream);
    streams.poll(false);
    assert.deepEqual(stream.failures, []);
  });
});
