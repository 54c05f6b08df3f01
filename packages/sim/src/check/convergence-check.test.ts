import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type BucketName, bytesFromLatin1, MemoryBackend } from "@quorate/base";
import { keyRange, noLeases, openStore, type Store } from "@quorate/mvcc";
import { checkConvergence, type MemberDump, sameAsRebuilt } from "./convergence-check.ts";
import { dumpOf, type Rows } from "./convergence-dump.ts";

const bytes = bytesFromLatin1;

/**
 * A store with a short history.
 * @param steps how many slices its compaction may take; enough by default.
 */
function filled(steps = 100): { readonly backend: MemoryBackend; readonly store: Store } {
  const backend = new MemoryBackend();
  const store = openStore(backend, noLeases);
  for (let i = 0; i < 6; i++) put(store, `k${i % 3}`, `v${i}`);
  remove(store, "k0");
  put(store, "k1", "last");
  remove(store, "k2");
  store.compact(store.currentRev);
  for (let i = 0; i < steps; i++) store.stepCompaction(1);
  put(store, "k3", "new");
  backend.put("members", bytes("m1"), bytes("{}"));
  backend.put("meta", bytes("confState"), bytes("{}"));
  backend.commit({ index: 20 + steps, term: 3 });
  return { backend, store };
}

function put(store: Store, key: string, value: string): void {
  const txn = store.write();
  txn.put({ key: bytes(key), value: bytes(value), lease: 0n });
  txn.end();
}

function remove(store: Store, key: string): void {
  const txn = store.write();
  txn.deleteRange(keyRange(bytes(key)));
  txn.end();
}

const HASH = { hash: 1, revision: 9, compactRevision: 5 };

function member(name: string, rows: Rows, more: Partial<MemberDump> = {}): MemberDump {
  return { name, appliedIndex: 30, hashKv: HASH, rows, ...more };
}

/** Rows of a member that differ in one row of a bucket. */
function changed(bucket: BucketName, key: string, value: string | undefined): Rows {
  const { backend } = filled();
  if (value === undefined) backend.delete(bucket, bytes(key));
  else backend.put(bucket, bytes(key), bytes(value));
  return dumpOf(backend);
}

const ROWS = dumpOf(filled().backend);
const rulesOf = (violations: readonly { readonly rule: string }[]): string[] => violations.map(({ rule }) => rule);

describe("sim/check/convergence-check", () => {
  it("accepts equal members, whatever the progress of their commits and compactions", () => {
    for (const steps of [0, 1, 3, 100]) {
      const other = dumpOf(filled(steps).backend);
      assert.deepEqual(checkConvergence([member("m1", ROWS), member("m2", other)]), [], `after ${steps} slices`);
      assert.deepEqual(sameAsRebuilt(member("m1", ROWS), member("m1 rebuilt", other)), []);
    }
  });

  it("compares only members at the same applied index", () => {
    const behind = member("m2", changed("alarm", "a", ""), { appliedIndex: 29, hashKv: { ...HASH, revision: 8 } });
    assert.deepEqual(checkConvergence([member("m1", ROWS), behind]), []);
  });

  const bad: readonly (readonly [what: string, bucket: BucketName, key: string, value: string | undefined])[] = [
    ["a lease", "lease", "\0\0\0\0\0\0\0\x01", "x"],
    ["a member that is missing", "members", "m1", undefined],
    ["a member that says something else", "members", "m1", "{1}"],
    ["a removed member", "members_removed", "m9", "removed"],
    ["an alarm", "alarm", "a", ""],
    ["the cluster's version", "cluster", "clusterVersion", "3.5.0"],
    ["the configuration", "meta", "confState", "{1}"],
    ["the auth revision", "auth", "authRevision", "\x02"],
  ];
  for (const [what, bucket, key, value] of bad) {
    it(`rejects members that differ in ${what}`, () => {
      assert.deepEqual(rulesOf(checkConvergence([member("m1", ROWS), member("m2", changed(bucket, key, value))])), [
        "C6 members differ",
      ]);
    });
  }

  it("rejects members that differ in a key's row, in either direction, and says which", () => {
    const { backend, store } = filled();
    put(store, "k4", "only here");
    const more = member("m2", dumpOf(backend));
    const [violation] = checkConvergence([member("m1", ROWS), more]);
    assert.match(
      violation?.sentence ?? "",
      /^at entry 30, in key row 12\.0: nothing on m1, ".*k4.*only here.*" on m2$/,
    );
    assert.deepEqual(rulesOf(checkConvergence([more, member("m1", ROWS)])), ["C6 members differ"]);
  });

  it("rejects different hashes of the same history", () => {
    const other = member("m2", ROWS, { appliedIndex: 31, hashKv: { ...HASH, hash: 2 } });
    assert.deepEqual(rulesOf(checkConvergence([member("m1", ROWS), other])), ["C6 hash"]);
  });

  it("rejects a state that rebuilding from the log does not reproduce", () => {
    const live = member("m1", ROWS);
    const rebuilt = (more: Partial<MemberDump>, rows: Rows = ROWS): MemberDump => member("m1 rebuilt", rows, more);
    assert.deepEqual(rulesOf(sameAsRebuilt(live, rebuilt({ appliedIndex: 29 }))), ["C6 rebuilt differs"]);
    assert.deepEqual(rulesOf(sameAsRebuilt(live, rebuilt({ hashKv: { ...HASH, revision: 8 } }))), [
      "C6 rebuilt differs",
    ]);
    assert.deepEqual(rulesOf(sameAsRebuilt(live, rebuilt({}, changed("lease", "12345678", "x")))), [
      "C6 rebuilt differs",
    ]);
  });
});
