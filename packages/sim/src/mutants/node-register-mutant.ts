/**
 * Enables a mutant in the process that imports this file:
 *
 *     MUTANT=wal-cut-unsynced node --import ./packages/sim/src/mutants/node-register-mutant.ts \
 *       packages/sim/src/sim-main.ts --seed 5
 *
 * Modules are patched as they are loaded, and the files do not change. The process fails if the mutant is unknown,
 * does not apply, or patches a module that was never loaded, because its result would then mean nothing.
 */
import { registerHooks } from "node:module";
import { findMutant } from "./catalogue.ts";
import { type Mutant, type Patch, patchesOf } from "./mutant.ts";
import { patched } from "./patch.ts";

/** Neither "all seeds passed" nor "a seed failed". */
const EXIT_MUTANT_NOT_RUN = 70;

const name = process.env["MUTANT"] ?? "";
const mutant = findMutant(name);
if (mutant === undefined)
  throw new Error(`MUTANT=${name} is none of the mutants in packages/sim/src/mutants/catalogue`);
enable(mutant);

function enable(mutant: Mutant): void {
  const byUrl = Map.groupBy(patchesOf(mutant), urlOf);
  const unused = new Set(patchesOf(mutant).map(({ module }) => module));
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      const patches = byUrl.get(url);
      if (patches === undefined) return loaded;
      const text = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
      const source = patched(text, patches);
      for (const { module } of patches) unused.delete(module);
      return { ...loaded, source };
    },
  });
  process.on("exit", () => {
    if (unused.size === 0) return;
    process.stderr.write(`the mutant ${name} did not run: nothing loaded ${[...unused].join(", ")}\n`);
    process.exitCode = EXIT_MUTANT_NOT_RUN;
  });
}

/** The module's real path in its sibling package: Node resolves the links in node_modules. */
function urlOf({ module }: Patch): string {
  return new URL(`../../../${module}`, import.meta.url).href;
}
