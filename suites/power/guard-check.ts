/**
 * Tests the guard of shutdown.c before the first cut. It uses the build that cannot shut anything down, and offers it
 * only directories on two scratch images of its own.
 */
import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "@quorate/testkit";
import { Disk } from "./disk.ts";
import { compile, run, WITHIN_MS } from "./programs.ts";

export async function checkGuard(): Promise<void> {
  const verdictOnly = await compile("shutdown.c");
  const [own, other] = [await Disk.create(), await Disk.create()];
  const verdict = async (dir: string, device = own.device, image = own.image): Promise<string> =>
    (await runCommand(verdictOnly, [dir, device, image], { timeoutMs: WITHIN_MS })).stdout.trim();
  const [inner, link] = [join(own.path, "inner"), join(own.path, "link")];
  mkdirSync(inner);
  symlinkSync(other.path, link);

  assert.equal(await verdict(own.path), "accepted");
  assert.equal(await verdict(inner), "refused: the directory is not the root of a mount");
  assert.equal(await verdict(link), "refused: the directory cannot be opened");
  assert.equal(await verdict(other.path), "refused: the directory is on another device");
  assert.equal(await verdict(other.path, other.device), "refused: the device has another image");
  assert.equal(await verdict(own.path, own.image), "refused: the device is not a loop device");
  assert.equal(await verdict(own.path, own.device, inner), "refused: the image is not a regular file");
  // Here the path is the right one, but another mount covers it.
  for (const [cover, expected] of [
    [inner, "refused: the directory is not the root of its file system"],
    [other.path, "refused: the directory is on another device"],
  ] as const) {
    await run("mount", "--no-mtab", "--bind", cover, own.path);
    assert.equal(await verdict(own.path), expected);
    await run("umount", "--no-mtab", own.path);
  }
  for (const disk of [own, other]) await disk.remove();
}
