/**
 * Reads the dashboard's files, which the build puts next to the server's bundle. No path from a request is ever opened.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

const FOLDER = join(import.meta.dirname, "ui");

let loading: Promise<ReadonlyMap<string, Uint8Array>> | undefined;

/** The first call reads all files together, so that an upgrade of the package cannot mix two versions. */
export function dashboardFiles(): Promise<ReadonlyMap<string, Uint8Array>> {
  loading ??= readAll().catch((error: unknown) => {
    loading = undefined;
    throw error;
  });
  return loading;
}

async function readAll(): Promise<ReadonlyMap<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (const name of await readdir(FOLDER)) files.set(name, await readFile(join(FOLDER, name)));
  return files;
}
