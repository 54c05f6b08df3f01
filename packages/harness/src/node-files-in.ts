/** Lists a directory, for comparison with its later contents. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { LOCK_NAME } from "@quorate/storage";

/** Every path below `dir` except the lock, with a checksum for files. The preallocated end of a WAL file is ignored. */
export function filesIn(dir: string): string[] {
  const paths = readdirSync(dir, { recursive: true, encoding: "utf8" }).filter((path) => path !== LOCK_NAME);
  return paths.sort().map((path) => {
    if (statSync(join(dir, path)).isDirectory()) return path;
    const bytes = readFileSync(join(dir, path));
    const end = path.endsWith(".wal") ? bytes.findLastIndex((byte) => byte !== 0) + 1 : bytes.length;
    return `${path} ${createHash("sha256").update(bytes.subarray(0, end)).digest("hex")}`;
  });
}
