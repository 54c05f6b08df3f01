/**
 * The first lines of the package's files, which name the versions of Node that it needs. They test for the features that
 * the files use, so whatever can run them still does: an older Node that has the features, Bun and Deno.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const { engines } = JSON.parse(readFileSync(join(import.meta.dirname, "../../../package.json"), "utf8"));
const MESSAGE = `"Quorate needs Node.js ${engines.node.replace(">=", "")} or later, and this is " + process.version`;
/** Jest has a `require` of its own, which may lack what Node's can do. */
const IN_JEST = '"In Jest, load this part of Quorate with import, and set NODE_OPTIONS=--experimental-vm-modules"';
const IS_TOO_OLD = "process.getBuiltinModule === undefined || ArrayBuffer.prototype.transfer === undefined";

/** For a command: one line, without a stack trace. */
export const PROGRAM_GUARD: string = `if (${IS_TOO_OLD}) { console.error(${MESSAGE}); process.exit(1); }\n`;

/** Guards a library if it loads any of Node's modules. Others also run in a browser. */
export function withLibraryGuard(bundle: string): string {
  if (!bundle.includes("process.getBuiltinModule(")) return bundle;
  return `if (${IS_TOO_OLD}) throw new Error(${MESSAGE});\n${bundle}`;
}

/** A CommonJS file that exports an ES module. */
export function requiring(path: string): string {
  return `try {
  module.exports = require("${path}");
} catch (cause) {
  if (cause.code !== "ERR_REQUIRE_ESM" || process.features.require_module) throw cause;
  if (process.env.JEST_WORKER_ID !== undefined) throw Object.assign(new Error(${IN_JEST}, { cause }), { code: cause.code });
  throw Object.assign(new Error(${MESSAGE}, { cause }), { code: cause.code });
}
`;
}
