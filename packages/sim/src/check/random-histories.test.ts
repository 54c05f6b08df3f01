import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, type Prng } from "@quorate/base";
import type { KeyValue } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import type { Operation } from "../history/history.ts";
import { checkKeyspace } from "./keyspace-check.ts";
import { checkLinearizable } from "./linear-check.ts";
import { replayLog } from "./replay.ts";
import type { Forged, HistoryBuilder } from "./testing/history-builder.ts";
import { randomHistory } from "./testing/random-history.ts";

const HISTORIES = 25;

function draw(prng: Prng): HistoryBuilder {
  return randomHistory(prng, { operations: 150, clients: 1 + prng.below(8), lost: prng.pick([0, 0.05, 0.3]) });
}

/** The key-value pairs in a response. */
function keysIn({ answer }: Operation): KeyValue[] {
  if (answer === undefined || !("response" in answer)) return [];
  const { kvs, prevKvs, prevKv } = answer.response as Partial<Forged>;
  return [...(kvs ?? []), ...(prevKvs ?? []), ...(prevKv === undefined ? [] : [prevKv])];
}

describe("sim/check/random-histories", () => {
  it("accepts correct histories", () => {
    withSeed("random-histories", ({ prng }) => {
      for (let i = 0; i < HISTORIES; i++) {
        const builder = draw(prng);
        assert.deepEqual(checkKeyspace(builder.history, replayLog(builder.log)), []);
      }
    });
  });

  it("finds one wrong byte in any answer", () => {
    withSeed("random-histories", ({ prng }) => {
      let foundWithoutLog = 0;
      for (let i = 0; i < HISTORIES; i++) {
        const builder = draw(prng);
        const seen = builder.operations.flatMap(keysIn);
        if (seen.length === 0) continue;
        const forged = prng.pick(seen);
        forged.value = bytesFromLatin1("never written");
        assert.notEqual(checkKeyspace(builder.history, replayLog(builder.log)).length, 0);
        foundWithoutLog += checkLinearizable(builder.history).length;
      }
      assert.ok(foundWithoutLog > 0, "C2 finds some of them without the log");
    });
  });

  it("finds a wrong revision in the answer to any write", () => {
    withSeed("random-histories", ({ prng }) => {
      for (let i = 0; i < HISTORIES; i++) {
        const builder = draw(prng);
        const writes = builder.operations.filter(({ answer, call }) => answer?.kind === "put" && call.kind === "put");
        if (writes.length === 0) continue;
        const { answer } = prng.pick(writes);
        if (answer?.kind === "put") answer.response.header!.revision += prng.pick([-1, 1]);
        assert.notEqual(checkKeyspace(builder.history, replayLog(builder.log)).length, 0);
      }
    });
  });

  it("finds a write that is missing in the log", () => {
    withSeed("random-histories", ({ prng }) => {
      for (let i = 0; i < HISTORIES; i++) {
        const builder = draw(prng);
        const acknowledged = builder.operations.filter(({ answer }) => answer?.kind === "put");
        if (acknowledged.length === 0) continue;
        const [lost] = prng.pick(acknowledged).proposals;
        const log = builder.log.filter(({ requestId }) => requestId !== lost);
        const rules = checkKeyspace(builder.history, replayLog(log)).map(({ rule }) => rule);
        assert.ok(rules.includes("C1 lost write"), rules.join(", "));
      }
    });
  });
});
