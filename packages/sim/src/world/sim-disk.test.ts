import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { hasCode, Prng, silentLogger } from "@quorate/base";
import { newEntry } from "@quorate/proto";
import { dataDir, encodeBatch, MemberStorage } from "@quorate/storage";
import { entryIds, PowerLoss, sampleEntries, sampleSnapshot, sampleState } from "@quorate/testkit";
import { type DiskErrorKind, SimDisk } from "./sim-disk.ts";

const DIR = dataDir("/m1");
const METADATA = Uint8Array.of(8, 1, 16, 2);
/** As long as a real id. With a short one, a damaged vote may look like a term. */
const VOTE = 0x8e9e05c52164694dn;

function open(disk: SimDisk): MemberStorage {
  const options = { dir: DIR, metadata: METADATA, logger: silentLogger, segmentSizeBytes: 4_096, keepSegments: 1 };
  return new MemberStorage(disk.files, options);
}

/** A closed disk with some durable segments and a snapshot file. By default a restart needs every segment. */
function filledDisk(random: Prng, snapshotIndex = 5): SimDisk {
  const disk = new SimDisk(DIR);
  const storage = open(disk);
  for (let index = 1; index <= 60; index++) {
    const size = 40 + random.below(300);
    storage.append(encodeBatch(sampleState(3, index - 1, VOTE), sampleEntries(index, index, 3, size), true));
  }
  storage.saveSnapshot(sampleSnapshot(snapshotIndex, 3));
  storage.close();
  disk.lose("power", random);
  return disk;
}

function codeThrown(body: () => unknown): string {
  try {
    body();
  } catch (error) {
    for (const code of ["Corrupt", "BadDataDir", "IoFailed", "Poisoned", "SnapshotNotFound"] as const)
      if (hasCode(error, code)) return code;
    throw error;
  }
  return "nothing";
}

