/**
 * `member/snap/db` is only a copy: whatever its state, a start and a restore end up with the member's data, or say what
 * is missing.
 */
import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { getPrefix, LabMember, type LabPlace, newPlace, pairs, put, restoreFlags, SERVER_MAIN } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { dataDir, findBackend, readStoredLog } from "@quorate/storage";
import { etcdBinary, runCommand, skipWithoutEtcd, tempFolder, waitUntil } from "@quorate/testkit";
import { findEtcdBackend, importEtcdBackend } from "../data-dir/node-etcd-data.ts";

const LAST = "the last value";
/** A busy member makes its first copy after a minute. */
const BEFORE_BUSY_COPY_MS = 45_000;
const IMPORTED = /imported a backend in etcd's format/;

async function serve(t, place, { mode = "inside", program, flags = [] } = {}) {
  const member = new LabMember(place, mode, program);
  return member.serveFor(t, [`--initial-cluster=one=${member.peerUrl}`, ...flags]);
}

function copyIn(place) {
  return join(place.dataDir, "member/snap/db");
}

async function contentOf({ client }) {
  const { kvs, header } = await client.ok(KVService.range, getPrefix("/"));
  return { revision: header.revision, pairs: pairs(kvs).map((pair) => `${pair.slice(0, 30)} ${pair.length}`) };
}

function snapshot(...argv) {
  return runCommand(process.execPath, [SERVER_MAIN, "snapshot", ...argv], { timeoutMs: 0 });
}

/** What the command said, and what a member then serves. */
async function restore(t, file) {
  const place = await newPlace(tempFolder(), "one");
  const flags = restoreFlags(new LabMember(place, "inside"));
  const { exitCode, stderr } = await snapshot("restore", file, "--skip-hash-check", "--keep-revisions", ...flags);
  if (exitCode !== 0) return { stderr };
  return { stderr, content: await contentOf(await serve(t, place)) };
}

function flipBit(file, text) {
  const bytes = readFileSync(file);
  assert.ok(bytes.includes(text));
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at)) bytes[at] ^= 1;
  writeFileSync(file, bytes);
  const later = new Date(Date.now() + 3_600_000);
  utimesSync(file, later, later);
}

