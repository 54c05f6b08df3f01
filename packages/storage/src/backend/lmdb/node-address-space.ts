/** Measures the address space that the process has left, because LMDB crashes if it cannot map a file. */
import { readFileSync, statSync } from "node:fs";
import { StorageError } from "../../errors.ts";
import { minMapBytes, THREADS_ADDRESS_BYTES } from "./map-size.ts";

const KIB = 1024;
const MIB: number = KIB * KIB;
/**
 * The stack is at the top of the address space, so its address shows how large that space is. A sandbox may report a
 * fake address, so any address below this minimum is ignored.
 */
const MIN_STACK_ADDRESS = 2 ** 38;
/**
 * Matches the stack's address, which is field 28 of /proc/self/stat. Fields are counted from the ")" that ends the
 * command name, because the name itself may contain spaces and parentheses.
 */
const STACK_ADDRESS = /^.*\)(?: \S+){25} (\d+)/s;

/** Returns the address space that is left. Only Linux reports it, so elsewhere the result is Infinity. */
export function freeAddressBytes(): number {
  const { limitBytes, usedBytes } = addressSpace();
  return limitBytes - usedBytes;
}

/**
 * Checks that a member can open this backend, which need not exist, and start its threads.
 * @throws StorageError
 */
export function checkAddressSpaceForMember(file: string): void {
  checkAddressSpace(file, minMapBytes(fileBytesOf(file)) + THREADS_ADDRESS_BYTES);
}

/** @throws StorageError `IoFailed` */
export function checkAddressSpace(file: string, neededBytes: number): void {
  const { limitBytes, usedBytes, remedy } = addressSpace();
  if (usedBytes + neededBytes <= limitBytes) return;
  throw new StorageError(
    "IoFailed",
    `${file} cannot be mapped: the process needs ${Math.ceil((usedBytes + neededBytes) / MIB)} MiB of address space, ` +
      `and is limited to ${Math.floor(limitBytes / MIB)} MiB; ${remedy}`,
    { path: file },
  );
}

/**
 * Returns the size of a file, or 0 if it is missing or unreadable. Such an error is reported when the file is opened.
 */
export function fileBytesOf(file: string): number {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}

function addressSpace(): { readonly limitBytes: number; readonly usedBytes: number; readonly remedy: string } {
  const usedBytes = (numberIn("/proc/self/status", /^VmSize:\s+(\d+) kB/m) ?? 0) * KIB;
  const limitBytes = numberIn("/proc/self/limits", /^Max address space +(\d+)/m) ?? Number.POSITIVE_INFINITY;
  const stack = numberIn("/proc/self/stat", STACK_ADDRESS) ?? 0;
  if (stack > Math.max(MIN_STACK_ADDRESS, usedBytes) && stack < limitBytes)
    return { limitBytes: stack, usedBytes, remedy: "use a kernel with 48-bit virtual addresses" };
  return { limitBytes, usedBytes, remedy: "raise the limit (ulimit -v, or LimitAS of systemd)" };
}

function numberIn(path: string, pattern: RegExp): number | undefined {
  try {
    const digits = pattern.exec(readFileSync(path, "latin1"))?.[1];
    return digits === undefined ? undefined : Number(digits);
  } catch {
    return undefined;
  }
}
