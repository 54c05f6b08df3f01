/**
 * A pipe behind a standard stream, opened once more so that writing to it does not wait. The flag belongs to the new description alone, not to
 * others who hold the pipe. Only Linux can do that.
 */
import { constants, fstatSync, openSync } from "node:fs";

/**
 * The new descriptor. Undefined where there is no pipe, or none can be opened again: then writes wait for the reader, as everywhere.
 * @param descriptors the folder in which the system shows them.
 */
export function reopenPipe(fd: number, descriptors = "/proc/self/fd"): number | undefined {
  try {
    if (!fstatSync(fd).isFIFO()) return undefined;
    return openSync(`${descriptors}/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return undefined;
  }
}
