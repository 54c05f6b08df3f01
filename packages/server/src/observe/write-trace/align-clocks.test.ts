import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { alignClocks, type TimedMessage } from "./align-clocks.ts";

describe("server/observe/write-trace/align-clocks", () => {
  it("takes the middle of the fastest messages in each direction", () => {
    // The clock of member 2 is 5,000 ahead. The transits take 900, 100 and 300.
    const messages = [
      { from: 1n, to: 2n, sentUs: 0, receivedUs: 5_900 },
      { from: 1n, to: 2n, sentUs: 1_000, receivedUs: 6_100 },
      { from: 2n, to: 1n, sentUs: 7_000, receivedUs: 2_300 },
      { from: 1n, to: 3n, sentUs: 0, receivedUs: 7 },
    ];
    assert.deepEqual(Object.fromEntries(alignClocks(1n, messages)), {
      1: { offsetUs: 0, uncertaintyUs: 0 },
      2: { offsetUs: 4_900, uncertaintyUs: 200 },
    });
  });

  it("bounds the true offsets, and lets no message arrive before it is sent", () => {
    withSeed("align-clocks", ({ prng: random }) => {
      for (let round = 0; round < 200; round++) {
        const offsets = [0, ...Array.from({ length: 4 }, () => random.below(1e9) - 5e8)];
        const messages: TimedMessage[] = [];
        const send = (from: number, to: number): void => {
          const atUs = random.below(1e6);
          const times = { sentUs: atUs + offsets[from]!, receivedUs: atUs + random.below(5_000) + offsets[to]! };
          messages.push({ from: BigInt(from), to: BigInt(to), ...times });
        };
        // A ring, so that most members are related only through others.
        for (const i of offsets.keys()) send(i, (i + 1) % offsets.length);
        for (let i = random.below(8); i > 0; i--) send(random.below(offsets.length), random.below(offsets.length));
        const aligned = alignClocks(0n, messages);
        for (const [i, offset] of offsets.entries()) {
          const { offsetUs, uncertaintyUs } = aligned.get(BigInt(i))!;
          assert.ok(Math.abs(offsetUs - offset) <= uncertaintyUs);
        }
        for (const { from, to, sentUs, receivedUs } of messages)
          assert.ok(sentUs - aligned.get(from)!.offsetUs <= receivedUs - aligned.get(to)!.offsetUs);
      }
    });
  });
});
