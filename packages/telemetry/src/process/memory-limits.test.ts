import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { cgroupLimitBytes, oldSpaceLimitBytes } from "./memory-limits.ts";

const MIB = 1024 * 1024;

function limitOf(groups: string | undefined, files: Readonly<Record<string, string>>): number {
  return cgroupLimitBytes((path) =>
    path === "/proc/self/cgroup" ? groups : files[path.replace("/sys/fs/cgroup", "")],
  );
}

describe("server/memory/memory-limits", () => {
  it("takes the lowest limit of a v2 cgroup and its ancestors", () => {
    const files = { "/a/memory.max": "500\n", "/a/b/memory.max": "max\n", "/a/b/c/memory.max": "900\n" };
    assert.equal(limitOf("0::/a/b/c\n", files), 500);
    assert.equal(limitOf("0::/\n", { "/memory.max": "700\n" }), 700);
  });

  it("finds the v1 limit of a container whose cgroup is mounted as the root", () => {
    assert.equal(limitOf("5:cpu:/x\n4:memory:/docker/1f\n0::/\n", { "/memory/memory.limit_in_bytes": "300\n" }), 300);
  });

  it("has no limit without one, or without cgroups", () => {
    assert.equal(limitOf("0::/\n", { "/memory.max": "max\n" }), Infinity);
    assert.equal(limitOf(undefined, {}), Infinity);
  });

  it("leaves the young generation out of the heap limit", () => {
    assert.equal(oldSpaceLimitBytes(256 * MIB, "--max-old-space-size=900 --max_old_space_size=64"), 64 * MIB);
    assert.equal(oldSpaceLimitBytes(304 * MIB, "--max-semi-space-size=16"), 256 * MIB);
    assert.equal(oldSpaceLimitBytes(304 * MIB, ""), 304 * MIB);
  });
});
