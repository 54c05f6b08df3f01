/** The release lines of etcd that members are mixed with, and the flags that differ between them. */
import { join } from "node:path";
import { etcdRelease } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import type { Recipe } from "../common/system.ts";

/** The flag for the entries that a snapshot leaves in the log. */
const CATCH_UP_FLAGS: Readonly<Record<string, string>> = {
  "3.5": "--experimental-snapshot-catchup-entries",
  "3.6": "--snapshot-catchup-entries",
  "3.7": "--snapshot-catchup-entries",
};

export const LINES: readonly string[] = Object.keys(CATCH_UP_FLAGS);

/** How members of either side start: with the same flags. */
export type Sides = { readonly etcd: Recipe; readonly quorate: Recipe };
export type Side = keyof Sides;

/** Small, so that a member that was away for a moment needs a snapshot. */
const SNAPSHOT_COUNT = 100;
const CATCH_UP_ENTRIES = 20;

/**
 * Returns both sides of a release line.
 * @throws Error if its etcd is not installed.
 */
export function findSides(line: string): Sides {
  const { program, skip } = etcdRelease(line);
  if (skip !== false) throw new Error(skip);
  const args = [
    "--heartbeat-interval=50",
    "--election-timeout=500",
    `--snapshot-count=${SNAPSHOT_COUNT}`,
    `${CATCH_UP_FLAGS[line]}=${CATCH_UP_ENTRIES}`,
    // Otherwise each change of members waits until all have been connected for five seconds.
    "--strict-reconfig-check=false",
  ];
  return {
    etcd: { label: "etcd", binary: program[0], args },
    quorate: { label: "quorate", binary: join(ROOT, "bin/quorate"), args },
  };
}
