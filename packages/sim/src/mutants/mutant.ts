/**
 * What a mutant is: a bug that somebody once had, put into our own code on purpose, to see whether the simulator finds it. It is text
 * that is exchanged in a compiled module while a process of the simulator loads it. Nothing of it is in any product: without the hooks of
 * this folder, which no product package may import, it cannot be switched on.
 */
import type { PlanHint } from "../run/plan-hint.ts";

/** `find` must occur exactly once in the module; any run of white space in it stands for any other. */
export type Patch = {
  /** A compiled file by package and path: "storage/dist/wal/wal.js". */
  readonly module: string;
  readonly find: string;
  readonly replace: string;
};

/** Where a mutant is hunted: whole members with disks, clients and networks, or the raft members of testkit alone. */
export type Arena = "cluster" | "raft";

/** A bug is one patch, and seldom takes more. */
export type Mutant = Patch & {
  /** In kebab-case, unique. */
  readonly name: string;
  /** Whose bug it was, and what went wrong, in one sentence. */
  readonly bug: string;
  /** The rule that should catch it, as docs/reliability.md names it. */
  readonly expects: string;
  /** Where it is hunted: in the cluster, unless the bug needs what members do not do there. */
  readonly arena?: Arena;
  readonly also?: readonly Patch[];
  /** What a plan should have so that the bug can show; the rest is drawn as ever. */
  readonly hint?: PlanHint;
  /** Where its hunt begins: a seed that has found it, if the first ones do not. Only saves time. */
  readonly firstSeed?: number;
};

export function patchesOf(mutant: Mutant): readonly Patch[] {
  return [mutant, ...(mutant.also ?? [])];
}
