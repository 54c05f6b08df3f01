/**
 * Enables a mutant in the process that imports this file:
 *
 *     MUTANT=wal-cut-unsynced node --import ./packages/sim/dist/mutants/node-register-mutant.js \
 *       packages/sim/dist/sim-main.js --seed 5
 *
 * The process fails if the mutant is unknown, does not apply, or patches a module that was never loaded, because its
 * result would then mean nothing.
 */
import { register } from "node:module";
import { findMutant } from "./catalogue.ts";
import { type Mutant, type Patch, patchesOf } from "./mutant.ts";
import type { HookData } from "./node-mutant-hooks.ts";

/** Neither "all seeds passed" nor "a seed failed". */
const EXIT_MUTANT_NOT_RUN = 70;

const name = process.env["MUTANT"] ?? "";
const mutant = findMutant(name);
if (mutant === undefined)
  throw new Error(`MUTANT=${name} is none of the mutants in packages/sim/src/mutants/catalogue`);
enable(mutant);

function enable(mutant: Mutant): void {
  const patches = patchesOf(mutant);
  const data: HookData = { patches: byUrl(patches), footers: footersOf(patches) };
  register(new URL("./node-mutant-hooks.js", import.meta.url), { data });
  const running = new Set<string>();
  Object.defineProperty(globalThis, Symbol.for("quorate.mutated"), { value: running });
  process.on("exit", () => {
    const missing = [...new Set(patches.map(({ module }) => module))].filter((module) => !running.has(module));
    if (missing.length === 0) return;
    process.stderr.write(`the mutant ${name} did not run: nothing loaded ${missing.join(", ")}\n`);
    process.exitCode = EXIT_MUTANT_NOT_RUN;
  });
}

function byUrl(patches: readonly Patch[]): Map<string, Patch[]> {
  const found = new Map<string, Patch[]>();
  for (const patch of patches) {
    const url = urlOf(patch);
    found.set(url, [...(found.get(url) ?? []), patch]);
  }
  return found;
}

/** Each module records that it was loaded, because the loader's thread cannot be queried at exit. */
function footersOf(patches: readonly Patch[]): Map<string, string> {
  const footer = (module: string): string =>
    `globalThis[Symbol.for("quorate.mutated")].add(${JSON.stringify(module)});`;
  return new Map(patches.map((patch) => [urlOf(patch), footer(patch.module)]));
}

/** The module's real path in its sibling package: Node resolves the links in node_modules. */
function urlOf({ module }: Patch): string {
  return new URL(`../../../${module}`, import.meta.url).href;
}