describe("server/the copy for etcd", () => {
  let original: LabPlace;
  /** A directory in an earlier state, with one key. */
  let early: LabPlace;
  let content: object;

  before(async () => {
    original = await newPlace(tempFolder(), "one");
    const member = new LabMember(original, "inside");
    const start = async () => {
      // So that only the stop commits the last writes.
      await member.start([`--initial-cluster=one=${member.peerUrl}`, "--backend-batch-interval=1h"]);
      await member.ready();
    };
    await start();
    await member.client.ok(KVService.put, put("/first", "1"));
    await member.stop();
    early = await clone();
    await start();
    for (let i = 0; i < 4; i++) await member.client.ok(KVService.put, put(`/large/${i}`, "x".repeat(500_000)));
    await member.client.ok(KVService.put, put("/last", LAST));
    content = await contentOf(member);
    await member.stop();
  });

  async function clone(...outdatedParts) {
    const place = { ...original, dataDir: join(tempFolder(), "one") };
    cpSync(original.dataDir, place.dataDir, { recursive: true });
    for (const part of outdatedParts)
      cpSync(join(early.dataDir, "member", part), join(place.dataDir, "member", part), { recursive: true });
    return place;
  }

  it("is renewed when the member is idle with --etcd-copy=continuous, and restores with its age", async (t) => {
    const place = await clone();
    const member = await serve(t, place, { mode: "spawned", flags: ["--etcd-copy=continuous"] });
    await member.client.ok(KVService.put, put("/idle", "then idle"));
    const isCopied = () => readFileSync(copyIn(place)).includes("then idle") || undefined;
    await waitUntil("the copy has the write", BEFORE_BUSY_COPY_MS, isCopied);
    const written = await contentOf(member);
    const live = await restore(t, copyIn(place));
    assert.match(live.stderr, /is running: stop it, or use `quorate snapshot save`/);
    await member.kill();
    const lone = `${place.dataDir}.db`;
    cpSync(copyIn(place), lone);
    utimesSync(lone, 0, 0);
    const { stderr, content: restored } = await restore(t, lone);
    assert.deepEqual(restored, written);
    assert.match(stderr, /one\.db is a copy from a data directory, written at 2\S+Z \(\d+ (seconds|minutes) ago\)/);
  });

  it("restores the backend and the WAL beside an outdated copy", async (t) => {
    const place = await clone("snap/db", "backend");
    const { stderr, content: restored } = await restore(t, copyIn(place));
    assert.deepEqual(restored, content);
    assert.match(stderr, /is only a copy: restoring from .*db\.lmdb and its WAL/);
    const status = await snapshot("status", copyIn(place));
    assert.equal(status.exitCode, 0);
    assert.match(status.stderr, /the member's data is in .*db\.lmdb.*\n.*written at/);
  });

  it("restores a member that has no copy, and says so if the WAL is missing too", async (t) => {
    const place = await clone();
    for (const part of ["snap/db", "wal"]) rmSync(join(place.dataDir, "member", part), { recursive: true });
    const { stderr, content: restored } = await restore(t, copyIn(place));
    assert.deepEqual(restored, content);
    assert.match(stderr, /the newest writes may be missing, because the WAL cannot be used/);
    assert.match((await snapshot("status", copyIn(place))).stderr, /db does not exist: the member's data is in/);
  });

  it("does not fall back to the copy unasked where the backend is damaged", async (t) => {
    const place = await clone("snap/db");
    flipBit(findBackend(dataDir(place.dataDir)), LAST);
    const { stderr, content: restored } = await restore(t, copyIn(place));
    assert.equal(restored, undefined);
    assert.match(stderr, /Error: .*db\.lmdb.*; to restore from .* alone, copy it to another directory/);
  });

  it("never uses a damaged copy, however new its file time is", async (t) => {
    const place = await clone();
    flipBit(copyIn(place), LAST);
    const lone = `${place.dataDir}.db`;
    cpSync(copyIn(place), lone);
    assert.match((await restore(t, lone)).stderr, /Error: .*one\.db is damaged: its checksum does not match/);
    assert.deepEqual((await restore(t, copyIn(place))).content, content);
    const member = await serve(t, place);
    assert.deepEqual(await contentOf(member), content);
    assert.doesNotMatch(member.log, IMPORTED);
  });

  describe("after etcd has continued", { skip: skipWithoutEtcd() }, () => {
    async function continued(t) {
      const place = await clone();
      const etcd = await serve(t, place, { mode: "spawned", program: [etcdBinary()] });
      await etcd.client.ok(KVService.put, put("/etcd", "written by etcd"));
      const theirs = await contentOf(etcd);
      await etcd.stop();
      return { place, theirs };
    }

    it("imports its file, however old its file time is, and only once", async (t) => {
      const { place, theirs } = await continued(t);
      utimesSync(copyIn(place), 0, 0);
      // A start that ends right after the import leaves backend and file at the same index.
      const dir = dataDir(place.dataDir);
      const found = findEtcdBackend(dir);
      assert.ok(found !== undefined);
      await importEtcdBackend(found, readStoredLog(dir), { dir, quotaBytes: 0, logger: silentLogger });
      flipBit(copyIn(place), LAST);
      const member = await serve(t, place);
      assert.deepEqual(await contentOf(member), theirs);
      assert.doesNotMatch(member.log, IMPORTED);
    });

    it("continues from the backend and the WAL if its file is broken", async (t) => {
      const { place, theirs } = await continued(t);
      // Keys out of order, which only the import notices.
      const bytes = readFileSync(copyIn(place));
      const key = Buffer.from([0, 0, 0, 0, 0, 0, 0, theirs.revision, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0]);
      for (let at = bytes.indexOf(key); at >= 0; at = bytes.indexOf(key, at)) bytes[at + 7] = 1;
      writeFileSync(copyIn(place), bytes);
      const member = await serve(t, place);
      assert.deepEqual(await contentOf(member), theirs);
      assert.match(member.log, /ignoring member\/snap\/db/);
    });
  });
});
