/**
 * Replaces the process with one that has more of Node's flags. Its arguments and environment stay the same. The flags
 * only make a member faster, so it continues without them if the replacement would lose anything.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { platformOf } from "@quorate/base";
import { relaunchFlags } from "./relaunch.ts";

/** Node 22.15 and later have it. */
type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never;

const O_CLOEXEC = 0o2000000;
const STDERR = 2;

export function relaunchWith(wanted: readonly string[]): void {
  const { execve } = process as { execve?: Execve };
  const { argv, argv0, env, execArgv, execPath } = process;
  if (execve === undefined || !platformOf(process.platform).hasExec || process.send !== undefined) return;
  try {
    const flags = relaunchFlags(wanted, {
      execArgv,
      nodeOptions: env["NODE_OPTIONS"] ?? "",
      descriptors: descriptors(),
    });
    // The path that the command was called with names the process. By default, early versions pass no environment.
    if (flags !== undefined) execve(execPath, [argv0, ...flags, "--", ...argv.slice(1)], env);
  } catch {
    // Node's permission model does not allow it.
  }
}

/** Node marks inherited descriptors, such as the 3 of `--config-file /dev/fd/3`, to be closed by `execve`. */
function descriptors(): string[] {
  if (platformOf(process.platform).isLinux) return readdirSync("/proc/self/fd").flatMap(targetIfClosed);
  // Other systems do not tell them from Node's own, so only those count that the configuration names.
  return [...process.argv, ...Object.values(process.env)].flatMap((text) => text?.match(/\/dev\/fd\/\d+/g) ?? []);
}

function targetIfClosed(descriptor: string): string[] {
  if (Number(descriptor) <= STDERR) return [];
  try {
    const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, "latin1"))?.[1] ?? "";
    return Number.parseInt(flags, 8) & O_CLOEXEC ? [readlinkSync(`/proc/self/fd/${descriptor}`)] : [];
  } catch {
    // It was the descriptor of the listing.
    return [];
  }
}
