import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ConcurrencyLimit } from "./concurrency-limit.ts";

const LONG_MS = 60_000;

describe("server/peers/concurrency-limit", () => {
  it("runs waiting tasks in order, also after a failure, and drops those that are too many or too late", async () => {
    const limit = new ConcurrencyLimit(1, 2);
    const ran: string[] = [];
    const run = (key: string, waitMs: number, name: string) => limit.run(key, waitMs, async () => ran.push(name));
    let fail = (_error: Error): void => {};
    const first = limit.run(
      "a",
      LONG_MS,
      () =>
        new Promise((_, reject) => {
          fail = reject;
        }),
    );
    assert.equal(await run("a", 1, "late"), undefined);
    const waiting = [run("a", LONG_MS, "second"), run("a", LONG_MS, "third")];
    assert.equal(await run("a", LONG_MS, "too many"), undefined);
    await run("b", LONG_MS, "other key");
    fail(new Error("failed"));
    await assert.rejects(first, /failed/);
    await Promise.all(waiting);
    await run("a", 1, "afterwards");
    assert.deepEqual(ran, ["other key", "second", "third", "afterwards"]);
  });
});
