/** Checks what LMDB needs from the system to open a file, because lmdb 3.5 crashes when an open fails. */
import { accessSync, closeSync, constants, existsSync, openSync, writeFileSync } from "node:fs";
import { hasCode, messageOf } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import { checkAddressSpace } from "./node-address-space.ts";

const KIB = 1024;
/** LMDB needs one descriptor for the lock file, and two for the data file. */
const DESCRIPTORS = 3;
/**
 * The initial size of LMDB's lock file, which is enough for 125 readers. The file is filled with zeros to allocate its
 * disk blocks. LMDB maps the file, and touching an unallocated block on a full disk would raise SIGBUS.
 */
const LOCK_BYTES = 8 * KIB;

/** @throws StorageError `IoFailed` */
export function checkCanOpen(file: string, mapSizeBytes: number, mode: number): void {
  checkAddressSpace(file, mapSizeBytes);
  const lock = `${file}-lock`;
  attempt(lock, () => {
    // Do not open an existing lock file. Closing any descriptor of a file drops the process's POSIX locks on the file.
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

/**
 * Runs a file operation, and adds the remedy to its error.
 * @throws StorageError `IoFailed`
 */
export function attempt<T>(path: string, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    const message = `${path} cannot be opened: ${messageOf(error)}${remedyFor(error)}`;
    throw new StorageError("IoFailed", message, { path }, error);
  }
}

function remedyFor(error: unknown): string {
  // The member or command adds the remedy to every EACCES, with `denialAdvice`.
  if (hasCode(error, "EACCES")) return "";
  if (hasCode(error, "EPERM")) return "; give the member's user permission to read and write it (chown or chmod)";
  if (hasCode(error, "EMFILE") || hasCode(error, "ENFILE")) return "; raise the limit of open files (ulimit -n)";
  return "; check that its disk is writable, has free space and is not failing";
}
