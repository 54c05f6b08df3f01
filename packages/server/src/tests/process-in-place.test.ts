/** Quorate and etcd can each continue in the other's data directory. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { decodeUtf8, silentLogger } from "@quorate/base";
import { ETCD_RELEASES, filesIn, LabMember, newPlace, put, runQuorate, stateOf, writeSome } from "@quorate/harness";
import { decodeKeyValue, encodeUtf8, KVService, newHardState, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import {
  BboltImage,
  createNodeDisk,
  dataDir,
  encodeBatch,
  MemberStorage,
  openFileSource,
  readStoredLog,
} from "@quorate/storage";
import { tempFolder } from "@quorate/testkit";
import { STAMP_BYTES } from "../data-dir/copy-stamp.ts";

/** Writes the log again, as one that begins at a snapshot, and removes the snapshot files. */
function cutLogWithoutSnapshotFiles(root, keepsEntries) {
  const dir = dataDir(root);
  const { confState } = readStoredLog(dir).snapshot.metadata;
  removeSnapshotFiles(dir);
  const { metadata, entries } = readStoredLog(dir);
  const covered = keepsEntries ? entries.length >> 1 : entries.length;
  const [{ index, term }, last] = [entries[covered - 1], entries.at(-1)];
  rmSync(dir.wal, { recursive: true });
  const cut = new MemberStorage(createNodeDisk(), { dir, metadata, logger: silentLogger });
  cut.saveSnapshot(newSnapshot({ metadata: newSnapshotMetadata({ index, term, confState }) }));
  cut.append(encodeBatch(newHardState({ term: last.term, commit: last.index }), entries.slice(covered), true));
  cut.close();
  removeSnapshotFiles(dir);
  return dir;
}

function removeSnapshotFiles({ snap }) {
  for (const name of readdirSync(snap)) if (name.endsWith(".snap")) rmSync(join(snap, name));
}

