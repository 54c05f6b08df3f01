import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Prng } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { HpackDecoder } from "./hpack/decoder.ts";
import { HpackEncoder } from "./hpack/encoder.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { Flag, FrameType } from "./http2/frame.ts";
import { parseRequestHead } from "./request-head.ts";
import { goBlocks, goFields, newGoEncoder } from "./testing/go-headers.ts";
import { BIDI, CLIENT, frame, RawClient } from "./testing/raw-client.ts";
import { isExpiredOnArrival } from "./timeout.ts";

const MAX_LIST_BYTES = 1_000;
const ODD_TIMEOUTS = ["", "u", "1", "1x", "-1S", "1.5S", "123456789u", " 1S", "0n", "1S", "1H"];
const OTHER_FIELDS = [
  ["token", "alice.1"],
  ["token", "carol.1"],
  ["authorization", "alice.1"],
  ["hasleader", "true"],
  ["x-timeout", "1S"],
  ["grpc-timeout", "2S"],
  ["grpc-encoding", "zstd"],
  ["content-type", "text/plain"],
  ["a-bin", "?"],
  ["connection", "close"],
  ["large", "x".repeat(MAX_LIST_BYTES)],
];

/** Most lists are nearly equal, because those are the ones that a cache could confuse. */
function drawFields(prng: Prng): HeaderField[] {
  const timeout = prng.chance(0.2) ? prng.pick(ODD_TIMEOUTS) : `${prng.below(1e8)}${prng.pick(["n", "u", "m"])}`;
  const fields = goFields(prng.chance(0.9) ? BIDI.path : CLIENT.path, timeout);
  fields.push(new HeaderField("token", prng.pick(["alice.1", "carol.1"]), prng.chance(0.1)));
  while (prng.chance(0.3)) {
    const added = prng.chance(0.8) ? [new HeaderField(...prng.pick(OTHER_FIELDS))] : [];
    fields.splice(fields.length - prng.below(4), prng.below(2), ...added);
  }
  return fields;
}

describe("grpc/recent-heads", () => {
  it("parses the headers once while the timeouts churn the table", () => {
    const client = new RawClient();
    for (const [i, block] of goBlocks(BIDI.path, 300).entries())
      client.send(frame(FrameType.Headers, Flag.EndHeaders, 2 * i + 1, block));
    assert.equal(new Set(client.calls.map(({ deadlineMs }) => deadlineMs)).size, 300);
    assert.equal(new Set(client.calls.map(({ metadata }) => metadata)).size, 1);
  });

  it("gives each call what parsing its own headers gives", () => {
    withSeed("recent-heads", ({ prng }) => {
      for (const encoder of [newGoEncoder(), new HpackEncoder()]) {
        const client = new RawClient({ maxHeaderListBytes: MAX_LIST_BYTES, faultBurst: Number.MAX_SAFE_INTEGER });
        const decoder = new HpackDecoder({ tableBytes: 4_096, maxListBytes: MAX_LIST_BYTES });
        const pairs = [];
        for (let id = 1; id < 6_000; id += 2) {
          if (prng.chance(0.005)) encoder.setTableLimit(prng.pick([0, 400, 4_096, 4_096]));
          const block = encoder.encode(drawFields(prng));
          client.send(frame(FrameType.Headers, Flag.EndHeaders, id, block));
          const plain = parseRequestHead(decoder.decode(block, 0, block.length), () => ({ method: true }));
          const call = client.calls.pop();
          const isRefused = plain.isMalformed || plain.refusal !== undefined || isExpiredOnArrival(plain.timeoutMs);
          assert.equal(call === undefined, isRefused, client.why);
          if (call !== undefined) pairs.push([call, plain]);
        }
        // The comparison comes last, so that it also finds a later call that changes an earlier one.
        for (const [call, plain] of pairs)
          assert.deepEqual(
            [call.path, call.deadlineMs, call.metadata.fields],
            [plain.path, plain.timeoutMs, plain.metadata.fields],
          );
      }
    });
  });
});
