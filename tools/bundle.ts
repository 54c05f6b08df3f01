/**
 * The build: bundles each program, library and worker thread into one file of `dist/`, with the libraries' types beside
 * them. That is what the package holds. Loading a member's 350 modules one by one would take half of its start.
 */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, type BuildResult, build, type Plugin, transform } from "esbuild";
import { bundleBackupLibraries } from "./package/backup-libraries.ts";
import { withLazyBuiltins } from "./package/builtins.ts";
import { bundleCommands } from "./package/commands-bundle.ts";
import { withConstants } from "./package/constants.ts";
import { bundleDashboard } from "./package/dashboard-bundle.ts";
import { libraryDeclarations } from "./package/declarations.ts";
import { withPlainFields } from "./package/fields.ts";
import { asCachedScript, withBuiltinsOnFirstUse, withPlainClock } from "./package/member-script.ts";
import { PROGRAM_GUARD, withLibraryGuard } from "./package/node-guard.ts";
import { buildPlaygroundPage } from "./package/playground-page.ts";
import { REAL_TIME, realTimerPromises } from "./package/real-time/bundling.ts";
import { replaceFolder } from "./package/replace-folder.ts";
import { shiftedMap, withInlineMap, withSeparateMap } from "./package/source-maps.ts";

const ROOT = join(import.meta.dirname, "..");
const PACKAGES = join(ROOT, "packages");
/** Loads a native library by its own place on disk. */
const NATIVE = ["lmdb"];
/** Loaded only when there is a configuration file, or when there are users. */
const SELDOM = ["yaml", "@node-rs/bcrypt"];
/** A map includes its sources, because the package has no other copy for a debugger to show. */
const MAP = { sourcemap: "external" } as const;

const programs = {
  quorate: "cli/quorate-main",
  "server-main": "cli/server-main",
  "snapshot-main": "cli/snapshot-main",
  "fill-cache": "cli/fill-cache-main",
  "etcdutl-main": "cli/etcdutl-main",
  "audit-main": "cli/audit-main",
  "backup-main": "cli/backup-main",
  "deploy-main": "cli/deploy-main",
  "ui-main": "cli/ui-main",
  "export-main": "cli/export-main",
  "gateway-main": "cli/gateway-main",
  "grpc-proxy-main": "cli/grpc-proxy-main",
  "migrate-main": "cli/migrate-main",
  raftexample: "raftexample/main",
};
/** What `exports` in package.json names. */
const libraries = {
  index: "server/embed",
  client: "client/library",
  "client-fetch": "client/fetch-library",
  raft: "raft/index",
  replicate: "replicate/library",
};
/** Imported on first use, from beside the importing file. */
const lazy = { "node-service-connection": "server/start/discovery/node-service-connection" };
/** Threads are found beside the file that starts them, by the name of their module. */
const threads = ["storage", "server"].flatMap((name) =>
  readdirSync(join(PACKAGES, name, "src"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith("-worker-main.ts"))
    .map((path) => [basename(path, ".ts"), `${name}/${path.slice(0, -".ts".length)}`] as const),
);

/** Embedded members hand out the clients of `quorate/client`. A second copy would have its own `ClientError`. */
const sharedClient: Plugin = {
  name: "shared-client",
  setup: (bundler) =>
    bundler.onResolve({ filter: /^@quorate\/client$/ }, ({ resolveDir }) =>
      resolveDir === join(PACKAGES, "server/src/embed")
        ? { path: "./client.js", external: true, sideEffects: false }
        : null,
    ),
};

const outdir = join(ROOT, "dist");
const types = libraryDeclarations(libraries);
const { "client-fetch": forBrowsers, raft, ...forNode } = { ...libraries, ...lazy };
const results = await Promise.all([
  bundleModules({ ...programs, ...Object.fromEntries(threads) }),
  bundleModules({ raft }, MAP),
  bundleModules(forNode, { ...MAP, plugins: [sharedClient, realTimerPromises], inject: [REAL_TIME.node] }),
  bundleModules({ "client-fetch": forBrowsers }, { ...MAP, inject: [REAL_TIME.web] }),
]);
const outputs = new Map(
  results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [basename(path), withBundledNames(text)])),
);
const inputs = [...new Set(results.flatMap(({ metafile }) => Object.keys(metafile.inputs)))];
// commander's licence comes with the client commands.
const foreign = inputs.filter((path) => /node_modules\/(?!commander\/)/.test(path));
if (foreign.length > 0)
  throw new Error(`these are others' work, whose licences the package lacks: ${foreign.join(", ")}`);

