/** What somebody does who has just installed the package: serve, write and read a key, use the libraries, compile against their types. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { get, initialCluster, LabMember, newPlace, put, urlOf } from "@quorate/harness";
import { decodeUtf8, KVService } from "@quorate/proto";
import { withExtraCas } from "../extra-cas.ts";

const ROOT = join(import.meta.dirname, "../../..");
const COMPILER = join(ROOT, "node_modules/typescript/bin/tsc");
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

/** Packs a package that is already built. It skips the scripts, which would rebuild files that other tests are running. */
export function packBuilt(toolchain: Toolchain, source: string, destination: string): Packed {
  type Report = { readonly filename: string; readonly files: readonly { readonly path: string }[] };
  const output = npm(toolchain, ["pack", "--ignore-scripts", "--json", "--pack-destination", destination], source);
  // npm 12 prints an object with a report for each package name, and earlier versions print an array.
  const { filename, files } = Object.values(JSON.parse(output) as Report[] | Record<string, Report>)[0]!;
  return { tarball: join(destination, filename), paths: files.map(({ path }) => path) };
}

/** Starts a command `quorate` with data of its own, writes a key, gets the dashboard, reads the key, and stops the member. @returns what was read */
export async function serveOneKey(
  { node }: Toolchain,
  folder: string,
  command: string = join(folder, "node_modules/.bin/quorate"),
): Promise<string> {
  const place = await newPlace(folder, "default");
  const spawn = { cwd: folder, env: environment(node), shell: process.platform === "win32" };
  const member = new LabMember({ ...place, dataDir: join(folder, "data") }, "spawned", [command], { spawn });
  await member.start([initialCluster([place])]);
  try {
    await member.loggedReady();
    await member.client.ok(KVService.put, put("greeting", "hello, quorum"));
    const page = await fetch(`${urlOf(place.clientPort)}/ui/`);
    if (!page.ok) throw new Error(`it has no dashboard: ${await page.text()}`);
    const { kvs } = await member.client.ok(KVService.range, get("greeting"));
    return kvs.map(({ value }) => decodeUtf8(value)).join();
  } finally {
    await member.stop();
  }
}

/** Runs the program that the raft library's page shows, with the library's installed name. @returns what it printed */
export function runRaftExample({ node }: Toolchain, folder: string, name: string): string {
  const page = readFileSync(join(ROOT, "packages/raft/README.md"), "utf8");
  const program = /```js\n([\s\S]*?)```/.exec(page)?.[1] ?? "";
  writeFileSync(join(folder, "example.mjs"), program.replace("@quorate/raft", name));
  return execFileSync(node, ["example.mjs"], { cwd: folder, encoding: "utf8" });
}

/** Runs the test that the page of the replicated state machines shows: a cluster in one process. @throws what it printed, where it fails. */
export function runReplicaExample({ node }: Toolchain, folder: string): void {
  const page = readFileSync(join(ROOT, "packages/replicate/README.md"), "utf8");
  writeFileSync(join(folder, "backup.mjs"), /```js backup\.mjs\n([\s\S]*?)```/.exec(page)?.[1] ?? "no program");
  execFileSync(node, ["backup.mjs"], { cwd: folder, encoding: "utf8" });
}

/** Runs a member inside a program, and returns the response of its health endpoint. */
export function embedMember({ node }: Toolchain, folder: string): string {
  const program = `import { startMember } from "quorate";
    const member = await startMember();
    console.log(await (await fetch(member.clientUrl + "/health")).text());
    await member.close();`;
  writeFileSync(join(folder, "embed.mjs"), program);
  return execFileSync(node, ["embed.mjs"], { cwd: folder, encoding: "utf8" });
}

/** Compiles a program against the installed types, all of them checked, as each kind of project resolves them. Throws what the compiler says. */
export function compileAgainst(folder: string, program: string): void {
  writeFileSync(join(folder, "program.mts"), program);
  for (const [module, moduleResolution] of [
    ["nodenext", "nodenext"],
    ["esnext", "bundler"],
  ]) {
    const options = ["--module", module, "--moduleResolution", moduleResolution, "--target", "es2023"] as string[];
    const checks = ["--strict", "--noEmit", "--skipLibCheck", "false", "--types", ""];
    execFileSync(process.execPath, [COMPILER, ...options, ...checks, "program.mts"], { cwd: folder, encoding: "utf8" });
  }
}

/** Returns an environment with `node` first on the PATH. Of npm's variables it keeps only those that say where packages come from. */
export function environment(node: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith("npm_") || SOURCES.test(name));
  return { ...Object.fromEntries(own), PATH: `${dirname(node)}${delimiter}${process.env["PATH"] ?? ""}` };
}
