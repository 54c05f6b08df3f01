/**
 * Finds the drivers of the manual's pages. A driver is a shell script that does what a page leaves to its reader: it
 * starts a cluster, opens a second terminal, waits, and looks at the result. That keeps such steps out of the pages.
 * `drivers/guides/backup.sh` and `drivers/guides/backup.CASE.sh` belong to the page `backup.md` of the guides.
 */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { findEtcdProgram, findOnPath, notInstalled, skipWithoutLinux, skipWithoutS3 } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

export type Driver = {
  /** This is its path below `drivers`, without `.sh`. */
  readonly name: string;
  /** This is the page's path from the repository's root. */
  readonly page: string;
  readonly script: string;
  /** These come from a line such as `# Needs: etcd bucket`. */
  readonly needs: readonly Need[];
  /** The line `# Builds on: PAGE` names a further page, whose blocks the driver finds in `$BLOCKS/base`. */
  readonly basePage: string | undefined;
};

type Need = "etcd" | "bucket" | "age" | "mount" | "alone";

const FOLDER = join(ROOT, "suites/manual/drivers");
const TRY_MOUNT = 'd=$(mktemp -d); trap "rmdir $d" EXIT; mount -t tmpfs t $d && umount $d';
const SKIPS: Readonly<Record<Need, () => string | false>> = {
  etcd: () => findEtcdProgram("etcdctl") === undefined && notInstalled("etcd", "etcd"),
  bucket: skipWithoutS3,
  age: () => findOnPath("age-keygen") === undefined && notInstalled("age", "conda"),
  mount: () => spawnSync("bash", ["-c", TRY_MOUNT]).status !== 0 && "needs the right to mount a tmpfs",
  alone: () => false,
};

export function allDrivers(): Driver[] {
  const files = readdirSync(FOLDER, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".sh"));
  return files.toSorted().map((file) => {
    const name = file.replaceAll("\\", "/").slice(0, -".sh".length);
    const script = readFileSync(join(FOLDER, file), "utf8");
    const needs = /^# Needs: (.*)/m.exec(script)?.[1]?.split(" ") ?? [];
    if (!needs.every(isNeed)) throw new Error(`the driver ${name} has an unknown need: ${needs.join(" ")}`);
    const page = name === "README" ? "README.md" : `docs/${name.split(".")[0]}.md`;
    return { name, page, script, needs, basePage: /^# Builds on: (.*)/m.exec(script)?.[1] };
  });
}

/** Returns why this machine cannot run the driver, or false if it can. */
export function skipOf({ needs }: Driver): string | false {
  return skipWithoutLinux("the shell's tools") || (needs.map((need) => SKIPS[need]()).find(Boolean) ?? false);
}

function isNeed(word: string): word is Need {
  return word in SKIPS;
}
