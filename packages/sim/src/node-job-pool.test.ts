import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux } from "@quorate/testkit";
import { Campaign } from "./campaign/campaign.ts";
import type { Failure } from "./campaign/run-seed.ts";
import { JobPool } from "./node-job-pool.ts";
import { STARVED_MS, TOY_KEYS } from "./testing/toy-run.ts";

const JOB = join(import.meta.dirname, "testing/toy-job-main.ts");

type Run = { readonly keys: number; readonly seeds: number; readonly runLimitMs?: number };

async function run({ keys, seeds, runLimitMs = 60_000 }: Run): Promise<readonly Failure[]> {
  const campaign = new Campaign({ from: 1, seeds, stopAtFirst: false, shrinks: false });
  const reported: Failure[] = [];
  const events = { onFailure: (failure: Failure) => reported.push(failure), onShrunk: () => {}, onNotShrunk: () => {} };
  const hint = { workload: { keys } };
  await new JobPool({ campaign, jobMain: JOB, jobs: 2, hint, out: "", runLimitMs }, events).run();
  assert.ok(campaign.isOver);
  assert.deepEqual(reported, campaign.failures);
  return reported;
}

describe("sim/node-job-pool", () => {
  it("kills a run that hangs", async () => {
    const failures = await run({ keys: TOY_KEYS.circles, seeds: 2, runLimitMs: 300 });
    assert.deepEqual(failures.map(({ seed, rule }) => `${seed} ${rule}`).sort(), ["1 process", "2 process"]);
    assert.equal(failures[0]?.sentence, "the process of the run ended: it was killed after 0.3 s of processor time");
  });

  it("does not kill a run that waits for a processor", { skip: skipWithoutLinux("/proc") }, async () => {
    assert.deepEqual(await run({ keys: TOY_KEYS.starves, seeds: 1, runLimitMs: STARVED_MS - 100 }), []);
  });

  it("gives up if every process dies", async () => {
    const failures = await run({ keys: TOY_KEYS.dies, seeds: Infinity });
    assert.ok(failures.length >= 10 && failures.length <= 11, `${failures.length} processes`);
    assert.equal(failures[0]?.sentence, "the process of the run ended: SIGKILL");
  });
});
