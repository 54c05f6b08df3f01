import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { concatBytes, hasCode, Prng, type Random } from "@quorate/base";
import { withSeed } from "../seed.ts";
import { MemoryDisk, PowerLoss } from "./memory-disk.ts";

const keepNothing: Random = { below: (bound) => bound - 1 };
const keepAll: Random = { below: () => 0 };
const bytes = (length: number, value: number): Uint8Array => new Uint8Array(length).fill(value);

function diskWith(path: string, content: Uint8Array): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDir("/d");
  disk.syncDir("/");
  const file = disk.open(path, "create");
  file.write(content, 0);
  file.sync();
  disk.syncDir("/d");
  return disk;
}

describe("testkit/memory-disk", () => {
  it("reads what was written, short only at the end", () => {
    const disk = diskWith("/d/f", Uint8Array.of(1, 2, 3));
    const target = new Uint8Array(8);
    assert.equal(disk.open("/d/f", "read").read(target, 1), 2);
    assert.deepEqual([...target.subarray(0, 2)], [2, 3]);
    assert.deepEqual(disk.list("/d"), ["f"]);
  });

  it("keeps synced bytes under synced names through a power loss", () => {
    const after = diskWith("/d/f", bytes(2000, 7)).afterPowerLoss(keepNothing);
    assert.deepEqual(after.contents("/d/f"), bytes(2000, 7));
  });

  it("forgets a name whose directory was not synced, although its bytes were", () => {
    const disk = diskWith("/d/f", bytes(10, 1));
    const file = disk.open("/d/g", "create");
    file.write(bytes(10, 2), 0);
    file.sync();
    disk.remove("/d/f");
    assert.deepEqual(disk.afterPowerLoss(keepNothing).list("/d"), ["f"]);
  });

  it("forgets a directory whose parent was not synced", () => {
    const disk = new MemoryDisk();
    disk.makeDir("/a/b");
    disk.syncDir("/a");
    assert.equal(disk.afterPowerLoss(keepNothing).exists("/a"), false);
  });

  it("renames atomically: one of the two names is there, never both or neither", () => {
    for (let seed = 0; seed < 20; seed++) {
      const disk = diskWith("/d/f", bytes(1, 1));
      disk.rename("/d/f", "/d/g");
      assert.equal(disk.afterPowerLoss(new Prng(seed)).list("/d").length, 1);
    }
  });

  it("keeps any subset of unsynced sectors, each whole", () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 64; seed++) {
      const disk = diskWith("/d/f", bytes(1536, 1));
      disk.open("/d/f", "readwrite").write(bytes(1536, 2), 0);
      const left = disk.afterPowerLoss(new Prng(seed)).contents("/d/f");
      const sectors = [0, 1, 2].map((i) => new Set(left.subarray(i * 512, (i + 1) * 512)));
      assert.ok(sectors.every((values) => values.size === 1));
      seen.add(sectors.map((values) => [...values][0]).join(""));
    }
    assert.equal(seen.size, 8);
  });

  it("may keep all unsynced data", () => {
    const disk = diskWith("/d/f", bytes(100, 1));
    disk.open("/d/f", "readwrite").write(bytes(1000, 2), 50);
    assert.equal(disk.afterPowerLoss(keepAll).contents("/d/f").length, 1050);
  });

  it("reads zeros in what a truncation added, whatever was there before", () => {
    const disk = diskWith("/d/f", bytes(1000, 9));
    const file = disk.open("/d/f", "readwrite");
    file.truncate(100);
    file.truncate(1000);
    assert.equal(disk.contents("/d/f").indexOf(0), 100);
  });

  it("never saves the data of a failed sync, though reads still see it", () => {
    const disk = diskWith("/d/f", bytes(10, 1));
    const file = disk.open("/d/f", "readwrite");
    file.write(bytes(10, 2), 0);
    disk.fails = ({ kind }) => kind === "datasync";
    assert.throws(
      () => file.datasync(),
      (error) => hasCode(error, "IoFailed"),
    );
    disk.fails = () => false;
    assert.deepEqual(disk.contents("/d/f"), bytes(10, 2));
    assert.deepEqual(disk.afterPowerLoss(keepAll).contents("/d/f"), bytes(10, 1));
  });

  it("loses power before the chosen operation, and fails all later calls", () => {
    const disk = diskWith("/d/f", bytes(10, 1));
    disk.armPowerLoss(1);
    const file = disk.open("/d/f", "readwrite");
    file.write(bytes(1, 2), 0);
    assert.throws(() => file.datasync(), PowerLoss);
    assert.throws(() => disk.list("/d"), PowerLoss);
    assert.deepEqual(disk.operations.at(-1), { kind: "write", path: "/d/f", length: 1 });
  });

  it("has the codes of the Disk port", () => {
    const disk = diskWith("/d/f", bytes(1, 1));
    assert.throws(
      () => disk.open("/d/f", "create"),
      (error) => hasCode(error, "Exists"),
    );
    for (const use of [
      () => disk.open("/d/none", "read"),
      () => disk.remove("/d/none"),
      () => disk.rename("/d/none", "/d/g"),
      () => disk.list("/none"),
      () => disk.syncDir("/none"),
    ]) {
      assert.throws(use, (error) => hasCode(error, "NotFound"));
    }
  });

  it("saves exactly the synced contents after scattered writes", () => {
    withSeed("memory-disk", ({ prng }) => {
      const disk = diskWith("/d/f", new Uint8Array(0));
      const file = disk.open("/d/f", "readwrite");
      let synced: Uint8Array = new Uint8Array(0);
      for (let step = 0; step < 300; step++) {
        if (prng.chance(0.8)) file.write(bytes(prng.below(1500), 1 + prng.below(255)), prng.below(6000));
        else file.truncate(prng.below(6000));
        if (!prng.chance(0.3)) continue;
        file.datasync();
        synced = disk.contents("/d/f");
      }
      assert.deepEqual(disk.afterPowerLoss(keepNothing).contents("/d/f"), synced);
    });
  });

  it("never saves what a failed sync lost, whatever is synced later", () => {
    const disk = diskWith("/d/f", bytes(1024, 1));
    const file = disk.open("/d/f", "readwrite");
    file.write(bytes(512, 2), 0);
    disk.fails = ({ kind }) => kind === "sync";
    assert.throws(() => file.sync());
    disk.fails = () => false;
    file.write(bytes(512, 3), 512);
    file.sync();
    assert.deepEqual(disk.afterPowerLoss(keepAll).contents("/d/f"), concatBytes([bytes(512, 1), bytes(512, 3)]));
  });

  it("loses nothing with a killed process, and what was unsynced can still be lost", () => {
    const disk = diskWith("/d/f", bytes(10, 1));
    disk.open("/d/f", "readwrite").write(bytes(10, 2), 0);
    disk.rename("/d/f", "/d/g");
    const after = disk.afterKill();
    assert.deepEqual(after.contents("/d/g"), bytes(10, 2));
    assert.throws(() => disk.list("/d"), PowerLoss);
    assert.equal(disk.isAlive, false);
    const later = after.afterPowerLoss(keepNothing);
    assert.deepEqual(later.list("/d"), ["f"]);
    assert.deepEqual(later.contents("/d/f"), bytes(10, 1));
  });

  it("tears sectors with tornSectors: a new prefix and an old rest", () => {
    let torn = 0;
    for (let seed = 0; seed < 64; seed++) {
      const disk = diskWith("/d/f", bytes(512, 1));
      disk.open("/d/f", "readwrite").write(bytes(512, 2), 0);
      const left = disk.afterPowerLoss(new Prng(seed), { tornSectors: true }).contents("/d/f");
      const old = left.indexOf(1);
      if (old > 0) torn++;
      if (old >= 0) assert.ok(left.subarray(old).every((value) => value === 1));
    }
    assert.ok(torn > 0);
  });

  it("stores a prefix of a failed write, in whole sectors", () => {
    const disk = diskWith("/d/f", bytes(1_200, 1));
    const file = disk.open("/d/f", "readwrite");
    disk.fails = () => 900;
    assert.throws(
      () => file.write(bytes(1_190, 2), 10),
      (error) => hasCode(error, "IoFailed"),
    );
    const left = disk.contents("/d/f");
    assert.deepEqual([left.indexOf(2), left.lastIndexOf(2)], [10, 511]);
  });

  it("does not read a bad sector until all of it is written again, whatever happens to the process", () => {
    const disk = diskWith("/d/f", bytes(1536, 1));
    disk.spoil("/d/f", 700);
    for (const next of [disk.clone(), disk.afterPowerLoss(keepAll)]) {
      const file = next.open("/d/f", "readwrite");
      assert.equal(file.read(new Uint8Array(512), 0), 512);
      file.write(bytes(511, 2), 512);
      assert.throws(
        () => file.read(new Uint8Array(1536), 0),
        (error) => hasCode(error, "IoFailed"),
      );
      file.write(bytes(512, 2), 512);
      assert.equal(file.read(new Uint8Array(1536), 0), 1536);
    }
  });

  it("corrupts bytes in the cache and on disk, and leaves the rest unsynced", () => {
    const disk = diskWith("/d/f", bytes(1024, 1));
    disk.open("/d/f", "readwrite").write(bytes(1, 2), 600);
    disk.overwrite("/d/f", Uint8Array.of(9), 3);
    assert.equal(disk.contents("/d/f")[3], 9);
    const after = disk.afterPowerLoss(keepNothing).contents("/d/f");
    assert.deepEqual([after[3], after[600]], [9, 1]);
  });

  it("keeps only the newest operations, up to the limit, and counts them all", () => {
    const disk = new MemoryDisk({ keptOperations: 4 });
    for (let i = 0; i < 9; i++) disk.makeDir(`/${i}`);
    assert.equal(disk.begun, 9);
    assert.ok(disk.operations.length <= 4);
    assert.deepEqual(disk.operations.at(-1), { kind: "makeDir", path: "/8" });
    const silent = new MemoryDisk({ keptOperations: 0 });
    silent.makeDir("/a");
    assert.deepEqual(silent.operations, []);
    assert.equal(silent.afterKill().begun, 0);
  });
});
