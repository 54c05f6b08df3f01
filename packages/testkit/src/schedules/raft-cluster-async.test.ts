import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { drawSeed, rerun } from "../seed.ts";
import { runSchedule } from "./raft-cluster.ts";
import { drawAsyncOptions, type ScheduleOptions } from "./raft-cluster-options.ts";
import { SafetyViolation } from "./raft-cluster-oracle.ts";

/**
 * How many schedules `npm test` runs. The run before a release takes minutes, longer than the timeout of a test file:
 *
 *     SCHEDULES=10000 node --test packages/testkit/src/schedules/raft-cluster-async.test.ts
 */
const SCHEDULES = 150;
/** Enough schedules to catch vote requests that are sent too early; about one in forty does. */
const SCHEDULES_TO_DETECT = 400;

/** With the order of vote requests that etcd-io/raft uses. */
function drawEarlyRequests(random: Prng): ScheduleOptions {
  const options = drawAsyncOptions(random);
  return { ...options, config: { ...options.config, unsafeEarlyVoteRequests: true } };
}

describe("testkit/raft-cluster-async", () => {
  it("keeps raft's invariants when members crash with unsaved writes", () => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const count = Number(process.env["SCHEDULES"] ?? SCHEDULES);
    let crashes = 0;
    for (let i = 0; i < count; i++) {
      try {
        // The first schedule uses the seed itself, so that a failed schedule can be rerun by its seed.
        crashes += runSchedule(i === 0 ? seed : prng.uint32(), undefined, drawAsyncOptions).crashes;
      } catch (error) {
        throw new Error(`schedule ${i} of ${count}; all of them: ${rerun("raft-cluster-async", seed)}`, {
          cause: error,
        });
      }
    }
    assert.ok(crashes >= count || count < 100, `${crashes} crashes in ${count} schedules`);
  });

  it("detects vote requests that are sent before the candidate's own vote is saved", () => {
    const run = (): void => {
      for (let seed = 1; seed <= SCHEDULES_TO_DETECT; seed++) runSchedule(seed, undefined, drawEarlyRequests);
    };
    assert.throws(
      run,
      ({ cause }) => cause instanceof SafetyViolation && /is elected twice in term/.test(cause.message),
    );
  });
});
