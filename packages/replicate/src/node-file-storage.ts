/** Storage in files: etcd's write-ahead log and snapshot files, written and synced on a thread of its own. */
import { bad } from "./check-options.ts";
import { openFiles } from "./node-open-files.ts";
import type { OpenStorage } from "./ports.ts";

/**
 * Keeps a replica in a folder of its own, which is made where it is missing. Opening it fails with a coded error:
 * `Locked` while another process has it open, `Foreign` for the data of another replica, `Corrupt` where it was
 * damaged, `BadDataDir` for a folder that cannot be used.
 */
export function fileStorage(folder: string): OpenStorage {
  if (typeof folder !== "string" || folder === "") throw bad("fileStorage takes the path of a folder");
  return (owner) => openFiles(folder, owner);
}
