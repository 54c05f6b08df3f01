/** Reads the revision and the auth state of a snapshot file, and verifies the file without blocking the event loop. */
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { bytesFromLatin1, equalBytes, hasCode, messageOf, viewOf } from "@quorate/base";
import { decodeRevision, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import { BboltImage, hasDigest, type ImageSource, newSha256, openFileSource, withoutDigest } from "@quorate/storage";
import { BackupError } from "../errors.ts";
import type { Snapshot } from "./names.ts";

const READ_BYTES = 1024 * 1024;
/** The revision of an empty store. */
const FIRST_REVISION = 1;

/** etcd 3.5 does not say which revision it sends, so this reads a few pages of the file. */
export function revisionOfSnapshot(path: string): number {
  return withSource(path, (source) => {
    const image = new BboltImage(source);
    // A compaction may have removed all rows of the last revisions.
    const meta = [...(image.bucket(bytesFromLatin1("meta"))?.pairs() ?? [])];
    const compacted = meta.find(({ key }) => equalBytes(key, META_SCHEDULED_COMPACT))?.value;
    const last = image.bucket(bytesFromLatin1("key"))?.lastKey();
    return Math.max(FIRST_REVISION, ...[compacted, last].map((key) => (key ? decodeRevision(key).main : 0)));
  });
}

/** What AuthStatus would report for the file. */
export function authOfSnapshot(path: string): { readonly enabled: boolean; readonly revision: number } {
  return withSource(path, (source) => {
    const rows = [...(new BboltImage(source).bucket(bytesFromLatin1("auth"))?.pairs() ?? [])];
    const [enabled, revision] = ["authEnabled", "authRevision"].map(
      (name) => rows.find(({ key }) => equalBytes(key, bytesFromLatin1(name)))?.value,
    );
    return {
      enabled: enabled?.[0] === 1,
      revision: revision?.length === 8 ? Number(viewOf(revision).getBigUint64(0)) : FIRST_REVISION,
    };
  });
}

/** `onProgress` gets the number of bytes of each read, and may throw. @throws BackupError `Damaged` or `Missing` */
export async function checkSnapshot(
  dir: string,
  { name, revision }: Snapshot,
  onProgress?: (bytes: number) => void,
): Promise<void> {
  const path = join(dir, name);
  const damaged = (problem: string): BackupError => new BackupError("Damaged", `${path} is damaged: ${problem}`);
  const { size } = await stat(path).catch((error: unknown) => {
    throw hasCode(error, "ENOENT") ? new BackupError("Missing", `${path} is missing`) : error;
  });
  if (!hasDigest(size)) throw damaged("it is incomplete");
  const { end, digest } = withSource(path, (source) => {
    const { size: imageBytes } = withoutDigest(source);
    return { end: imageBytes, digest: source.read(imageBytes, size - imageBytes) };
  });
  const hash = newSha256();
  for await (const chunk of createReadStream(path, { end: Math.max(0, end - 1), highWaterMark: READ_BYTES })) {
    hash.update(chunk as Buffer);
    onProgress?.((chunk as Buffer).length);
  }
  if (!equalBytes(hash.digest(), digest)) throw damaged("its SHA-256 does not match");
  try {
    const found = revisionOfSnapshot(path);
    if (found !== revision) throw new Error(`it holds revision ${found}, not ${revision}`);
  } catch (error) {
    throw damaged(messageOf(error));
  }
}

function withSource<T>(path: string, read: (source: ImageSource) => T): T {
  const source = openFileSource(path);
  try {
    return read(source);
  } finally {
    source.close();
  }
}
