/**
 * Orders the steps of the start `restore`. The members first agree on what to do. If this member is to join, and the
 * cluster disappears during that join, they must agree again.
 */
import { assert } from "@quorate/base";
import type { Admission } from "../join/join.ts";
import type { JoinRuntime } from "../join/ports.ts";
import type { RestoreVerdict } from "../restore/agreement.ts";
import { untilClusterIsGone } from "../restore/join-guard.ts";

/** A step that fails reports that to its owner, and never calls back. */
export type RestoreSteps = {
  /** Runs a `RestoreAgreement`, and installs or discards the staged directory as its verdict says. */
  readonly agree: (done: (verdict: RestoreVerdict) => void) => void;
  /** Absent without --join. `run` must reach the cluster through the runtime that it is given. */
  readonly join?: {
    readonly runtime: JoinRuntime;
    readonly run: (runtime: JoinRuntime, done: (admission: Admission) => void) => void;
  };
};

/** After `restored`, the data directory is complete. */
export type RestoreOutcome = "restored" | "bootstrap" | Admission;

export function restoreOrJoin(steps: RestoreSteps, done: (outcome: RestoreOutcome) => void): void {
  const { agree, join } = steps;
  agree((verdict) => {
    if (verdict === "install") return done("restored");
    if (verdict === "bootstrap") return done("bootstrap");
    assert(join !== undefined, "only a member with --join is told to join");
    const agreeAgain = (): void => restoreOrJoin(steps, done);
    join.run(untilClusterIsGone(join.runtime, agreeAgain), done);
  });
}