/** Node can require an ES module, but Jest cannot. The other libraries find their threads through `import.meta`. */
const forJest = await transform(withInlineMap(outputs.get("client.js")!, outputs.get("client.js.map")!), {
  sourcemap: "inline",
  format: "cjs",
  platform: "node",
  logLevel: "warning",
});
const sources = inputs.map((path) => readFileSync(path, "utf8"));
replaceFolder(
  outdir,
  new Map<string, string | Uint8Array>([
    ...[...Object.keys(programs), ...threads.map(([name]) => name)].map(finished),
    ...Object.keys({ ...libraries, ...lazy }).flatMap((name) => withSeparateMap(`${name}.js`, finishedLibrary(name))),
    ...(await types),
    ...withSeparateMap("client.cjs", forJest.code),
    ...[...(await bundleDashboard())].map(([name, text]) => [join("ui", name), text] as const),
    ...(await bundleBackupLibraries((name) => fileOf(`backup/${name}`))),
    ["playground.html", await buildPlaygroundPage()],
    ...(await bundleCommands(ROOT, (name) => fileOf(`cli/${name}`))),
  ]),
);

/** @param modules by the names of their bundles. */
function bundleModules(
  modules: Readonly<Record<string, string>>,
  options: Pick<BuildOptions, "plugins" | "inject" | "sourcemap"> = {},
): Promise<BuildResult<{ metafile: true; write: false }>> {
  return build({
    entryPoints: Object.entries(modules).map(([out, module]) => ({ in: fileOf(module), out })),
    outdir,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    external: [...NATIVE, ...SELDOM],
    ...options,
    logLevel: "warning",
    metafile: true,
    write: false,
  });
}

/** The sources start a thread, or load a module on first use, by the name of its source file. */
function withBundledNames(bundle: string): string {
  return bundle.replaceAll(/("\.\/node-[\w-]+)\.ts"/g, '$1.js"');
}

/** Returns the file's name and its text. */
function finished(name: string): readonly [string, string] {
  const bundle = outputs.get(`${name}.js`)!;
  const isThread = threads.some(([thread]) => thread === name);
  if (name !== "server-main" && !isThread) return [`${name}.js`, guarded(name, tuned(bundle))];
  const text = withBuiltinsOnFirstUse(tuned(withPlainFields(bundle)));
  return isThread ? [`${name}.js`, withPlainClock(text)] : [`${name}.script.js`, asCachedScript(text)];
}

/** Returns a library's text, with its source map inline. */
function finishedLibrary(name: string): string {
  const [text, map] = [tuned(outputs.get(`${name}.js`)!), outputs.get(`${name}.js.map`)!];
  const withGuard = withLibraryGuard(text);
  return withInlineMap(withGuard, withGuard === text ? map : shiftedMap(map));
}

function tuned(bundle: string): string {
  return withLazyBuiltins(withConstants(bundle, sources));
}

function guarded(name: string, text: string): string {
  if (name === "quorate" || name === "raftexample") return PROGRAM_GUARD + text;
  // commander is CommonJS, and requires Node's modules.
  return /^(backup|deploy|ui)-main$/.test(name) ? `const require = process.getBuiltinModule;\n${text}` : text;
}

/** `raft/index` is packages/raft/src/index.ts. */
function fileOf(module: string): string {
  return join(PACKAGES, `${module.replace("/", "/src/")}.ts`);
}
