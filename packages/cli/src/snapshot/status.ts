/**
 * Computes and formats the output of `snapshot status`. The figures match those of `etcdutl` from the etcd release that
 * wrote the file. All rows are read, so damaged pages are detected too.
 */
import { bytesFromLatin1, crc32c, formatBytes, KeySet, latin1FromBytes, unreachable } from "@quorate/base";
import { printable } from "@quorate/flags";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import { type BboltImage, checkKeyRow } from "@quorate/storage";
import { boxTable } from "../offline/box-table.ts";

export type SnapshotStatus = {
  /** CRC-32C over the names, keys and values of all buckets. */
  readonly hash: number;
  readonly revision: number;
  /**
   * If the file has a storage version, this is the number of live keys, as in etcdutl 3.6 and later. Otherwise it is
   * the number of rows in all buckets.
   */
  readonly totalKeys: number;
  readonly totalBytes: number;
  /** The storage version, which etcd 3.6 and later write. */
  readonly version: string | undefined;
};

/**
 * @throws BboltError if the image is damaged.
 */
export function statusOf(image: BboltImage): SnapshotStatus {
  const version = versionOf(image);
  const keys = version === undefined ? undefined : new KeySet();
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
      checkKeyRow({ key, value });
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

export const STATUS_FORMATS = ["simple", "fields", "json", "table"] as const;
export type StatusFormat = (typeof STATUS_FORMATS)[number];

/** Formats the output of `snapshot status`, including a final newline. */
export function formatStatus(status: SnapshotStatus, format: StatusFormat): string {
  const { hash, revision, totalKeys: totalKey, totalBytes: totalSize } = status;
  const version = status.version && printable(status.version);
  switch (format) {
    case "simple":
      return `${columnsOf(status)
        .map(([, value]) => value)
        .join(", ")}\n`;
    case "fields": {
      const fields = { Hash: hash, Revision: revision, Keys: totalKey, Size: totalSize, Version: version };
      return Object.entries(fields)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => `"${name}" : ${value}\n`)
        .join("");
    }
    case "json":
      return `${JSON.stringify({ hash, revision, totalKey, totalSize, version })}\n`;
    case "table": {
      const columns = columnsOf(status);
      const table = {
        heading: columns.map(([title]) => title.toUpperCase()),
        rows: [columns.map(([, value]) => value)],
      };
      return `${boxTable(table).join("\n")}\n`;
    }
    default:
      return unreachable(format);
  }
}

type Column = readonly [title: string, value: string];

function columnsOf({ hash, revision, totalKeys, totalBytes, version }: SnapshotStatus): readonly Column[] {
  const columns: Column[] = [
    ["hash", hash.toString(16)],
    ["revision", `${revision}`],
    ["total keys", `${totalKeys}`],
    ["total size", formatBytes(totalBytes)],
  ];
  return version === undefined ? columns : [...columns, ["version", printable(version)]];
}
