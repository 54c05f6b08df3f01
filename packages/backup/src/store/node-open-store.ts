/** Opens the store of a location. The S3 library is loaded only for a bucket. */
import { fileURLToPath } from "node:url";
import { ChunkQueue, hasCode } from "@quorate/base";
import { parseLocation } from "./location.ts";
import type * as S3 from "./node-bucket-store.ts";
import { FolderStore } from "./node-folder-store.ts";
import type { OpenStore, Store } from "./store.ts";

/** This module must stay a separate bundle. With a literal path in `import()`, the bundler would inline it. */
const S3_MODULE = "./node-bucket-store.ts";
/** `readText` stops reading after this size. Valid metadata files are far smaller. */
const MAX_TEXT_BYTES = 1024 * 1024;

/**
 * Opens the store for a path or URL, without sending any request.
 * @throws BackupError `NotABackup`
 */
export async function openStore(text: string): Promise<OpenStore> {
  const location = parseLocation(text);
  if (location.kind === "bucket") return ((await import(S3_MODULE)) as typeof S3).openBucket(location);
  return new FolderStore(typeof location.path === "string" ? location.path : fileURLToPath(location.path));
}

/** Reads a small text file. Returns undefined if it does not exist. */
export async function readText(store: Store, name: string): Promise<string | undefined> {
  const chunks = new ChunkQueue();
  try {
    for await (const chunk of store.read(name)) {
      chunks.push(chunk);
      if (chunks.byteLength > MAX_TEXT_BYTES) break;
    }
    return Buffer.concat(chunks.drain()).toString();
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}
