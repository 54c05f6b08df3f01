/**
 * What `snapshot status` tells of a file: the figures that the `etcdutl` of its time counts. One pass over all rows, so a damaged page is
 * found on the way.
 */
import { bytesFromLatin1, crc32c, latin1FromBytes } from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { BboltImage } from "@quorate/storage";

export type SnapshotStatus = {
  /** CRC-32C over the names, keys and values of all buckets. */
  readonly hash: number;
  readonly revision: number;
  /** Of a file with a version the keys that exist, as etcdutl counts from 3.6 on; else the rows of all buckets, as before. */
  readonly totalKeys: number;
  readonly totalBytes: number;
  /** Which etcd can read it, where it says so: 3.6 and later write that. */
  readonly version: string | undefined;
};

/** @throws BboltError where the image is damaged */
export function statusOf(image: BboltImage): SnapshotStatus {
  const version = versionOf(image);
  const keys = version === undefined ? undefined : new Set<string>();
  let hash = 0;
  let rows = 0;
  let revision = 0;
  for (const bucket of image.buckets()) {
    hash = crc32c(bucket.name, hash);
    const isHistory = latin1FromBytes(bucket.name) === "key";
    for (const { key, value } of bucket.pairs()) {
      hash = crc32c(value, crc32c(key, hash));
      rows++;
      if (!isHistory) continue;
      revision = decodeRevision(key).main;
      if (keys === undefined) continue;
      const name = latin1FromBytes(decodeKeyValue(value).key);
      if (isTombstone(key)) keys.delete(name);
      else keys.add(name);
    }
  }
  return { hash, revision, totalKeys: keys?.size ?? rows, totalBytes: image.byteLength, version };
}

function versionOf(image: BboltImage): string | undefined {
  for (const { key, value } of image.bucket(bytesFromLatin1("meta"))?.pairs() ?? [])
    if (latin1FromBytes(key) === "storageVersion") return latin1FromBytes(value);
  return undefined;
}
