import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { buildSlowSync } from "@quorate/harness";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { bytesWritten, deviceName } from "./block-device.ts";
import { probeDisk } from "./workloads/disk.ts";

test("a device's numbers may exceed a byte", () => {
  assert.equal(deviceName(0xfe00n), "254:0");
  assert.equal(deviceName(0x11_032cn), "259:300");
});

test("written bytes are the seventh field, in sectors", () => {
  const path = join(tempFolder(), "stat");
  writeFileSync(path, "     101   2  303    4    505    6  7000    8    0\n");
  assert.equal(bytesWritten(path), 7_000 * 512);
});

test("without a block device only the rows of written bytes are left out", { skip: skipWithoutLinux("/proc") }, () => {
  const { disk, omissions } = probeDisk("/proc", new Set(["load-cpu", "load-disk"] as const));
  assert.equal(disk.statsFile, undefined);
  assert.deepEqual(
    omissions.map(({ rows }) => rows),
    [["load-disk"]],
  );
  assert.deepEqual(probeDisk("/proc", new Set(["put3"] as const)).omissions, []);
});

test("a wrapper that is missing or does not compile gives a reason", () => {
  const folder = tempFolder();
  const source = join(folder, "wrapper.c");
  assert.match(String(buildSlowSync(folder, source)), /^cc failed: /);
  writeFileSync(source, "not C\n");
  assert.match(String(buildSlowSync(folder, source)), /^cc failed: /);
});
