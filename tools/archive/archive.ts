/**
 * Assembles the archive from the built package. It can build for another processor, but then without code caches.
 *
 *     quorate, etcd, etcdctl, etcdutl    the launchers
 *     lib/node                           Node.js
 *     lib/commands/NAME                  links to the package's command, which reads its name from them
 *     lib/quorate                        the npm package, with its dependencies
 */
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { VERSION } from "@quorate/base";
import { npm, ownToolchain, packBuilt, QUIETLY } from "@quorate/testkit";
import { ROOT } from "../tidy/repository.ts";
import { COMMANDS, launcherOf } from "./launcher.ts";
import { thirdPartyLicenses } from "./licenses.ts";

export type ArchiveOptions = {
  readonly cpu: "x64" | "arm64";
  /** This is `bin/node` of an unpacked release of Node.js. If it is undefined, one is downloaded. */
  readonly node: string | undefined;
  readonly outDir: string;
  readonly workDir: string;
};

const NODE_MAJOR = 26;
/** etcd's archives have Go's name of a processor, and the header of an ELF file has its number. */
const CPUS = { x64: { name: "amd64", elfMachine: 62 }, arm64: { name: "arm64", elfMachine: 183 } } as const;
const ELF_MACHINE_OFFSET = 18;

/** Returns the archive's path. */
export function buildArchive(options: ArchiveOptions): string {
  const { cpu, outDir, workDir } = options;
  const name = `quorate-v${VERSION}-linux-${CPUS[cpu].name}`;
  const top = join(workDir, name);
  const installed = join(top, "lib/quorate");
  mkdirSync(join(top, "lib/commands"), { recursive: true });
  const nodeLicense = copyNode(options, join(top, "lib/node"));
  unpack(packBuilt(ownToolchain(), ROOT, workDir).tarball, installed);
  installDependencies(installed, cpu);
  fillCodeCache(join(top, "lib/node"), installed);
  for (const command of COMMANDS) {
    writeFileSync(join(top, command), launcherOf(command), { mode: 0o755 });
    symlinkSync("../quorate/bin/installed.cjs", join(top, "lib/commands", command));
  }
  for (const path of ["LICENSE", "README.md", "docs", "contrib"]) symlinkSync(`lib/quorate/${path}`, join(top, path));
  writeFileSync(join(top, "THIRD-PARTY-LICENSES"), thirdPartyLicenses(installed, nodeLicense));
  return compress(workDir, name, outDir);
}

/** Returns the text of Node's license. */
function copyNode(options: ArchiveOptions, to: string): string {
  const node = realpathSync(options.node ?? fetchNode(options));
  const program = readFileSync(node);
  if (program.readUInt16LE(ELF_MACHINE_OFFSET) !== CPUS[options.cpu].elfMachine)
    throw new Error(`${node} is not a program for Linux on ${options.cpu}`);
  writeFileSync(to, program, { mode: 0o755 });
  return readFileSync(join(node, "../../LICENSE"), "utf8");
}

function fetchNode({ cpu, workDir }: ArchiveOptions): string {
  const tarball = npm(ownToolchain(), ["pack", "--loglevel=error", `node-linux-${cpu}@${NODE_MAJOR}`], workDir).trim();
  unpack(join(workDir, tarball), join(workDir, "node"));
  return join(workDir, "node/bin/node");
}

function unpack(tarball: string, to: string): void {
  mkdirSync(to);
  execFileSync("tar", ["-xzf", tarball, "--strip-components=1", "-C", to]);
}

/** The repository's lock file gives every dependency the version that the tests have run with. */
function installDependencies(folder: string, cpu: ArchiveOptions["cpu"]): void {
  const [manifest, lock] = [join(folder, "package.json"), join(folder, "package-lock.json")];
  const forDevelopment = { workspaces: undefined, devDependencies: undefined, scripts: undefined };
  writeFileSync(
    manifest,
    JSON.stringify({ ...JSON.parse(readFileSync(manifest, "utf8")), ...forDevelopment }, null, 2),
  );
  copyFileSync(join(ROOT, "package-lock.json"), lock);
  npm(
    ownToolchain(),
    ["install", ...QUIETLY, "--ignore-scripts", "--os=linux", "--libc=glibc", `--cpu=${cpu}`],
    folder,
  );
  for (const path of [lock, join(folder, "node_modules/.package-lock.json")]) rmSync(path, { force: true });
  // The binaries are optional dependencies, so npm also succeeds if it could not download one.
  for (const binary of [`@lmdb/lmdb-linux-${cpu}`, `@node-rs/bcrypt-linux-${cpu}-gnu`])
    if (!existsSync(join(folder, "node_modules", binary))) throw new Error(`npm did not install ${binary}`);
}

/** Only the archive's own Node can make caches that it accepts. An archive without them starts more slowly. */
function fillCodeCache(node: string, installed: string): void {
  const { status, stderr, error } = spawnSync(node, [join(installed, "dist/fill-cache.js")], { encoding: "utf8" });
  if (status !== 0)
    console.error(`The archive has no code cache, because it does not run here: ${error?.message ?? stderr}`);
}

/** Root unpacks files with their stored owner and mode, so neither may depend on who built the archive. */
function compress(parent: string, name: string, outDir: string): string {
  mkdirSync(outDir, { recursive: true });
  const archive = join(outDir, `${name}.tar.gz`);
  execFileSync("tar", ["--owner=0", "--group=0", "--mode=u=rwX,go=rX", "-czf", archive, "-C", parent, name]);
  const checksum = createHash("sha256").update(readFileSync(archive)).digest("hex");
  writeFileSync(`${archive}.sha256`, `${checksum}  ${name}.tar.gz\n`);
  return archive;
}
