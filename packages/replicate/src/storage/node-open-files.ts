/** Opens a member's folder on the real disk. folder.ts has what that involves. */
import type { DurableStorage } from "@quorate/storage";
import type { Identity, ReplicaStorage } from "../ports.ts";
import { openFolder } from "./folder.ts";
import { nodeFileSystem } from "./node-file-system.ts";

export function openFiles(folder: string, owner: Identity): Promise<DurableStorage & ReplicaStorage> {
  return openFolder(nodeFileSystem, folder, owner);
}
