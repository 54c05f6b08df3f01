import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, concatBytes } from "@quorate/base";
import { encodeRevision } from "@quorate/mvcc";
import { encodeKeyValue, encodeUtf8, newKeyValue } from "@quorate/proto";
import { BboltImage, bytesSource, encodeImage, type Pair, planImage } from "@quorate/storage";
import { checkLongKey, readFixture } from "@quorate/testkit";
import { formatStatus, type SnapshotStatus, statusOf } from "./status.ts";

function imageOf(buckets: Readonly<Record<string, readonly Pair[]>>): BboltImage {
  const all = Object.entries(buckets).map(([name, pairs]) => ({ name: bytesFromLatin1(name), pairs }));
  const sizes = all.map(({ name, pairs }) => ({
    name,
    pairs: pairs.map(({ key, value }) => ({ keyBytes: key.length, valueBytes: value.length })),
  }));
  return new BboltImage(bytesSource(concatBytes([...encodeImage(planImage(sizes), all)])));
}

function change(main: number, key: string, isDeletion = false): Pair {
  return {
    key: encodeRevision({ main, sub: 0 }, isDeletion),
    value: encodeKeyValue(newKeyValue({ key: encodeUtf8(key) })),
  };
}

describe("cli/snapshot/status", () => {
  it("counts what etcdutl 3.5.30 counts", () => {
    const status = statusOf(new BboltImage(bytesSource(readFixture("snapshot-save-3.5.30.db"))));
    assert.equal(formatStatus(status, "simple"), "ec2e8b0, 39, 54, 25 kB\n");
    assert.equal(formatStatus(status, "json"), '{"hash":247654576,"revision":39,"totalKey":54,"totalSize":24576}\n');
    assert.equal(formatStatus(status, "fields"), '"Hash" : 247654576\n"Revision" : 39\n"Keys" : 54\n"Size" : 24576\n');
  });

  it("keeps very long keys out of hash tables", () =>
    checkLongKey((key) => {
      const meta = [{ key: encodeUtf8("storageVersion"), value: encodeUtf8("3.6.0") }];
      assert.equal(statusOf(imageOf({ key: [change(2, key), change(3, key)], meta })).totalKeys, 1);
    }));

  it("counts live keys if the file has a storage version, and rows otherwise", () => {
    const key = [change(2, "a"), change(3, "b"), change(4, "a"), change(7, "b", true)];
    const version = { key: encodeUtf8("storageVersion"), value: encodeUtf8("3.6.0") };
    const old = statusOf(imageOf({ key, meta: [] }));
    assert.deepEqual([old.revision, old.totalKeys, old.version], [7, 4, undefined]);
    const versioned = statusOf(imageOf({ key, meta: [version] }));
    assert.deepEqual([versioned.revision, versioned.totalKeys, versioned.version], [7, 1, "3.6.0"]);
  });

  it("prints a table, with a version where there is one", () => {
    const status: SnapshotStatus = { hash: 0xab, revision: 7, totalKeys: 1, totalBytes: 20_480, version: undefined };
    const lines = formatStatus(status, "table").split("\n");
    assert.match(lines[1] ?? "", /^. HASH . REVISION . TOTAL KEYS . TOTAL SIZE .$/);
    assert.match(lines[3] ?? "", /^. {3}ab . {8}7 . {10}1 . {6}20 kB .$/);
    assert.equal(formatStatus({ ...status, version: "3.6.0" }, "simple"), "ab, 7, 1, 20 kB, 3.6.0\n");
  });
});
