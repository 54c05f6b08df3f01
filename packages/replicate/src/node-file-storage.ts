/** Storage in files: etcd's write-ahead log and snapshot files, written and synced on a thread of its own. */
import { bad } from "./check-options.ts";
import { openFiles, readFiles } from "./node-open-files.ts";
import type { OpenStorage } from "./ports.ts";

/**
 * Stores a replica in its own folder, which is created if it is missing. Opening fails with the code `Locked` while
 * another process has it open, `Foreign` if it holds another replica's data, `Corrupt` if it is damaged, and
 * `BadDataDir` if it cannot be used.
 */
export function fileStorage(folder: string): OpenStorage {
  if (typeof folder !== "string" || folder === "") throw bad("fileStorage takes the path of a folder");
  return (owner) => (owner.mustExist ? readFiles : openFiles)(folder, owner);
}
