/** Runs npm with a chosen Node, to pack and install the package. */
import { execFileSync } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
import { withExtraCas } from "./node-extra-cas.ts";

export const QUIETLY: readonly string[] = ["--prefer-offline", "--no-audit", "--no-fund"];
const SOURCES = /^npm_config_(registry|cache|userconfig|globalconfig)$/;

/** A Node, and the npm that comes with it. */
export type Toolchain = { readonly node: string; readonly npm: string };

/** This process's Node, and the npm that runs it or is on the PATH. */
export function ownToolchain(): Toolchain {
  return { node: process.execPath, npm: process.env["npm_execpath"] ?? "npm" };
}

/** Runs npm in a folder and returns its standard output. If npm fails, the error contains its messages. */
export function npm({ node, npm: program }: Toolchain, args: readonly string[], cwd: string): string {
  const [command, ...first] = program.endsWith(".js") ? [node, program] : [program];
  return execFileSync(command, [...first, ...args], {
    cwd,
    encoding: "utf8",
    env: withExtraCas(environment(node)),
    stdio: ["ignore", "pipe", "pipe"],
    maxBuffer: 2 ** 26,
  });
}

/** A tarball's location, and the paths of the files in it. */
export type Packed = { readonly tarball: string; readonly paths: readonly string[] };

/**
 * Packs a package that is already built. It skips the scripts, which would rebuild files that other tests are running.
 */
export function packBuilt(toolchain: Toolchain, source: string, destination: string): Packed {
  type Report = { readonly filename: string; readonly files: readonly { readonly path: string }[] };
  const output = npm(toolchain, ["pack", "--ignore-scripts", "--json", "--pack-destination", destination], source);
  // npm 12 prints an object with a report for each package name, and earlier versions print an array.
  const { filename, files } = Object.values(JSON.parse(output) as Report[] | Record<string, Report>)[0]!;
  return { tarball: join(destination, filename), paths: files.map(({ path }) => path) };
}

/**
 * Returns an environment with `node` first on the PATH. Of npm's variables it keeps only those that say where packages
 * come from.
 */
export function environment(node: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith("npm_") || SOURCES.test(name));
  return { ...Object.fromEntries(own), PATH: `${dirname(node)}${delimiter}${process.env["PATH"] ?? ""}` };
}
