/** Checks what LMDB needs from the system to open a file, because lmdb 3.5 crashes when an open fails. */
import { accessSync, closeSync, constants, existsSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { hasCode, messageOf } from "@quorate/base";
import { StorageError } from "../errors.ts";

const KIB = 1024;
const MIB: number = KIB * KIB;
/** The lock file, and the data file twice. */
const DESCRIPTORS = 3;
/** LMDB maps its lock file, which is SIGBUS on a full disk unless the blocks exist. This size fits 125 readers. */
const LOCK_BYTES = 8 * KIB;

/** @throws StorageError `IoFailed` */
export function checkCanOpen(file: string, mapSizeBytes: number, mode: number): void {
  checkAddressSpace(file, mapSizeBytes);
  const lock = `${file}-lock`;
  attempt(lock, () => {
    // Closing a descriptor of an existing one would drop this process's locks on it.
    if (existsSync(lock)) accessSync(lock, constants.R_OK | constants.W_OK);
    else writeFileSync(lock, new Uint8Array(LOCK_BYTES), { mode });
  });
  const descriptors: number[] = [];
  try {
    for (let i = 0; i < DESCRIPTORS; i++)
      attempt(file, () => descriptors.push(openSync(file, constants.O_RDWR | constants.O_CREAT, mode)));
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor);
  }
}

/** Only Linux reports the limit. @throws StorageError `IoFailed` */
export function checkAddressSpace(file: string, neededBytes: number): void {
  const limit = numberIn("/proc/self/limits", /^Max address space +(\d+)/m);
  const used = limit === undefined ? undefined : numberIn("/proc/self/status", /^VmSize:\s+(\d+) kB/m);
  if (limit === undefined || used === undefined || used * KIB + neededBytes <= limit) return;
  throw new StorageError(
    "IoFailed",
    `${file} cannot be opened: the process needs ${Math.ceil((used * KIB + neededBytes) / MIB)} MiB of address space to map it, and is limited to ` +
      `${Math.floor(limit / MIB)} MiB; raise the limit (ulimit -v, or LimitAS of systemd), or lower --quota-backend-bytes`,
    { path: file },
  );
}

/** Runs a file operation, and adds the remedy to its error. @throws StorageError `IoFailed` */
export function attempt<T>(path: string, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    const message = `${path} cannot be opened: ${messageOf(error)}; ${remedyFor(error)}`;
    throw new StorageError("IoFailed", message, { path }, error);
  }
}

function remedyFor(error: unknown): string {
  if (hasCode(error, "EACCES") || hasCode(error, "EPERM"))
    return "give the member's user permission to read and write it (chown or chmod)";
  if (hasCode(error, "EMFILE") || hasCode(error, "ENFILE")) return "raise the limit of open files (ulimit -n)";
  return "check that its disk is writable, has free space and is not failing";
}

function numberIn(path: string, pattern: RegExp): number | undefined {
  try {
    const digits = pattern.exec(readFileSync(path, "latin1"))?.[1];
    return digits === undefined ? undefined : Number(digits);
  } catch {
    return undefined;
  }
}
