/** Encrypted folders: the sample of format 2, and a running backup that has only the public key. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { constants, inflateRawSync } from "node:zlib";
import type { Client } from "@quorate/client";
import { suiteCluster } from "@quorate/harness";
import { tempFolder, until } from "@quorate/testkit";
import { revisionOfSnapshot } from "../folder/node-snapshot-image.ts";
import { openBackups, planRestore, readChanges, verifyBackup } from "../index.ts";
import { readCatalog } from "../testing/index.ts";
import { newAgeKey } from "../testing/node-age-key.ts";
import { clusterKeys, restoredKeys } from "../testing/node-restored.ts";
import { FLAGS, runBackup } from "../testing/node-running.ts";

/** Never rewrite it: every later version must read it. */
const SAMPLE = join(import.meta.dirname, "../../testdata/format-2");
const SAMPLE_KEY = { identityFile: `${SAMPLE}.key` };
const AGE = process.env["QUORATE_AGE"] ?? "age";
const NO_AGE = spawnSync(AGE, ["--version"]).status !== 0 && "no age: put it on the PATH, or name it in QUORATE_AGE";

/** Also in anything that is compressed, wherever in the file it starts. */
function holdsText(bytes: Buffer, text: string): boolean {
  const inflated = (at: number): Buffer | string => {
    try {
      return inflateRawSync(bytes.subarray(at), { finishFlush: constants.Z_SYNC_FLUSH });
    } catch {
      return "";
    }
  };
  return bytes.includes(text) || [...bytes.subarray(0, 1_000).keys()].some((at) => inflated(at).includes(text));
}

describe("backup/encrypted: the sample", () => {
  it("restores both histories with the key, and nothing without it or with another", async () => {
    const [newest, first] = await openBackups(SAMPLE);
    assert.deepEqual((await verifyBackup(SAMPLE, { ...SAMPLE_KEY, history: first!.history })).problems, []);
    assert.deepEqual(await restoredKeys(SAMPLE, 5, SAMPLE_KEY), ["a=4 2 5 3 0", "b=2 3 3 1 0"]);
    await assert.rejects(restoredKeys(SAMPLE, 5), { code: "BadKey", message: /is encrypted: an identity/ });
    await assert.rejects(readChanges(planRestore(newest!, 5)).next(), { code: "BadKey" });
    await assert.rejects(verifyBackup(SAMPLE, await newAgeKey()), { code: "BadKey", message: /does not fit/ });
  });

  it("finds a changed byte in any file, with the key and without", async () => {
    const dir = tempFolder();
    cpSync(SAMPLE, dir, { recursive: true });
    const { snapshots, segments, access } = await readCatalog(dir);
    for (const { name } of [...snapshots, ...segments]) {
      const path = access.store.pathOf(name);
      const bytes = readFileSync(path);
      writeFileSync(path, Uint8Array.from(bytes).with(-3, bytes.at(-3)! ^ 1));
      for (const options of [{}, SAMPLE_KEY])
        assert.ok((await verifyBackup(dir, options)).problems[0]?.startsWith(`${path} is damaged`), name);
      writeFileSync(path, bytes);
    }
  });

  it("has snapshots that the age command opens", { skip: NO_AGE }, async () => {
    const { snapshots, access } = await readCatalog(SAMPLE);
    const file = join(tempFolder(), "snapshot.db");
    execFileSync(AGE, ["-d", "-i", SAMPLE_KEY.identityFile, "-o", file, access.store.pathOf(snapshots[0]!.name)]);
    assert.equal(revisionOfSnapshot(file), snapshots[0]!.revision);
  });
});

describe("backup/encrypted: running", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1, flags: FLAGS });
  let db: Client;
  before(async () => {
    db = await cluster.connect();
  });
  const put = async (): Promise<number> => (await db.put("/registry/secrets/x", "hunter2-hunter2")).revision;

  it("continues after a kill with only the public keys, and has no key or value in the clear", async (t) => {
    const keys = [await newAgeKey(), await newAgeKey()];
    const options = { recipients: keys.map(({ recipient }) => recipient), flushIntervalMs: 50 };
    const [dir, clear] = [tempFolder(), await runBackup(t, db)];
    const first = await runBackup(t, db, options);
    for (const _ of [1, 2]) await first.backup.saved(await put());
    cpSync(first.dir, dir, { recursive: true });
    await first.backup.stop();
    const { backup } = await runBackup(t, db, { ...options, dir });
    const revision = await put();
    await Promise.all([backup.saved(revision), clear.backup.saved(revision)]);
    for (const key of keys) assert.deepEqual(await restoredKeys(dir, revision, key), await clusterKeys(db, revision));
    assert.equal((await readCatalog(dir)).snapshots.length, 1, "the summary has the auth state");
    const leaking = (folder: string): string[] =>
      readdirSync(folder).filter((name) =>
        ["hunter2", "/registry"].some((text) => holdsText(readFileSync(join(folder, name)), text)),
      );
    assert.deepEqual(leaking(dir), []);
    assert.ok(leaking(clear.dir).some((name) => name.startsWith("changes-")));
  });

  it("begins a history for new recipients, removes the old one after the retention, and never goes back", async (t) => {
    const { recipient, identityFile } = await newAgeKey();
    const clear = await runBackup(t, db);
    const { dir } = clear;
    await clear.backup.saved(await put());
    await clear.backup.stop();
    const options = { dir, recipients: [recipient], flushIntervalMs: 50 };
    const { backup, reports } = await runBackup(t, db, options);
    await reports(/^Beginning a new series in .*history-0002, because .* is not encrypted/);
    await backup.saved(await put());
    await backup.stop();
    assert.deepEqual(
      (await openBackups(dir)).map(({ recipients }) => recipients),
      [[recipient], undefined],
    );
    await assert.rejects(runBackup(t, db, { dir }), { code: "BadKey", message: /give --encrypt-to/ });

    const expiring = await runBackup(t, db, { ...options, retentionMs: 1, snapshotIntervalMs: 1 });
    await expiring.reports(/^Removed the series \w{8}/);
    await until(() => expiring.lines.some((line) => line.startsWith("Removed the files")), "the retention");
    await expiring.backup.stop();
    assert.deepEqual(readdirSync(dir), ["history-0002"]);
    const { problems, catalog } = await verifyBackup(dir, { identityFile });
    assert.deepEqual(problems, []);
    assert.equal(
      readdirSync(catalog.dir).filter((name) => name.endsWith(".age.json")).length,
      catalog.snapshots.length,
    );
  });
});
