/**
 * Runs a suite in a mount namespace of its own. No other process sees its mounts, and the kernel removes them with
 * its last process, even if the suite is killed.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { assert } from "@quorate/base";
import { findOnPath, tempFolder } from "@quorate/testkit";

const UNSHARE = ["--mount", "--propagation=private"];
const OUTER_NAMESPACE = "POWER_OUTER_NAMESPACE";
const FOLDER = "POWER_FOLDER";

/** Returns why this machine cannot cut the power of a disk, or undefined if it can. */
export function whyNoPowerCuts(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs Linux with root";
  const missing = ["cc", "losetup", "mkfs.ext4", "mount", "unshare"].find((name) => findOnPath(name) === undefined);
  // As in .ci/skips, only a missing right or kernel feature is a reason to skip.
  if (missing !== undefined) throw new Error(`no ${missing}: run .ci/install system`);
  if (spawnSync("unshare", [...UNSHARE, "true"]).status !== 0) return "needs the right to create a mount namespace";
  const free = spawnSync("losetup", ["--find"], { encoding: "utf8" });
  return free.status === 0 && existsSync(free.stdout.trim()) ? undefined : "needs loop devices";
}

/** Starts this program again in a new namespace, and exits as it does. Returns only in that second process. */
export async function enterMountNamespace(): Promise<void> {
  if (isInside()) return;
  const env = { ...process.env, [OUTER_NAMESPACE]: currentNamespace(), [FOLDER]: tempFolder() };
  const child = spawn("unshare", [...UNSHARE, process.execPath, ...process.argv.slice(1)], { env, stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill("SIGTERM"));
  await once(child, "exit");
  killLeftovers(env[FOLDER]);
  process.exit(child.exitCode ?? 1);
}

/**
 * Kills the processes that an interrupted suite has left, which would keep its loop devices in use. Only the suite's
 * own descendants are in its private namespace, so no other process has a mount below `folder`.
 */
function killLeftovers(folder: string): void {
  assert(!readFileSync("/proc/self/mountinfo", "utf8").includes(folder), "the suite's mounts are private");
  for (const pid of readdirSync("/proc").map(Number).filter(Number.isInteger)) {
    try {
      if (readFileSync(`/proc/${pid}/mountinfo`, "utf8").includes(` ${folder}/`)) process.kill(pid, "SIGKILL");
    } catch {
      // The process has exited.
    }
  }
}

/** The folder for images and mount points. The first process, which sees no mounts in it, removes it at its exit. */
export function scratchFolder(): string {
  const folder = process.env[FOLDER];
  assert(isInside() && folder !== undefined, "disks are used only after enterMountNamespace()");
  return folder;
}

function isInside(): boolean {
  const outer = process.env[OUTER_NAMESPACE];
  return outer !== undefined && outer !== currentNamespace();
}

function currentNamespace(): string {
  return readlinkSync("/proc/self/ns/mnt");
}
