/** Uses the packed package as other projects do: with Bun, Deno, pnpm, esbuild, CommonJS and TypeScript 5. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { initialCluster, LabMember, newPlace } from "@quorate/harness";
import { createCertificateAuthority, environment, freePort, npm, ownToolchain, type Toolchain } from "@quorate/testkit";
import { buildSync, transformSync } from "esbuild";
import { publint } from "publint";
import { TOURED } from "./client-tour.ts";
import { embedMember } from "./trial.ts";

type Tell = (what: string, action: () => void | Promise<void>) => Promise<void>;

const TOOLS = ["bun@1", "deno@2", "pnpm@12", "typescript@5", "@types/node@26", "@arethetypeswrong/cli@0.18"];
const INSTALL = ["install", "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"];
/** A program that does not exit by itself fails after this long. */
const TIMEOUT_MS = 180_000;
/** Both transports, and TLS with a client certificate to a host name. A certificate that is not trusted must be refused. */
const CLIENT_PROGRAM = `import { connect, createClient } from "quorate/client";
import { connect as connectWithFetch } from "quorate/client/fetch";
import { tour } from "./client-tour.mjs";
async function main({ plain, secure, tls, strangerCa }) {
  const patient = { timeoutMs: 60000, connectTimeoutMs: 60000, sync: false };
  console.log(await tour(await connect({ ...patient, endpoints: plain })));
  console.log(await tour(await connectWithFetch({ ...patient, endpoints: plain })));
  console.log(await tour(await connect({ ...patient, endpoints: secure, tls })));
  for (const wrong of [{ ca: strangerCa }, { serverName: "wrong.test" }]) {
    let onEndpointChange;
    const changed = new Promise((resolve) => { onEndpointChange = resolve; });
    const db = createClient({ endpoints: secure, tls: { ...tls, ...wrong }, onEndpointChange });
    console.log((await changed).state);
    await db[Symbol.asyncDispose]();
  }
}
main(JSON.parse(process.argv.at(-1)));`;
const TYPED_PROGRAM = `import { startMember } from "quorate";
import { type Client, ClientError, connect } from "quorate/client";
import { connect as connectWithFetch } from "quorate/client/fetch";
import { RawNode } from "quorate/raft";
import { startReplica } from "quorate/replicate";
export async function main(): Promise<unknown[]> {
  await using db: Client = await connect({ srv: "example.com" });
  const others: Client[] = [await connectWithFetch(), (await startMember()).client()];
  // @ts-expect-error: it is internal.
  db.call;
  return [new Response((await db.get("key"))?.value), others, ClientError, RawNode, startReplica];
}`;

/** `folder` receives the projects. */
export async function tryConsumers(tarball: string, folder: string, tell: Tell): Promise<void> {
  const toolchain = ownToolchain();
  const user = newProject(folder, "consumer");
  npm(toolchain, [...INSTALL, tarball, ...TOOLS], user);
  const bin = (name: string): string => join(user, "node_modules/.bin", name);
  await tryRuntimes(user, tell);
  await tell("require", () => requireLibraries(toolchain, user));
  await tell("are the types wrong?", () => {
    run(bin("attw"), [tarball, "--entrypoints", "./client"], user);
    // The other libraries are ES modules that `require` loads, and have CommonJS declarations so that TypeScript allows
    // that. The checker predates it. The steps "require" and "TypeScript 5" try both halves instead.
    run(bin("attw"), [tarball, "--ignore-rules", "cjs-resolves-to-esm", "false-cjs"], user);
  });
  await tell("publint", async () => {
    const pack = { tarball: new Uint8Array(readFileSync(tarball)).buffer };
    const { messages } = await publint({ pack, level: "warning" });
    const found = messages.map(({ code, path }) => `${code} ${path.join(" ")}`);
    // These are the same declarations.
    expect(found.join("\n"), /^EXPORTS_TYPES_INVALID_FORMAT exports \. require types$/);
  });
  await tell("TypeScript 5", () => compileAsEachProject(bin("tsc"), user));
  await tell("pnpm: a member in a program", () => {
    const project = newProject(folder, "pnpm");
    const declined = ["koffi", "lmdb", "msgpackr-extract"].map((name) => `  ${name}: false\n`);
    writeFileSync(join(project, "pnpm-workspace.yaml"), `allowBuilds:\n${declined.join("")}`);
    run(bin("pnpm"), ["add", "--store-dir", join(folder, "store"), tarball], project);
    expect(embedMember(toolchain, project), /"health":"true"/);
  });
  await tell("esbuild: a member in a program", () => {
    const contents = `import { startMember } from "quorate";
      startMember().then(async (member) => { console.log((await member.client().put("a", "b")).revision); await member.close(); });`;
    const outfile = join(user, "member.cjs");
    buildSync({
      stdin: { contents, resolveDir: user },
      outfile,
      bundle: true,
      platform: "node",
      external: ["quorate"],
    });
    expect(run(process.execPath, [outfile], user), /^2\n$/);
  });
}

