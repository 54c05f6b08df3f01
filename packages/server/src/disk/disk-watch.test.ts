import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LOW_DISK_BYTES } from "@quorate/storage";
import { createLogger } from "@quorate/telemetry";
import { DiskWatch } from "./disk-watch.ts";

/** A watch over disks whose free bytes the test sets; undefined: they cannot be told. */
function lab(free: Record<string, number | undefined>) {
  const lines: string[] = [];
  const sink = { write: (line: string) => void lines.push((JSON.parse(line) as { msg: string }).msg) };
  const told: string[] = [];
  const watch = new DiskWatch({
    dirs: Object.keys(free),
    freeBytes: async (dir) => free[dir] ?? Promise.reject(new Error("gone")),
    onLook: (room) => told.push(room),
    logger: createLogger({ level: "info", format: "json" }, { sink, wallMs: () => 0 }),
  });
  return { watch, lines, told, free };
}

describe("server/disk/disk-watch", () => {
  it("tells how much room there is after each look, and logs what has changed", async () => {
    const { watch, lines, told, free } = lab({ data: LOW_DISK_BYTES });
    for (const bytes of [LOW_DISK_BYTES, LOW_DISK_BYTES - 1, LOW_DISK_BYTES - 1, 0]) {
      free["data"] = bytes;
      await watch.look();
    }
    assert.deepEqual(told, ["enough", "low", "low", "full"]);
    assert.deepEqual(lines, ["little room is left on the disk", "the disk is full"]);
    assert.deepEqual([watch.shortDir, watch.freeBytes], ["data", 0]);
  });

  it("believes in room again only once there is clearly enough", async () => {
    const { watch, lines, told, free } = lab({ data: 0 });
    for (const bytes of [0, 20 * 1024 * 1024, LOW_DISK_BYTES, 2 * LOW_DISK_BYTES]) {
      free["data"] = bytes;
      await watch.look();
    }
    assert.deepEqual(told, ["full", "full", "low", "enough"]);
    assert.deepEqual(lines, ["the disk is full", "there is room on the disk again"]);
    assert.equal(watch.shortDir, undefined);
  });

  it("takes the fuller one of two disks, and one that cannot be told for one with room", async () => {
    const { watch, lines, told } = lab({ gone: undefined, data: 2 * LOW_DISK_BYTES, wal: LOW_DISK_BYTES - 1 });
    await watch.look();
    await watch.look();
    assert.deepEqual(told, ["low", "low"]);
    assert.equal(watch.shortDir, "wal");
    assert.deepEqual(lines, ["cannot tell how much room is left on the disk", "little room is left on the disk"]);
  });
});
