/** Loads only the requested program, which is next to this file whether or not it is bundled. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { dispatch } from "./dispatch.ts";
import { type RunKind, runCached } from "./launch/node-cached-program.ts";
import { findChangedInput } from "./launch/node-exact-input.ts";
import { resetHeapFlags } from "./launch/node-heap-flags.ts";
import { nameProcess } from "./launch/node-process-name.ts";
import { relaunchWith } from "./launch/node-relaunch.ts";
import { exitOnUnhandledSignals } from "./launch/node-termination.ts";
import { ignoreUserSignals } from "./launch/node-user-signals.ts";

/** These commands never connect to a cluster, so a code cache saved after them would lack the client's code. */
const LOCAL = /^(--help|-h|help|version|completion|dev)$/;
const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

/** Starts the program. Unless it is a client command, the process may first be relaunched with `nodeFlags`. */
export function launch(nodeFlags?: () => readonly string[]): void {
  ignoreUserSignals();
  resetHeapFlags();
  const { program, words } = dispatch(process.argv.slice(2), {
    command: process.argv[1],
    writeOut: process.env["ETCDCTL_WRITE_OUT"],
  });
  const problem = findChangedInput(program === "server" ? "ETCD_" : "ETCDCTL_");
  if (problem !== undefined) {
    process.stderr.write(`Error: ${problem}\n`);
    process.exitCode = EXIT_USAGE;
    return;
  }
  const main = join(import.meta.dirname, `${program}-main`);
  // A client command sets its own process title, because some of them take a password as a plain argument.
  if (program !== "ctl" && program !== "etcdctl") {
    if (nodeFlags !== undefined) relaunchWith(nodeFlags());
    nameProcess();
    process.argv.splice(2, process.argv.length, ...words);
  }
  if (process.pid === 1) exitOnUnhandledSignals();
  const script = `${main}.script.js`;
  const run = existsSync(script)
    ? runCached(script, runKindOf(program, words))
    : import(pathToFileURL(`${main}.js`).href);
  void run.catch(reportUnloadableAddon);
}

function runKindOf(program: string, words: readonly string[]): RunKind {
  if (program === "server") return "member";
  return words.some((word) => LOCAL.test(word)) ? "other command" : "typical command";
}

/**
 * Reports a native addon that cannot be loaded, without a stack trace that would bury the cause. Rethrows other errors.
 */
function reportUnloadableAddon(error: NodeJS.ErrnoException): void {
  if (error.code !== "ERR_DLOPEN_FAILED") throw error;
  process.stderr.write(`Error: ${error.message}\n`);
  process.exitCode = EXIT_FAILED;
}
