/** A file system that a test can fill. */
import { execFileSync } from "node:child_process";
import type { TestContext } from "node:test";

/** Mounts a tmpfs on `folder` until the test ends. If it cannot, it marks the test as skipped and returns false. */
export function mountSmallDisk(t: TestContext, folder: string, sizeMib: number): boolean {
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${sizeMib}m`, "tmpfs", folder], { stdio: "ignore" });
  } catch {
    t.skip("needs Linux with the right to mount a tmpfs");
    return false;
  }
  t.after(() => execFileSync("umount", [folder]));
  return true;
}
