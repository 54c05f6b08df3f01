/**
 * Finds the binary of a release line of etcd. One that the environment names is used; otherwise one is built once,
 * below node_modules/.cache, by the tools beside this repository.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { delimiter, join } from "node:path";

const ROOT = join(import.meta.dirname, "../../..");
const TOOLS = join(ROOT, "../shared/tools");
const CACHE = join(ROOT, "node_modules/.cache");

/** `tool` is called with `wanted` and a folder. */
type Source = { readonly variable: string; readonly tool: string; readonly wanted: string };

const SOURCES: Readonly<Record<string, Source>> = {
  "3.5": { variable: "QUORATE_ETCD", tool: "etcd-reference", wanted: "bin" },
  "3.6": { variable: "QUORATE_ETCD_36", tool: "etcd-build", wanted: "3.6.14" },
  "3.7": { variable: "QUORATE_ETCD_37", tool: "etcd-build", wanted: "3.7.1" },
};

type Lookup =
  | { readonly kind: "found"; readonly binary: string }
  | { readonly kind: "missing"; readonly reason: string };

/** The binary of etcd 3.5 for tests, which build none: QUORATE_ETCD, or `etcd` on the PATH. */
export function etcdBinary(): string | undefined {
  const named = process.env["QUORATE_ETCD"];
  if (named !== undefined) return named;
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders.map((folder) => join(folder, "etcd")).find((path) => existsSync(path));
}

/** For the `skip` option of a test: false, or the reason. */
export function skipWithoutEtcd(): string | false {
  return etcdBinary() === undefined ? "no etcd here: set QUORATE_ETCD to the binary of etcd 3.5.30" : false;
}

/** @throws Error for an unknown line. */
export function findOrBuildEtcd(line: string): Lookup {
  const source = SOURCES[line];
  if (source === undefined) throw new Error(`the versions are ${Object.keys(SOURCES).join(", ")}`);
  const folder = join(CACHE, `etcd-${line}`);
  const named = process.env[source.variable];
  const binary = named ?? join(folder, "bin/etcd");
  if (existsSync(binary)) return { kind: "found", binary };
  const reason =
    named === undefined ? build(folder, source) : `${source.variable} names ${named}, which does not exist`;
  return reason === undefined ? { kind: "found", binary } : { kind: "missing", reason };
}

/** Returns the reason if it fails. */
function build(folder: string, { tool, wanted, variable }: Source): string | undefined {
  const program = join(TOOLS, tool);
  if (!existsSync(program)) return `there is no ${program}, and ${variable} names no etcd`;
  if (tool === "etcd-build" && spawnSync("go", ["version"]).status !== 0)
    return `there is no Go to build it with, and ${variable} names no etcd`;
  mkdirSync(folder, { recursive: true });
  const { status } = spawnSync(program, [wanted, folder], { stdio: ["ignore", "ignore", "inherit"] });
  return status === 0 ? undefined : `${program} ${wanted} failed`;
}
