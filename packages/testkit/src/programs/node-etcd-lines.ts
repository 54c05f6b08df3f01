/** Finds the binaries of etcd's release lines: those that the environment names, or those of `.ci/install`. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { findInstalled, findProgram, notInstalled } from "./node-programs.ts";

export type EtcdRelease = {
  readonly minor: string;
  /** The version that `.ci/install` installs. */
  readonly version: string;
  /** The version that Quorate claims in a cluster with this release. */
  readonly claim: string;
  readonly program: readonly [binary: string];
  /** For the `skip` option of a test: false, or the reason. */
  readonly skip: string | false;
};

export const ETCD_RELEASES: readonly EtcdRelease[] = [
  releaseOf({ minor: "3.5", version: "3.5.30", claim: "3.5.30" }, "QUORATE_ETCD", etcdBinary()),
  releaseOf({ minor: "3.6", version: "3.6.14", claim: "3.6.14" }, "QUORATE_ETCD_36"),
  releaseOf({ minor: "3.7", version: "3.7.5", claim: "3.7.1" }, "QUORATE_ETCD_37"),
];

function releaseOf(
  { minor, version, claim }: Pick<EtcdRelease, "minor" | "version" | "claim">,
  variable: string,
  named = process.env[variable],
): EtcdRelease {
  const binary = named ?? findInstalled(`etcd-${minor}/etcd`);
  const reason = `${notInstalled(`etcd ${minor}`, "etcd")}, or name its binary in ${variable}`;
  return { minor, version, claim, program: [binary ?? `etcd-${minor}`], skip: binary === undefined && reason };
}

/** Finds `etcd`, `etcdctl` or `etcdutl` of 3.5. If QUORATE_ETCD_DIR is set, it looks only there and in its `bin`. */
export function findEtcdProgram(name: string): string | undefined {
  const folder = process.env["QUORATE_ETCD_DIR"];
  if (folder === undefined) return findProgram(name);
  return [join(folder, name), join(folder, "bin", name)].find((path) => existsSync(path));
}

/** The binary of etcd 3.5 for tests. */
export function etcdBinary(): string | undefined {
  return process.env["QUORATE_ETCD"] ?? findEtcdProgram("etcd");
}

/** For the `skip` option of a test: false, or the reason. */
export function skipWithoutEtcd(): string | false {
  return ETCD_RELEASES[0]!.skip;
}

/** Returns the version that a binary reports, such as "3.5.30". */
export function etcdVersion(binary: string): string {
  return /etcd Version: (\S+)/.exec(execFileSync(binary, ["--version"], { encoding: "utf8" }))?.[1] ?? "unknown";
}

/**
 * Returns the release of a line such as "3.7".
 * @throws Error for an unknown line.
 */
export function etcdRelease(line: string): EtcdRelease {
  const release = ETCD_RELEASES.find(({ minor }) => minor === line);
  if (release === undefined) throw new Error(`the versions are ${ETCD_RELEASES.map(({ minor }) => minor).join(", ")}`);
  return release;
}
