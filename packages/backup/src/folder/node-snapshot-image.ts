/** Reads the revision and the auth state of a local snapshot file, and verifies the SHA-256 at a snapshot's end. */
import { bytesFromLatin1, equalBytes, viewOf } from "@quorate/base";
import { decodeRevision, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import { BboltImage, hasDigest, type ImageSource, newSha256, openFileSource } from "@quorate/storage";
import type { Chunks } from "../store/store.ts";
import type { AuthState } from "./summary.ts";

/** The revision of an empty store. */
const FIRST_REVISION = 1;
const DIGEST_BYTES = 32;

/** Reads the revision from a few pages of the file, because etcd 3.5 does not report a snapshot's revision. */
export function revisionOfSnapshot(path: string): number {
  return withSource(path, (source) => {
    const image = new BboltImage(source);
    // A compaction may have removed all rows of the newest revisions, so consider the compacted revision too.
    const meta = [...(image.bucket(bytesFromLatin1("meta"))?.pairs() ?? [])];
    const compacted = meta.find(({ key }) => equalBytes(key, META_SCHEDULED_COMPACT))?.value;
    const last = image.bucket(bytesFromLatin1("key"))?.lastKey();
    return Math.max(FIRST_REVISION, ...[compacted, last].map((key) => (key ? decodeRevision(key).main : 0)));
  });
}

/** Returns whether auth is enabled in the snapshot file, and its auth revision, as etcd's AuthStatus would. */
export function authOfSnapshot(path: string): AuthState {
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

/** Verifies the SHA-256 at the end of a snapshot. Resolves to a description of the problem, or to undefined. */
export async function digestProblem(chunks: Chunks): Promise<string | undefined> {
  const hash = newSha256();
  let [size, tail] = [0, Buffer.alloc(0)];
  for await (const chunk of chunks) {
    const unhashed = Buffer.concat([tail, chunk]);
    hash.update(unhashed.subarray(0, -DIGEST_BYTES));
    [size, tail] = [size + chunk.length, unhashed.subarray(-DIGEST_BYTES)];
  }
  if (!hasDigest(size)) return "it is incomplete";
  return equalBytes(hash.digest(), tail) ? undefined : "its SHA-256 does not match";
}

function withSource<T>(path: string, read: (source: ImageSource) => T): T {
  const source = openFileSource(path);
  try {
    return read(source);
  } finally {
    source.close();
  }
}
