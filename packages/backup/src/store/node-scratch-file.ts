/**
 * Provides a temporary file for an unencrypted snapshot. On Linux, the file is unlinked at once and accessed through
 * /proc/self/fd, so that not even a crash leaves it behind.
 */
import { closeSync, existsSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { messageOf, platformOf } from "@quorate/base";
import { FILE_MODE } from "./node-folder-store.ts";

export type LocalFile = { readonly path: string; close(): void };

/** Creates the file in the first usable directory of `dirs`, and returns that directory as `dir`. */
export function createScratchFile(dirs: readonly string[]): LocalFile & { readonly dir: string } {
  const errors: unknown[] = [];
  for (const dir of dirs) {
    try {
      return { ...createIn(mkdtempSync(resolve(dir, "quorate-"))), dir };
    } catch (error) {
      errors.push(error);
    }
  }
  throw new Error(`cannot create a temporary file; set TMPDIR to a folder with space: ${messageOf(errors[0])}`);
}

function createIn(folder: string): LocalFile {
  const path = join(folder, "snapshot");
  const fd = openSync(path, "wx+", FILE_MODE);
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const unnamed = `/proc/self/fd/${fd}`;
  if (platformOf(process.platform).isLinux && existsSync(unnamed)) {
    remove();
    return { path: unnamed, close: () => closeSync(fd) };
  }
  closeSync(fd);
  return { path, close: remove };
}
