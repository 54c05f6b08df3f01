/**
 * Bundles the client commands, which must start almost as fast as Node itself. The launcher is CommonJS, because
 * Node's loader of ES modules alone takes a quarter of its start. The commands are one script with commander inside, so
 * that V8's code cache covers everything (cli/src/launch/node-cached-program.ts runs it).
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { PROGRAM_GUARD } from "./node-guard.ts";

/** Loaded on first use: most commands need neither TLS nor compression nor child processes. */
const LAZY = /^node:(tls|crypto|zlib|dns\/promises|os|child_process)$/;
/** The global `performance` would load nine modules for the one function that is used. */
const SCRIPT_START = `((meta) => {
"use strict";
const __dirname = meta.dirname;
const performance = { now: () => process.uptime() * 1000 };
const require = (name) =>
  ${LAZY}.test(name) ? new Proxy({}, { get: (_, key) => process.getBuiltinModule(name)[key] }) : process.getBuiltinModule(name);`;

/** Returns the text of each file by its name. `compiled` gives the path of a module of `cli`. */
export async function bundleCommands(root: string, compiled: (name: string) => string): Promise<[string, string][]> {
  const asScript = { banner: { js: SCRIPT_START }, footer: { js: "})" }, minify: true, lineLimit: 200 };
  return [
    ["launch.cjs", await bundle(compiled("node-launch"), { banner: { js: `"use strict";\n${PROGRAM_GUARD}` } })],
    ["ctl-main.script.js", await bundle(compiled("ctl-main"), asScript)],
    ["etcdctl-main.script.js", await bundle(compiled("etcdctl-main"), asScript)],
    ["commander.LICENSE", readFileSync(join(root, "node_modules/commander/LICENSE"), "utf8")],
  ];
}

async function bundle(entry: string, options: BuildOptions = {}): Promise<string> {
  const { outputFiles } = await build({
    ...options,
    entryPoints: [entry],
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node26",
    define: { "import.meta.dirname": "__dirname" },
    logLevel: "warning",
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}
