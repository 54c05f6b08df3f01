/** Prepares a Linux machine for a service: its addresses, the system user, the links to the program, and systemd. */
import { type SpawnSyncOptions, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { hasCode, messageOf } from "@quorate/base";
import { syncPath } from "@quorate/files";
import { Failure, usageError } from "../ctl/failure.ts";
import { ARCHIVE_LINK, archiveFolder, PACKAGE } from "./node-program.ts";

export type Account = { readonly uid: number; readonly gid: number };

const USER = "quorate";
/** systemd looks for a service's program in these folders. */
const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const COMMAND_LINK = "/usr/local/bin/quorate";
/** The member's systemd sandbox hides these folders, so the program must not be installed in them. */
const HIDDEN = /^\/(home|root|tmp|var\/tmp|run\/user)\//;

export function checkSystem(): void {
  if (!existsSync("/run/systemd/system")) throw usageError("this command needs a machine that runs systemd");
  if (process.getuid?.() !== 0) throw usageError("run this command as root, for example with sudo");
}

/**
 * Returns true if this machine has the address. The test binds the address instead of listing the interfaces, because
 * Node omits interfaces whose link is down.
 */
export async function isOwnAddress(address: string): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen(0, address), "listening");
    return true;
  } catch (error) {
    return !hasCode(error, "EADDRNOTAVAIL");
  } finally {
    server.close();
  }
}

export function ensureAccount(): Account {
  const exists = (database: string): boolean => spawnSync("getent", [database, USER], { env: { PATH } }).status === 0;
  if (!exists("passwd")) {
    const group = exists("group") ? ["--gid", USER] : ["--user-group"];
    run(["useradd", "--system", ...group, "--home-dir", "/var/lib/quorate", "--shell", "/usr/sbin/nologin", USER]);
  }
  return { uid: Number(run(["id", "-u", USER])), gid: Number(run(["id", "-g", USER])) };
}

/** Puts `quorate` on the PATH of services. An installed command is never replaced, so this never upgrades a member. */
export async function ensureProgram(account: Account): Promise<void> {
  const archive = archiveFolder();
  const installed = PATH.split(":")
    .map((dir) => join(dir, "quorate"))
    .find((path) => existsSync(path));
  const own = archive === undefined ? join(PACKAGE, "bin/installed.cjs") : join(archive, "quorate");
  const program = realpathSync(installed ?? own);
  if (HIDDEN.test(program))
    throw usageError(`a service cannot run ${program}: unpack the archive in /opt, and run the command from there`);
  try {
    run([program, "version"], { ...account, cwd: "/", env: { PATH } });
  } catch (error) {
    throw new Failure(
      `the user ${USER} cannot run Quorate, so check that everyone can read its files: ${messageOf(error)}`,
    );
  }
  if (installed !== undefined) return;
  if (archive !== undefined && !existsSync(ARCHIVE_LINK)) await link(archive, ARCHIVE_LINK);
  const linked = join(ARCHIVE_LINK, "quorate");
  await link(existsSync(linked) && realpathSync(linked) === program ? linked : own, COMMAND_LINK);
}

/** Creates a symbolic link. The caller has checked that `path` does not exist, or is a dangling link. */
async function link(target: string, path: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true });
  rmSync(path, { force: true });
  symlinkSync(target, path);
  await syncPath(dirname(path));
}

/** Returns systemd's ID for the current run of a service, or undefined if the service has no process. */
export function runIdOf(service: string): string | undefined {
  const property = (name: string): string => systemctl("show", `--property=${name}`, "--value", service);
  return Number(property("MainPID")) > 0 ? property("InvocationID") : undefined;
}

export function systemctl(...args: string[]): string {
  return run(["systemctl", ...args]);
}

function run([program = "", ...args]: readonly string[], options: SpawnSyncOptions = {}): string {
  const env = { ...process.env, PATH };
  const { status, stdout, stderr, error } = spawnSync(program, args, { env, ...options, encoding: "utf8" });
  if (status !== 0) throw new Failure(`${[program, ...args].join(" ")} failed: ${error?.message ?? stderr.trim()}`);
  return stdout;
}
