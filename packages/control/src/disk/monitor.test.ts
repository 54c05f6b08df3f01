import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { DiskMonitor } from "./monitor.ts";

const MIB = 1024 * 1024;
const LOW = 100 * MIB;

/** `levelAt` measures with so many bytes free in "wal". A directory that is not in `free` cannot be measured. */
function setUp(dirs: readonly string[], free: Record<string, number> = {}) {
  const lines: string[] = [];
  const log = (line: string): void => void lines.push(line);
  const monitor = new DiskMonitor({
    dirs,
    lowBytes: LOW,
    freeBytes: (dir, done, failed) => (dir in free ? done(free[dir]!) : failed(new Error("gone"))),
    logger: { debug: log, info: log, warn: log, error: log },
  });
  const levelAt = (bytes: number): string[] => {
    const levels: string[] = [];
    free["wal"] = bytes;
    monitor.measure((level) => levels.push(level));
    return levels;
  };
  return { monitor, lines, levelAt };
}

describe("control/disk/monitor", () => {
  it("reports the level after each measurement, and logs its changes", () => {
    const { monitor, lines, levelAt } = setUp(["wal"]);
    assert.deepEqual([LOW, LOW - 1, LOW - 1, 0].flatMap(levelAt), ["enough", "low", "low", "full"]);
    assert.deepEqual(lines, ["disk space is low", "the disk is full"]);
    assert.deepEqual([monitor.shortDir, monitor.freeBytes], ["wal", 0]);
  });

  it("keeps no figure for a disk that stops reporting one", () => {
    const { monitor, lines, levelAt } = setUp(["wal"]);
    assert.deepEqual([0, Number.POSITIVE_INFINITY, Number.NaN].flatMap(levelAt), ["full", "enough", "enough"]);
    assert.deepEqual(lines, ["the disk is full", "cannot measure free disk space"]);
    assert.equal(monitor.freeBytes, undefined);
  });

  it("leaves a level only well above its threshold", () => {
    const { monitor, lines, levelAt } = setUp(["wal"]);
    const levels = [0, 32 * MIB - 1, 32 * MIB, 1.25 * LOW - 1, 1.25 * LOW].flatMap(levelAt);
    assert.deepEqual(levels, ["full", "full", "low", "low", "enough"]);
    assert.deepEqual(lines, ["the disk is full", "disk space is available again"]);
    assert.equal(monitor.shortDir, undefined);
  });

  it("goes by the fullest disk, and warns once of one that cannot be measured", () => {
    const { monitor, lines, levelAt } = setUp(["gone", "data", "wal"], { data: 2 * LOW });
    assert.deepEqual([LOW - 1, LOW - 1].flatMap(levelAt), ["low", "low"]);
    assert.equal(monitor.shortDir, "wal");
    assert.deepEqual(lines, ["cannot measure free disk space", "disk space is low"]);
  });
});
