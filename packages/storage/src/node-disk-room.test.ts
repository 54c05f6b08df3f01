import assert from "node:assert/strict";
import fs, { writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { hasRoomFor, LOW_DISK_BYTES } from "./disk-room.ts";
import { checkRoomFor, freeBytes, isRoomFor } from "./node-disk-room.ts";
import { mountSmallDisk } from "./testing/node-small-disk.ts";

const MIB = 1024 * 1024;

/** Makes statfs report these figures, or fail with this error. */
function report(t: TestContext, result: object): void {
  const statfs = (): object => {
    if (result instanceof Error) throw result;
    return result;
  };
  t.mock.method(fs, "statfsSync", statfs);
  t.mock.method(fs.promises, "statfs", async () => statfs());
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

describe("storage/node-disk-room", () => {
  it("counts blocks in frsize", async (t) => {
    report(t, { bsize: MIB, frsize: 4096, blocks: 10_000, bavail: 256 });
    assert.equal(await freeBytes(tmpdir()), MIB);
    assert.ok(!isRoomFor(2 * MIB, tmpdir(), 0));
    assert.throws(() => checkRoomFor(MIB, tmpdir()), { code: "NoSpace", message: /enlarge the volume$/ });
  });

  for (const [what, result] of Object.entries({
    "only zeros": { frsize: 4096, blocks: 0, bavail: 0 },
    "no block size": { bsize: 0, frsize: 0, blocks: 100, bavail: 50 },
    "more free blocks than blocks": { frsize: 4096, blocks: 1, bavail: 2 },
    "a negative count, unsigned": { frsize: 4096, blocks: 2 ** 64, bavail: 2 ** 64 },
    "an error": Object.assign(new Error("not implemented"), { code: "ENOSYS" }),
  })) {
    it(`refuses nothing if statfs gives ${what}`, async (t) => {
      report(t, result);
      assert.equal(await freeBytes(tmpdir()), Number.POSITIVE_INFINITY);
      assert.ok(isRoomFor(MIB, tmpdir(), MIB));
      checkRoomFor(MIB, tmpdir());
    });
  }

  it("calls a disk low before the next segment of the log and the reserve do not fit", () => {
    assert.equal(LOW_DISK_BYTES, 64_000_000 + 64 * MIB);
  });

  it("has room for a file only if the reserve is left", () => {
    assert.ok(hasRoomFor(MIB, 65 * MIB));
    assert.ok(!hasRoomFor(MIB + 1, 65 * MIB));
  });

  it("tells what a file system has left", async (t) => {
    const disk = tempFolder();
    if (!mountSmallDisk(t, disk, 8)) return;
    assert.equal(await freeBytes(disk), 8 * MIB);
    writeFileSync(join(disk, "file"), new Uint8Array(3 * MIB));
    assert.equal(await freeBytes(disk), 5 * MIB);
  });

  it("says what it cannot ask", async () => {
    await assert.rejects(freeBytes(join(tmpdir(), "not-there-at-all")), { code: "IoFailed", message: /ENOENT/ });
  });
});
