/** Verifies a stored snapshot and provides it as an unencrypted local file, without blocking the event loop. */
import { createHash } from "node:crypto";
import { hasCode, messageOf } from "@quorate/base";
import { decryptionError } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import { readFileChunks, writeFileChunks } from "../store/node-folder-store.ts";
import { readText } from "../store/node-open-store.ts";
import { createScratchFile, type LocalFile } from "../store/node-scratch-file.ts";
import type { Chunks, Store } from "../store/store.ts";
import { type Access, needsIdentity } from "./catalog.ts";
import { isEncrypted, type Snapshot } from "./names.ts";
import { authOfSnapshot, digestProblem, revisionOfSnapshot } from "./node-snapshot-image.ts";
import { type AuthState, decodeSummary, type Summary, summaryName } from "./summary.ts";

/** Called with the size in bytes of each chunk that is read. It may throw to abort the read. */
type OnProgress = ((bytes: number) => void) | undefined;

export type FetchOptions = {
  /** Directories for a temporary copy, which is needed if the snapshot is encrypted or in a bucket. */
  readonly tempDirs: readonly string[];
  readonly skipHashCheck?: boolean | undefined;
  readonly onProgress?: OnProgress;
};

/**
 * Verifies a snapshot. Without the private key, an encrypted snapshot is only checked against the SHA-256 in the
 * summary file beside it.
 * @throws BackupError
 */
export async function checkSnapshot(access: Access, snapshot: Snapshot, onProgress?: OnProgress): Promise<void> {
  const { store, decrypt } = access;
  const path = store.pathOf(snapshot.name);
  if (isEncrypted(snapshot) && decrypt === undefined) return compareWithSummary(store, snapshot, onProgress);
  const problem =
    (await digestProblem(clearChunks(access, snapshot, onProgress))) ??
    (isLocal(store, snapshot) ? revisionProblem(path, snapshot) : undefined);
  if (problem !== undefined) throw damaged(path, problem);
}

/**
 * Provides the snapshot as an unencrypted local file, which the caller must close.
 * @throws BackupError
 */
export async function fetchSnapshot(access: Access, snapshot: Snapshot, options: FetchOptions): Promise<LocalFile> {
  const { tempDirs, skipHashCheck = false, onProgress } = options;
  const path = access.store.pathOf(snapshot.name);
  if (isLocal(access.store, snapshot)) {
    if (!skipHashCheck) await checkSnapshot(access, snapshot, onProgress);
    return { path, close() {} };
  }
  const file = createScratchFile(tempDirs);
  try {
    await writeFileChunks(file.path, clearChunks(access, snapshot, onProgress));
    if (skipHashCheck) return file;
    const problem = (await digestProblem(readFileChunks(file.path))) ?? revisionProblem(file.path, snapshot);
    if (problem !== undefined) throw damaged(path, problem);
    return file;
  } catch (error) {
    file.close();
    throw hasCode(error, "ENOSPC") ? new Error(`${file.dir} has no space for a copy of ${path}`) : error;
  }
}

/**
 * Reads a snapshot's auth state. If the snapshot is encrypted or in a bucket, the state comes from the snapshot's
 * summary file. Returns undefined if that summary is missing or damaged.
 * @throws BackupError `Damaged`
 */
export async function readSnapshotAuth(store: Store, snapshot: Snapshot): Promise<AuthState | undefined> {
  if (!isLocal(store, snapshot)) return (await readSummary(store, snapshot))?.auth;
  try {
    return authOfSnapshot(store.pathOf(snapshot.name));
  } catch (error) {
    throw new BackupError("Damaged", `cannot read ${store.pathOf(snapshot.name)}: ${messageOf(error)}`);
  }
}

function isLocal(store: Store, snapshot: Snapshot): boolean {
  return store.kind === "folder" && !isEncrypted(snapshot);
}

async function readSummary(store: Store, { name }: Snapshot): Promise<Summary | undefined> {
  return decodeSummary((await readText(store, summaryName(name))) ?? "");
}

/**
 * Checks a snapshot against the SHA-256 in the summary file beside it. If the backup process was killed before it wrote
 * the summary, this checks only that the snapshot is readable.
 */
async function compareWithSummary(store: Store, snapshot: Snapshot, onProgress: OnProgress): Promise<void> {
  const summary = await readSummary(store, snapshot);
  const hash = createHash("sha256");
  for await (const chunk of storedChunks(store, snapshot, onProgress)) hash.update(chunk);
  if (summary !== undefined && hash.digest("hex") !== summary.sha256)
    throw damaged(store.pathOf(snapshot.name), "its SHA-256 is not that of its summary");
}

async function* storedChunks(store: Store, { name }: Snapshot, onProgress: OnProgress): Chunks {
  try {
    for await (const chunk of store.read(name)) {
      onProgress?.(chunk.length);
      yield chunk;
    }
  } catch (error) {
    throw hasCode(error, "ENOENT") ? new BackupError("Missing", `${store.pathOf(name)} is missing`) : error;
  }
}

async function* clearChunks({ store, decrypt }: Access, snapshot: Snapshot, onProgress: OnProgress): Chunks {
  if (!isEncrypted(snapshot)) return yield* storedChunks(store, snapshot, onProgress);
  if (decrypt === undefined) throw needsIdentity(store.location);
  let readError: unknown;
  async function* stored(): Chunks {
    try {
      yield* storedChunks(store, snapshot, onProgress);
    } catch (error) {
      readError = error;
      throw error;
    }
  }
  try {
    yield* decrypt(stored());
  } catch (error) {
    throw readError ?? decryptionError(store.pathOf(snapshot.name), error);
  }
}

function revisionProblem(path: string, { revision }: Snapshot): string | undefined {
  try {
    const found = revisionOfSnapshot(path);
    return found === revision ? undefined : `it holds revision ${found}, not ${revision}`;
  } catch (error) {
    return messageOf(error);
  }
}

function damaged(path: string, problem: string): BackupError {
  return new BackupError("Damaged", `${path} is damaged: ${problem}`);
}
