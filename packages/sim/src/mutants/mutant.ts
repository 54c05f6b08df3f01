/**
 * A mutant is a known bug that is injected on purpose, to check that the simulator finds it. It is a text patch,
 * applied to a module while a simulator process loads it. Mutants are not part of the product: only the loader
 * hooks in this folder enable them, and no product package may import those.
 */
import type { PlanHint } from "../plan/plan-hint.ts";

/** `find` must occur exactly once in the module; differences in white space are ignored. */
export type Patch = {
  /** A source file by package and path: "storage/src/wal/wal.ts". */
  readonly module: string;
  readonly find: string;
  readonly replace: string;
};

/** What a mutant runs in: a whole cluster of the server, only testkit's raft members, or the library's replicas. */
export type Arena = "cluster" | "raft" | "replicate";

/** Most mutants are one patch; `also` has any others. */
export type Mutant = Patch & {
  /** In kebab-case, unique. */
  readonly name: string;
  /** Whose bug it was, and what went wrong, in one sentence. */
  readonly bug: string;
  /** The rule that should catch it, as docs/internals/testing.md names it. */
  readonly expects: string;
  /** Default: "cluster". "raft" is for bugs that need features which whole members do not use. */
  readonly arena?: Arena;
  readonly also?: readonly Patch[];
  /** Plan options that expose the bug; the rest is drawn as usual. */
  readonly hint?: PlanHint;
  /** The same for the arena `replicate`: a `PlanHint` of its schedules. */
  readonly scheduleHint?: object;
  /** The seed to start from, if the first seeds do not find the bug. It only saves time. */
  readonly firstSeed?: number;
};

export function patchesOf(mutant: Mutant): readonly Patch[] {
  return [mutant, ...(mutant.also ?? [])];
}
