/**
 * Finds the binaries of etcd's release lines. `npm test` only uses those that are installed or that the environment
 * names; the long suites build a missing one once, below node_modules/.cache.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { findOnPath } from "./node-command.ts";

const ROOT = join(import.meta.dirname, "../../..");
const TOOLS = join(ROOT, "../shared/tools");
const CACHE = join(ROOT, "node_modules/.cache");

export type EtcdRelease = {
  readonly minor: string;
  /** The version that the tests expect, and that Quorate claims in a cluster with this release. */
  readonly claim: string;
  /** The environment variable that names its binary. */
  readonly variable: string;
  readonly program: readonly string[];
  /** For the `skip` option of a test: false, or the reason. */
  readonly skip: string | false;
};

export const ETCD_RELEASES: readonly EtcdRelease[] = [
  releaseOf("3.5", "3.5.30", "QUORATE_ETCD", etcdBinary()),
  releaseOf("3.6", "3.6.14", "QUORATE_ETCD_36"),
  releaseOf("3.7", "3.7.1", "QUORATE_ETCD_37"),
];

function releaseOf(minor: string, claim: string, variable: string, binary = process.env[variable]): EtcdRelease {
  const reason =
    minor === "3.5"
      ? `no etcd here: set ${variable} to the binary of etcd ${claim}`
      : `no etcd ${minor} here: set ${variable} to its binary`;
  return { minor, claim, variable, program: [binary ?? `etcd-${minor}`], skip: binary === undefined && reason };
}

/** `etcd`, `etcdctl` or `etcdutl` of 3.5: in QUORATE_ETCD_DIR or its `bin` if that is set, otherwise on the PATH. */
export function findEtcdProgram(name: string): string | undefined {
  const folder = process.env["QUORATE_ETCD_DIR"];
  if (folder === undefined) return findOnPath(name);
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

/** Such as "3.5.30". */
export function etcdVersion(binary: string): string {
  return /etcd Version: (\S+)/.exec(execFileSync(binary, ["--version"], { encoding: "utf8" }))?.[1] ?? "unknown";
}

type Lookup =
  | { readonly kind: "found"; readonly binary: string }
  | { readonly kind: "missing"; readonly reason: string };

/** @throws Error for an unknown line. */
export function findOrBuildEtcd(line: string): Lookup {
  const release = ETCD_RELEASES.find(({ minor }) => minor === line);
  if (release === undefined) throw new Error(`the versions are ${ETCD_RELEASES.map(({ minor }) => minor).join(", ")}`);
  const folder = join(CACHE, `etcd-${line}`);
  const named = process.env[release.variable];
  const binary = named ?? join(folder, "bin/etcd");
  if (existsSync(binary)) return { kind: "found", binary };
  const reason =
    named === undefined ? build(folder, release) : `${release.variable} names ${named}, which does not exist`;
  return reason === undefined ? { kind: "found", binary } : { kind: "missing", reason };
}

/** Returns the reason if it fails. */
function build(folder: string, { minor, claim, variable }: EtcdRelease): string | undefined {
  const [tool, wanted] = minor === "3.5" ? ["etcd-reference", "bin"] : ["etcd-build", claim];
  const program = join(TOOLS, tool);
  if (!existsSync(program)) return `there is no ${program}, and ${variable} names no etcd`;
  if (tool === "etcd-build" && spawnSync("go", ["version"]).status !== 0)
    return `there is no Go to build it with, and ${variable} names no etcd`;
  mkdirSync(folder, { recursive: true });
  const { status } = spawnSync(program, [wanted, folder], { stdio: ["ignore", "ignore", "inherit"] });
  return status === 0 ? undefined : `${program} ${wanted} failed`;
}
