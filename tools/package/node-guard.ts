/**
 * The first lines of the package's files, which name the versions of Node that it needs. They test for the features that
 * the files use, so whatever can run them still does: an older Node that has the features, Bun and Deno.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const { engines } = JSON.parse(readFileSync(join(import.meta.dirname, "../../package.json"), "utf8"));
const MESSAGE = `"Quorate needs Node.js ${engines.node.replace(">=", "")} or later, and this is " + process.version`;
const IS_TOO_OLD = "process.getBuiltinModule === undefined || Map.prototype.getOrInsert === undefined";

/** For a command: one line, without a stack trace. */
export const PROGRAM_GUARD: string = `if (${IS_TOO_OLD}) { console.error(${MESSAGE}); process.exit(1); }\n`;

/** Guards a library if it loads any of Node's modules. Others also run in a browser. */
export function withLibraryGuard(bundle: string): string {
  if (!bundle.includes("process.getBuiltinModule(")) return bundle;
  return `if (${IS_TOO_OLD}) throw new Error(${MESSAGE});\n${bundle}`;
}
