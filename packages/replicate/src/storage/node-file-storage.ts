/** Storage in files: etcd's write-ahead log and snapshot files, written and synced on a thread of its own. */
import { resolve } from "node:path";
import { bad } from "../check-options.ts";
import type { OpenStorage } from "../ports.ts";
import { openFolder, readFolder } from "./folder.ts";
import { nodeFileSystem } from "./node-file-system.ts";

/**
 * Stores a replica in its own folder, which is created if it is missing. Opening fails with the code `Locked` while
 * another process has it open, `Foreign` if it holds another replica's data, `Corrupt` if it is damaged, and
 * `BadDataDir` if it cannot be used.
 */
export function fileStorage(folder: string): OpenStorage {
  if (typeof folder !== "string" || folder === "") throw bad("fileStorage takes the path of a folder");
  let path: string | undefined;
  return (owner) => {
    // The program may change its working directory, before or after the folder is first opened.
    path ??= resolve(folder);
    return (owner.mustExist ? readFolder : openFolder)(nodeFileSystem, path, owner);
  };
}
