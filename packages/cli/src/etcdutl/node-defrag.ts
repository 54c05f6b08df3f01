/**
 * `etcdutl defrag`: replaces a stopped member's database with a copy that has no free pages. The file keeps its format
 * and its owner, and the replacement is one rename, so an interrupted run loses nothing.
 */
import { lchownSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { formatBytes } from "@quorate/base";
import { pathExists } from "@quorate/files";
import { findEtcdBackend, lockMemberDir, writeEtcdBackend } from "@quorate/server";
import {
  BboltImage,
  type BucketPairs,
  checkRoomFor,
  type DataDir,
  dataDir,
  encodeImage,
  findBackend,
  ImagePlanner,
  type ImageSource,
  mapBytes,
  openFileSource,
  openLmdbBackend,
} from "@quorate/storage";
import { withCleanUpOnExit } from "../launch/node-termination.ts";
import { checkCopy } from "../snapshot/node-saved-file.ts";

/** The names under which the new LMDB file and the new bbolt file are written. */
const UNFINISHED = /\.tmp-defragment|^tmp\d+-\d+-db$/;

/**
 * Returns a line that says what was done.
 * @throws if a member uses the directory, or if the directory has no database.
 */
export async function defragmentDirectory(root: string): Promise<string> {
  const dir = dataDir(root);
  // Check this first, because taking the lock would create the directory if its name is mistyped.
  if (!pathExists(dir.snap)) throw new Error(`${root} is not a member's data directory`);
  const lock = await lockMemberDir(root, "command");
  try {
    const [ours, etcds] = [findBackend(dir), findEtcdBackend(dir)?.path];
    // If both files are found, etcd has run after Quorate, and etcd's file is newer. Do not rewrite that file. If we
    // did, Quorate would not notice etcd's changes at its next start, and would use its own outdated backend.
    if (ours !== undefined && etcds !== undefined)
      return `left ${etcds} unchanged: etcd has run after Quorate, whose next start imports it without its free space`;
    if (ours !== undefined) return await replaceFile(ours, () => defragmentLmdb(ours));
    if (etcds !== undefined) return await replaceFile(etcds, () => defragmentBbolt(etcds, dir));
    throw new Error(`${root} has no database`);
  } finally {
    await lock.release();
  }
}

/**
 * Rewrites a database. If the command runs as root, the new files get the old file's owner. Otherwise the member could
 * not open them.
 */
async function replaceFile(file: string, rewrite: () => Promise<void>): Promise<string> {
  const { size, uid, gid } = statSync(file);
  const folder = dirname(file);
  const cleanUp = (): void => {
    for (const name of readdirSync(folder)) {
      if (UNFINISHED.test(name)) rmSync(join(folder, name), { force: true });
      else if (process.geteuid?.() === 0 && uid !== 0) lchownSync(join(folder, name), uid, gid);
    }
  };
  await withCleanUpOnExit(cleanUp, rewrite).finally(cleanUp);
  return `defragmented ${file} from ${formatBytes(size)} to ${formatBytes(statSync(file).size)}`;
}

async function defragmentLmdb(file: string): Promise<void> {
  const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(statSync(file).size), onFailure: () => {} });
  try {
    await backend.defragment();
  } finally {
    await backend.close();
  }
}

async function defragmentBbolt(file: string, dir: DataDir): Promise<void> {
  const source = openFileSource(file);
  try {
    // Verify the old file first, because the new file's fresh checksum would hide any damage.
    checkCopy(file, source, { say: () => {}, report: () => {} });
    const planner = new ImagePlanner();
    for (const { name, pairs } of bucketsOf(source)) {
      planner.startBucket(name.length);
      for (const { key, value } of pairs) planner.add(key.length, value.length);
    }
    const plan = planner.finish();
    checkRoomFor(plan.byteLength, dir.snap);
    await writeEtcdBackend({ chunks: Readable.from(encodeImage(plan, bucketsOf(source))) }, dir);
  } finally {
    source.close();
  }
}

function* bucketsOf(source: ImageSource): Generator<BucketPairs, void, void> {
  for (const bucket of new BboltImage(source).buckets())
    yield { name: bucket.name, sequence: bucket.sequence, pairs: bucket.pairs() };
}