describe("sim/world/sim-disk", () => {
  it("loses power in the chosen operation, and has it again after lose", () => {
    const disk = new SimDisk(DIR);
    disk.files.makeDir("/m1");
    disk.armPowerLoss(1);
    disk.files.makeDir("/m2");
    assert.throws(() => disk.files.makeDir("/m3"), PowerLoss);
    assert.equal(disk.hasPower, false);
    disk.lose("power", new Prng(1));
    assert.ok(disk.hasPower);
    disk.files.makeDir("/m4");
  });

  it("forgets what was armed when the process ends", () => {
    const disk = new SimDisk(DIR);
    disk.armPowerLoss(2);
    disk.armError("EIO", 1);
    disk.lose("kill", new Prng(1));
    for (const name of ["a", "b", "c"]) disk.files.makeDir(`/${name}`);
    assert.equal(disk.injected, 0);
  });

  it("fails one sync with EIO: the data stays readable until a power loss", () => {
    const disk = new SimDisk(DIR);
    const storage = open(disk);
    disk.armError("EIO", 1);
    const batch = encodeBatch(sampleState(1, 0, VOTE), sampleEntries(1, 3), true);
    assert.throws(() => storage.append(batch), { code: "Poisoned" });
    assert.equal(disk.injected, 1);
    const left = disk.copy();
    assert.equal(entryIds(open(left).restored.entries), "1/1 2/1 3/1");
    disk.lose("power", new Prng(1));
    assert.equal(entryIds(open(disk).restored.entries), "");
  });

  it("makes durable what a restart has read, although its sync had failed", () => {
    const disk = new SimDisk(DIR);
    const storage = open(disk);
    disk.armError("EIO", 1);
    assert.throws(() => storage.append(encodeBatch(undefined, sampleEntries(1, 3), true)));
    disk.lose("kill", new Prng(1));
    assert.equal(entryIds(open(disk).restored.entries), "1/1 2/1 3/1");
    disk.lose("power", new Prng(1));
    assert.equal(entryIds(open(disk).restored.entries), "1/1 2/1 3/1");
  });

  for (const what of ["ENOSPC", "short"] satisfies DiskErrorKind[]) {
    it(`writes partially and fails once, at the first write from the chosen operation on: ${what}`, () => {
      const disk = new SimDisk(DIR);
      disk.files.makeDir("/d");
      const file = disk.files.open("/d/f", "create");
      disk.armError(what, 1);
      file.write(new Uint8Array(10).fill(1), 0);
      file.sync();
      assert.throws(() => file.write(new Uint8Array(2_000).fill(2), 10), { code: "IoFailed" });
      assert.equal(file.size(), 512, "whole sectors of what came through");
      file.write(new Uint8Array(10).fill(2), 10);
      assert.equal(disk.injected, 1);
    });
  }

  it("leaves a torn tail after a short write, which a restart truncates", () => {
    const disk = new SimDisk(DIR);
    const storage = open(disk);
    storage.append(encodeBatch(sampleState(1, 0, VOTE), sampleEntries(1, 3), true));
    disk.armError("short", 0);
    assert.throws(() => storage.append(encodeBatch(undefined, sampleEntries(4, 9, 1, 2_000), true)));
    disk.lose("kill", new Prng(1));
    const { entries } = open(disk).restored;
    assert.ok(entries.length >= 3 && entries.length < 9, entryIds(entries));
  });

  it("flips a bit: a restart rejects the log, sets a snapshot aside, or is unaffected", () => {
    const found = { refused: 0, setAside: 0, same: 0 };
    for (let seed = 0; seed < 120; seed++) {
      const random = new Prng(seed);
      const disk = filledDisk(random);
      const before = open(disk.copy()).restored;
      const did = disk.damage("bitrot", random);
      assert.match(did ?? "", /^bit \d of byte \d+ of \/m1\/member\//);
      const code = codeThrown(() => {
        const { entries, snapshot, hardState } = open(disk).restored;
        // Without the snapshot the whole log is read again.
        assert.deepEqual(entries.slice(-before.entries.length), before.entries, did);
        assert.deepEqual(hardState, before.hardState, did);
        if (snapshot !== undefined) assert.deepEqual(snapshot, before.snapshot, did);
        found[snapshot === undefined ? "setAside" : "same"]++;
      });
      if (code !== "nothing") assert.equal(code, "Corrupt", did);
      if (code === "Corrupt") found.refused++;
    }
    assert.ok(found.refused > 60, `${found.refused} were refused`);
    assert.ok(found.setAside > 0, "no snapshot was hit");
  });

  it("makes a sector unreadable: a restart fails, or sets the snapshot aside and loses nothing", () => {
    let setAside = 0;
    for (let seed = 0; seed < 30; seed++) {
      const random = new Prng(seed);
      const disk = filledDisk(random);
      const before = open(disk.copy()).restored;
      const did = disk.damage("latent", random);
      assert.match(did ?? "", /^sector \d+ of .* cannot be read$/);
      disk.lose("kill", random);
      if (did?.includes(".snap ") !== true) {
        assert.throws(() => open(disk), { code: "IoFailed" }, did);
        continue;
      }
      const { entries, snapshot, hardState } = open(disk).restored;
      assert.equal(snapshot, undefined, did);
      // Without the snapshot the whole log is read again.
      assert.deepEqual(entries.slice(-before.entries.length), before.entries, did);
      assert.deepEqual(hardState, before.hardState, did);
      setAside++;
    }
    assert.ok(setAside > 0, "no snapshot was hit");
  });

  it("misdirects a sector, which a restart detects", () => {
    for (let seed = 0; seed < 100; seed++) {
      const random = new Prng(seed);
      const disk = filledDisk(random);
      const did = disk.damage("misdirected", random);
      assert.match(did ?? "", /^sector \d+ of .* was written over sector \d+$/);
      assert.throws(() => open(disk), { code: "Corrupt" }, did);
    }
  });

  it("restarts with all entries if only a segment before the snapshot is damaged", () => {
    const disk = filledDisk(new Prng(1), 40);
    const before = open(disk.copy()).restored;
    const first = disk.files.list(DIR.wal).find((name) => name.endsWith(".wal"));
    disk.files.open(`${DIR.wal}/${first}`, "readwrite").write(new Uint8Array(512).fill(7), 512);
    assert.deepEqual(open(disk).restored, before);
  });

  it("damages nothing on an empty disk", () => {
    const disk = new SimDisk(DIR);
    for (const what of ["bitrot", "latent", "misdirected"] as const)
      assert.equal(disk.damage(what, new Prng(1)), undefined);
    open(disk).close();
    assert.equal(disk.damage("misdirected", new Prng(1)), undefined);
  });

  it("makes an independent copy", () => {
    const disk = new SimDisk(DIR);
    const storage = open(disk);
    storage.append(encodeBatch(undefined, [newEntry({ index: 1, term: 1 })], false));
    const old = disk.copy();
    storage.append(encodeBatch(undefined, [newEntry({ index: 2, term: 1 })], true));
    old.lose("power", new Prng(1));
    disk.lose("power", new Prng(1));
    assert.equal(entryIds(open(old).restored.entries), "1/1");
    assert.equal(entryIds(open(disk).restored.entries), "1/1 2/1");
  });

  it("is empty after a wipe, which invalidates open handles", () => {
    const disk = new SimDisk(DIR);
    const storage = open(disk);
    disk.wipe();
    assert.throws(() => storage.sync(), { code: "Poisoned" });
    assert.ok(open(disk).restored.isNew);
  });
});
