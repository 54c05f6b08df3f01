import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { BackupNames, type LogRotation, planCleanup } from "./rotation.ts";

const DAY_MS = 86_400_000;
const AT = Date.UTC(2026, 10, 4, 18, 30, 0, 7);
const KEEP: LogRotation = {
  maxBytes: 1,
  maxAgeMs: Number.POSITIVE_INFINITY,
  maxBackups: Number.POSITIVE_INFINITY,
  isLocalTime: false,
  compresses: false,
};

describe("telemetry/log/rotation", () => {
  it("puts the time between a name and its extension, as lumberjack does", () => {
    assert.equal(new BackupNames("server.log", false).nameAt(AT), "server-2026-11-04T18-30-00.007.log");
    assert.equal(new BackupNames("server", false).nameAt(AT), "server-2026-11-04T18-30-00.007");
    assert.equal(new BackupNames("a.b.log", false).nameAt(AT), "a.b-2026-11-04T18-30-00.007.log");
  });

  it("recognizes its own backups, in UTC or local time, and no other files", () => {
    for (const isLocalTime of [false, true]) {
      const names = new BackupNames("server.log", isLocalTime);
      const [older, newer] = [names.nameAt(AT - 1), names.nameAt(AT)];
      const others = [
        "server.log",
        "server-old.log",
        "other-2026-11-04T18-30-00.007.log",
        `${newer}.bak`,
        "server-.log",
      ];
      assert.deepEqual(names.among([...others, older, `${newer}.gz`]), [
        { name: `${newer}.gz`, atMs: AT },
        { name: older, atMs: AT - 1 },
      ]);
    }
  });

  it("applies the count and age limits, and compresses the remaining backups", () => {
    const backups = [
      { name: "a", atMs: AT },
      { name: "b.gz", atMs: AT - DAY_MS },
      { name: "b", atMs: AT - DAY_MS },
      { name: "c", atMs: AT - 3 * DAY_MS },
    ];
    const cleaning = (terms: Partial<LogRotation>) => planCleanup(backups, { ...KEEP, ...terms }, AT);
    assert.deepEqual(cleaning({}), { remove: [], compress: [] });
    assert.deepEqual(cleaning({ maxBackups: 2 }), { remove: ["c"], compress: [] });
    assert.deepEqual(cleaning({ maxBackups: 1, compresses: true }), { remove: ["b.gz", "b", "c"], compress: ["a"] });
    assert.deepEqual(cleaning({ maxAgeMs: 2 * DAY_MS, compresses: true }), { remove: ["c"], compress: ["a", "b"] });
  });
});
