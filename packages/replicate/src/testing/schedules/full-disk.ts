/** Judges a write that has found its disk full. Only the log itself may cause the end of a replica. */
import type { MemoryDisk } from "@quorate/testkit";
import { DIR, filesOn } from "./damage.ts";

/**
 * Returns the rule that is broken if this write fails, if any.
 * @param released the replica has declared everything before this index unnecessary.
 */
export function judgeFullDisk(disk: MemoryDisk, path: string, missing: number, released: number): string | undefined {
  if (path.endsWith(".state")) return undefined;
  const unfinished = disk.list(DIR.snap).filter((name) => /^tmp.*\.state$/.test(name));
  const replaced = filesOn(disk).filter((file) => indexIn(file, /(\w{16})\.state$/) < released);
  const segments = filesOn(disk).filter((file) => indexIn(file, /(\w{16})\.wal$/) <= released);
  const optional = [...unfinished.map((name) => `${DIR.snap}/${name}`), ...replaced, ...segments.slice(0, -1)];
  const bytes = optional.reduce((sum, file) => sum + disk.contents(file).length, 0);
  return bytes < missing ? undefined : `${path} lacks ${missing} bytes, while ${optional.join(", ")} hold ${bytes}`;
}

function indexIn(path: string, pattern: RegExp): number {
  return Number.parseInt(pattern.exec(path)?.[1] ?? "", 16);
}
