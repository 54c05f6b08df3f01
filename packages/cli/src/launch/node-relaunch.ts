/**
 * Re-executes the process with additional Node flags, and with the same arguments and environment. The flags only make
 * a member faster. So the relaunch is skipped if the new process would lose something, such as an inherited file
 * descriptor.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { platformOf } from "@quorate/base";
import { relaunchFlags } from "./relaunch.ts";

const O_CLOEXEC = 0o2000000;
const STDERR = 2;

export function relaunchWith(wanted: readonly string[]): void {
  const { argv, argv0, env, execArgv, execPath, execve } = process;
  if (execve === undefined || !platformOf(process.platform).hasExec || process.send !== undefined) return;
  try {
    const flags = relaunchFlags(wanted, {
      execArgv,
      nodeOptions: env["NODE_OPTIONS"] ?? "",
      descriptors: descriptors(),
    });
    // `argv0` preserves the process name.
    if (flags !== undefined) execve(execPath, [argv0, ...flags, "--", ...argv.slice(1)], env);
  } catch {
    // Node's permission model forbids `execve`, so continue in this process.
  }
}

/**
 * Lists the open files that `execve` would close. Node sets close-on-exec even on inherited descriptors, such as
 * descriptor 3 in `--config-file /dev/fd/3`.
 */
function descriptors(): string[] {
  if (platformOf(process.platform).isLinux) return readdirSync("/proc/self/fd").flatMap(targetIfClosed);
  // Other systems cannot tell inherited descriptors from Node's own, so look for /dev/fd/N in the configuration.
  return [...process.argv, ...Object.values(process.env)].flatMap((text) => text?.match(/\/dev\/fd\/\d+/g) ?? []);
}

function targetIfClosed(descriptor: string): string[] {
  if (Number(descriptor) <= STDERR) return [];
  try {
    const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, "latin1"))?.[1] ?? "";
    return Number.parseInt(flags, 8) & O_CLOEXEC ? [readlinkSync(`/proc/self/fd/${descriptor}`)] : [];
  } catch {
    // This was the descriptor that listed /proc/self/fd, which is closed by now.
    return [];
  }
}