describe("server, in place of etcd", () => {
  async function lone() {
    const root = tempFolder();
    const place = await newPlace(root, "one");
    const member = new LabMember(place, "spawned");
    const flags = [`--initial-cluster=one=${member.peerUrl}`, "--snapshot-count=10"];
    return { member, place, flags, copy: join(root, "one/member/snap/db") };
  }

  async function write(client, from, to) {
    for (let i = from; i < to; i++) await client.ok(KVService.put, put(`/k/${i}`, `${i}`));
  }

  it("keeps a copy in etcd's format of what it has committed, with --etcd-copy=continuous", async () => {
    const { member, flags, copy } = await lone();
    await member.start([...flags, "--etcd-copy=continuous"]);
    await member.ready();
    await write(member.client, 0, 20);
    const keysIn = () => {
      if (!existsSync(copy)) return [];
      const source = openFileSource(copy);
      try {
        const pairs = new BboltImage(source).bucket(encodeUtf8("key")).pairs();
        return Array.from(pairs, ({ value }) => decodeUtf8(decodeKeyValue(value).key));
      } finally {
        source.close();
      }
    };
    await member.wait("the copy has all keys", () => (keysIn().length === 20 ? true : undefined));
    await member.kill();
    assert.deepEqual(
      keysIn(),
      Array.from({ length: 20 }, (_, i) => `/k/${i}`),
    );
    // No etcd has run here, so its own backend is used.
    await member.start(flags);
    await member.ready();
    await member.stop();
    assert.doesNotMatch(member.log, /importing a backend in etcd's format/);
  });

  it("refuses a directory that a newer etcd has upgraded", async () => {
    const { member, place, flags, copy } = await lone();
    await member.start([...flags, "--advertise-version=3.6.0", "--etcd-copy=continuous"]);
    await member.ready();
    await member.wait("there is a copy of the agreed version", () =>
      existsSync(copy) && readFileSync(copy).includes("3.6.0") ? true : undefined,
    );
    await member.stop();
    rmSync(join(place.dataDir, "member/backend"), { recursive: true });
    await member.start([...flags, "--advertise-version=3.5.30"]);
    assert.notEqual((await member.ended()).code, 0);
    assert.match(member.log, /incompatible with the cluster of .*member\/snap\/db, which speaks 3\.6\.0/);
  });

  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    // With few entries there is no snapshot yet; with one, the log begins at it.
    for (const count of ["10", "10000"]) {
      it(`alternates with etcd ${minor}, also a killed one, with --snapshot-count=${count}`, {
        skip,
      }, async (t) => {
        const { member: ours, place, flags } = await lone();
        const theirs = new LabMember(place, "spawned", program);
        const both = [flags[0], `--snapshot-count=${count}`];
        let before = {};
        for (const [turn, member] of [theirs, ours, theirs, ours, theirs].entries()) {
          await member.serveFor(t, member === ours ? [...both, `--advertise-version=${claim}`] : both);
          if (turn > 0) assert.deepEqual(await stateOf(member.client), before);
          await writeSome(member.client, turn);
          before = await stateOf(member.client);
          // A killed member leaves no copy for etcd; then an export is needed.
          if (member === ours || turn === 0) await member.stop();
          else await member.kill();
        }
        assert.match(ours.log, /imported a backend in etcd's format/);
      });
    }
  }

  describe("a directory as etcd leaves it", () => {
    /** A member of ours has stopped, and without its own backend the directory is etcd's. */
    async function etcds(t, snapshotCount = 10_000, more = []) {
      const { place, flags } = await lone();
      const member = new LabMember(place, "inside");
      const own = [flags[0], `--snapshot-count=${snapshotCount}`, ...more];
      await member.serveFor(t, own);
      await writeSome(member.client, 0);
      const state = await stateOf(member.client);
      await member.stop();
      rmSync(join(place.dataDir, "member/backend"), { recursive: true });
      const [wal, snap] = ["wal", "snap"].map((name) => join(place.dataDir, "member", name));
      const segment = join(wal, readdirSync(wal)[0]);
      return { place, member, own, state, segment, snap, db: join(snap, "db") };
    }

    async function goesOn({ member, own, state }) {
      await member.start(own);
      await member.ready();
      assert.deepEqual(await stateOf(member.client), state);
      await member.stop();
    }

    async function refuses({ place, member, own }, why) {
      const before = filesIn(place.dataDir);
      await assert.rejects(member.start(own), why);
      assert.deepEqual(filesIn(place.dataDir), before);
    }

    it("starts from a log alone, and from one without its snapshots", async (t) => {
      const begun = await etcds(t);
      writeFileSync(begun.db, "");
      await goesOn(begun);
      const bare = await etcds(t, 10);
      removeSnapshotFiles(bare);
      await goesOn(bare);
    });

    for (const [log, keepsEntries, version] of [
      ["whose first segment is gone", true, "3.7.1"],
      ["that ends with a snapshot from the leader", false, "3.6.14"],
    ]) {
      it(`starts without snapshot files from a log ${log}, if the backend covers it`, async (t) => {
        const claim = `--advertise-version=${version}`;
        const data = await etcds(t, 10, [claim]);
        const { root } = cutLogWithoutSnapshotFiles(data.place.dataDir, keepsEntries);
        const own = readFileSync(data.db);
        writeFileSync(data.db, "");
        await refuses(data, /neither the backend nor a received snapshot reaches that index/);
        writeFileSync(data.db, own);
        await goesOn(data);
        removeSnapshotFiles(dataDir(root));
        const exported = runQuorate("export", `--data-dir=${root}`, `--to=${root}.new`);
        if (version === "3.6.14") return assert.match(exported.stderr, /etcd 3.6.0 needs a file member.snap/);
        assert.equal(exported.status, 0, exported.stderr);
        await goesOn({ ...data, own: [claim, `--data-dir=${root}.new`] });
      });
    }

    it("refuses a backend of which the structure is damaged", async (t) => {
      const data = await etcds(t);
      const bytes = readFileSync(data.db).subarray(0, -STAMP_BYTES);
      const whole = new Uint8Array(bytes);
      // The id of a page after the two meta pages.
      bytes[2 * 4096] ^= 1;
      writeFileSync(data.db, bytes);
      await refuses(data, /member\/snap\/db cannot be imported: page 2: says it is page 3/);
      writeFileSync(data.db, whole.subarray(0, 3 * 4096));
      await refuses(
        data,
        /member\/snap\/db cannot be imported: .*; put back the file that belongs here, or replace this member/,
      );
      writeFileSync(data.db, whole);
      await goesOn(data);
    });

    it("refuses a copy of ours with a flipped bit in a value", async (t) => {
      const data = await etcds(t);
      const bytes = readFileSync(data.db);
      bytes[bytes.indexOf("0".repeat(100))] ^= 1;
      writeFileSync(data.db, bytes);
      await refuses(data, /member\/snap\/db cannot be imported: its checksum does not match/);
    });

    it("refuses a log that was cut before what the backend has", async (t) => {
      const data = await etcds(t);
      const log = readFileSync(data.segment);
      const end = log.findLastIndex((byte) => byte !== 0);
      truncateSync(data.segment, end >> 1);
      await refuses(
        data,
        /db does not belong to the log beside it: it holds entry \d+, and the log ends at \d+; put back.*snapshot restore/,
      );
      const restored = runQuorate(
        "snapshot",
        "restore",
        data.db,
        "--skip-hash-check",
        `--data-dir=${tempFolder()}/new`,
      );
      assert.equal(restored.status, 0, restored.stderr);
      writeFileSync(data.segment, log);
      await goesOn(data);
    });

    it("refuses a backend that is older than the log, or another cluster's", async (t) => {
      const data = await etcds(t, 10);
      const other = await etcds(t, 10);
      const own = readFileSync(data.db);
      writeFileSync(data.db, readFileSync(other.db));
      await refuses(data, /db does not belong to the log beside it: it is of another cluster/);
      writeFileSync(data.db, "");
      await refuses(
        data,
        /its log begins at index \d+, and neither the backend nor a received snapshot reaches that index/,
      );
      writeFileSync(data.db, own);
      await goesOn(data);
    });
  });
});