/** `require` and `import` must give the same classes. Without `require` of ES modules, as in Jest, the client must still load. */
export function requireLibraries({ node }: Toolchain, folder: string): void {
  const program = `for (const name of ["", "/client", "/client/fetch", "/raft", "/replicate"])
    import("quorate" + name).then((imported) => require("node:assert").deepStrictEqual({ ...require("quorate" + name) }, { ...imported }));`;
  run(node, ["-e", program], folder);
  expect(
    run(node, ["--no-experimental-require-module", "-p", 'require("quorate/client").connect.name'], folder),
    /^connect\n$/,
  );
}

async function tryRuntimes(user: string, tell: Tell): Promise<void> {
  const authority = createCertificateAuthority("ca");
  const { ca } = authority;
  for (const [name, text] of Object.entries({ ca, ...authority.issue("member") }))
    writeFileSync(join(user, name), text);
  const place = await newPlace(user, "default");
  const [plain, securePort] = [`http://localhost:${place.clientPort}`, await freePort()];
  const member = new LabMember(place, "spawned", [join(user, "node_modules/.bin/quorate")], { spawn: { cwd: user } });
  await member.start([
    initialCluster([place]),
    `--listen-client-urls=http://127.0.0.1:${place.clientPort},https://127.0.0.1:${securePort}`,
    ...["--cert-file=cert", "--key-file=key", "--trusted-ca-file=ca", "--client-cert-auth"],
  ]);
  const tls = { ca, ...authority.issue("app") };
  const strangerCa = createCertificateAuthority("stranger").ca;
  const settings = JSON.stringify({ plain, secure: `localhost:${securePort}`, tls, strangerCa });
  const use = (program: string, ...args: string[]): void =>
    expect(run(program, [...args, settings], user), new RegExp(`^(${TOURED}\n){3}(down\n){2}$`));
  try {
    await member.loggedReady();
    writeFileSync(join(user, "client.mjs"), CLIENT_PROGRAM);
    const tour = readFileSync(join(import.meta.dirname, "client-tour.ts"), "utf8");
    writeFileSync(join(user, "client-tour.mjs"), transformSync(tour, { loader: "ts" }).code);
    await tell("the client on Node, without addons", () => use(process.execPath, "--no-addons", "client.mjs"));
    await tell("the client on Bun", () => use(binaryOf(user, "@oven", "bin/bun"), "client.mjs"));
    const allowed = ["--allow-net", "--allow-read", "--allow-env", "--allow-sys"];
    await tell("the client on Deno", () => use(binaryOf(user, "@deno", "deno"), "run", ...allowed, "client.mjs"));
    for (const format of ["esm", "cjs"] as const) {
      await tell(`the client in a bundle of esbuild, ${format}`, () => {
        // Outside the project, where no package can be found.
        const outfile = join(user, `../bundle.${format === "esm" ? "mjs" : "cjs"}`);
        buildSync({
          entryPoints: [join(user, "client.mjs")],
          outfile,
          bundle: true,
          minify: true,
          platform: "node",
          format,
        });
        use(process.execPath, outfile);
      });
    }
  } finally {
    await member.dispose();
  }
}

/** With only Node's types or only the browser's, and with every declaration checked. */
function compileAsEachProject(compiler: string, user: string): void {
  for (const [file, module, moduleResolution, lib, types] of [
    ["typed.ts", "commonjs", "node10", "es2022", ["node"]],
    ["typed.cts", "node16", "node16", "es2022", ["node"]],
    ["typed.mts", "node16", "node16", "es2022,dom", []],
    ["typed.ts", "esnext", "bundler", "es2022,dom", []],
  ] as const) {
    const strictly = { strict: true, noEmit: true, skipLibCheck: false, skipDefaultLibCheck: true, target: "es2022" };
    const compilerOptions = { ...strictly, module, moduleResolution, lib: lib.split(","), types };
    writeFileSync(join(user, file), TYPED_PROGRAM);
    writeFileSync(join(user, "tsconfig.json"), JSON.stringify({ compilerOptions, files: [file] }));
    run(compiler, [], user);
  }
}

/** Bun and Deno ship their program in a package for each platform. */
function binaryOf(user: string, scope: string, path: string): string {
  const packages = join(user, "node_modules", scope);
  return join(packages, readdirSync(packages)[0] ?? "", path);
}

function newProject(folder: string, name: string): string {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  return project;
}

function run(program: string, args: readonly string[], cwd: string): string {
  const env = { ...environment(process.execPath), NO_COLOR: "1", DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" };
  try {
    return execFileSync(program, args, { cwd, env, encoding: "utf8", stdio: "pipe", timeout: TIMEOUT_MS });
  } catch (error) {
    const { status, signal, stdout, stderr } = error as Record<string, unknown>;
    throw new Error(`${program} ended with ${String(status ?? signal)}:\n${String(stdout)}${String(stderr)}`);
  }
}

function expect(output: string, wanted: RegExp): void {
  if (!wanted.test(output)) throw new Error(`it printed ${JSON.stringify(output)}`);
}
