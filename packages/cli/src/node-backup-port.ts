/**
 * Lets a member read the backups of --restore-from. Each call that reads files runs in a child process.
 * The member thus never loads the backup code, keeps none of the memory that a restore uses, and stays
 * responsive to its peers.
 */
import { fork } from "node:child_process";
import { join } from "node:path";
import { isBackupProcess } from "@quorate/control";
import type { BackupAccess, BackupCall, BackupPort, MemberRestore } from "@quorate/server";
import { confirmNoBackup } from "./restore-from/node-has-data.ts";

/** This argument makes backup-main.ts serve a member's request instead of a command line. */
export const FOR_MEMBER = "--for-member";

export type ChildRequest =
  | { readonly kind: "findLatest"; readonly request: BackupAccess }
  | { readonly kind: "restore"; readonly request: MemberRestore };

export type ChildMessage =
  | { readonly kind: "log"; readonly level: "info" | "warn"; readonly line: string }
  | { readonly kind: "done"; readonly value: unknown }
  | { readonly kind: "failed"; readonly error: string };

export const backupPort: BackupPort = {
  findLatest: (request, call) =>
    isBackupProcess(request.location)
      ? confirmNoBackup(request.location, call.signal)
      : runChild({ kind: "findLatest", request }, call),
  restore: (request, call) => runChild({ kind: "restore", request }, call),
};

function runChild<T>(request: ChildRequest, { signal, logger }: BackupCall): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const child = fork(join(import.meta.dirname, "backup-main.js"), [FOR_MEMBER], {
      execArgv: [],
      // Windows takes the temporary directory from TEMP instead of TMPDIR.
      env: { ...process.env, TMPDIR: request.request.tempDir, TEMP: request.request.tempDir },
      serialization: "advanced",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    const kill = (): void => void child.kill("SIGKILL");
    let end: Exclude<ChildMessage, { kind: "log" }> | undefined;
    signal.addEventListener("abort", kill);
    child.on("message", (message: ChildMessage) => {
      if (message.kind === "log") return logger[message.level](message.line);
      end = message;
      kill();
    });
    child.on("error", (error) => {
      end ??= { kind: "failed", error: error.message };
      kill();
    });
    child.on("close", (code, killedBy) => {
      signal.removeEventListener("abort", kill);
      if (end?.kind === "done") resolve(end.value as T);
      else reject(new Error(end?.error ?? `its process ended with ${killedBy ?? `exit code ${code}`}`));
    });
    child.send(request);
  });
}
