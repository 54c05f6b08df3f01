/**
 * The second half of the build: bundles each program, library and worker thread into one file of `dist/`, with the
 * libraries' types beside them. That is what the package holds. Loading a member's 350 modules one by one would take
 * half of its start. It bundles what the compiler wrote, and changes only how names and fields are declared.
 */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, type BuildResult, build, type Plugin, transform } from "esbuild";
import { bundleBackupLibraries } from "./package/backup-libraries.ts";
import { withLazyBuiltins } from "./package/builtins.ts";
import { clientFields } from "./package/client-fields.ts";
import { bundleCommands } from "./package/commands-bundle.ts";
import { withConstants, withInlinedNumbers } from "./package/constants.ts";
import { bundleDashboard } from "./package/dashboard-bundle.ts";
import { entryDeclarations, standaloneDeclarations } from "./package/declarations.ts";
import { withPlainFields } from "./package/fields.ts";
import { asCachedScript, withBuiltinsOnFirstUse, withPlainClock } from "./package/member-script.ts";
import { PROGRAM_GUARD, requiring, withLibraryGuard } from "./package/node-guard.ts";
import { buildPlaygroundPage } from "./package/playground-page.ts";
import { REAL_TIME, realTimerPromises } from "./package/real-time/bundling.ts";
import { replaceFolder } from "./package/replace-folder.ts";
import { shiftedMap, withInlineMap, withSeparateMap } from "./package/source-maps.ts";

const ROOT = join(import.meta.dirname, "../..");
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
const lazy = { "node-service-connection": "server/discovery/node-service-connection" };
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
      resolveDir === compiled("server", "embed") ? { path: "./client.js", external: true, sideEffects: false } : null,
    ),
};

/** In a browser, size matters more than speed, and the generated codec would be a fifth of the client. */
const tableCodec: Plugin = {
  name: "table-codec",
  setup(bundler) {
    bundler.onResolve({ filter: /^@quorate\/proto$/ }, ({ resolveDir }) =>
      resolveDir === compiled("protojson", "table-proto")
        ? null
        : { path: fileOf("protojson/table-proto/index", "js") },
    );
    bundler.onResolve({ filter: /\/utf8\.js$/ }, () => ({ path: fileOf("protojson/web-utf8/index", "js") }));
    bundler.onResolve({ filter: /^@quorate\/base$/ }, ({ importer }) =>
      importer === fileOf("client/core/urls", "js") ? { path: fileOf("client/web-url/index", "js") } : null,
    );
    bundler.onLoad({ filter: /[\\/]own-paths\.js$/ }, () => ({ contents: "export const OWN_PATHS = [];" }));
    // Without those paths, the client cannot call these services. The line breaks stay, for the source map.
    bundler.onLoad({ filter: /[\\/]method-traits\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replaceAll(/"(?:quoratepb|grpc|v3\w+)\.[\w.]+": \{[^{}]*\},/g, (row) =>
        row.replaceAll(/.+/g, ""),
      ),
    }));
    bundler.onLoad({ filter: /[\\/]gen[\\/]fields\.js$/ }, () => ({ contents: clientFields(PACKAGES), loader: "ts" }));
  },
};

const outdir = join(ROOT, "dist");
const { "client-fetch": forBrowsers, raft, ...forNode } = { ...libraries, ...lazy };
const results = await Promise.all([
  bundleModules({ ...programs, ...Object.fromEntries(threads) }),
  bundleModules({ raft }, MAP),
  bundleModules(forNode, { ...MAP, plugins: [sharedClient, realTimerPromises], inject: [REAL_TIME.node] }),
  bundleModules({ "client-fetch": forBrowsers }, { ...MAP, plugins: [tableCodec], inject: [REAL_TIME.web] }),
]);
const outputs = new Map(
  results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [basename(path), text])),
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
const commonJs = Object.keys(libraries).flatMap((name) =>
  name === "client"
    ? withSeparateMap("client.cjs", forJest.code)
    : [[`${name}.cjs`, requiring(`./${name}.js`)] as const],
);

const types = standaloneDeclarations(
  Object.values(libraries).map((module) => `${module}.d.ts`),
  (path) => readFileSync(fileOf(path.slice(0, -".d.ts".length), "d.ts"), "utf8"),
);
const sources = inputs.map((path) => readFileSync(path, "utf8"));
replaceFolder(
  outdir,
  new Map<string, string | Uint8Array>([
    ...[...Object.keys(programs), ...threads.map(([name]) => name)].map(finished),
    ...Object.keys({ ...libraries, ...lazy }).flatMap((name) => withSeparateMap(`${name}.js`, finishedLibrary(name))),
    ...[...types].map(([path, text]) => [join("types", path), text] as const),
    ...entryDeclarations(libraries),
    ...commonJs,
    ...[...(await bundleDashboard())].map(([name, text]) => [join("ui", name), text] as const),
    ...(await bundleBackupLibraries((name) => fileOf(`backup/${name}`, "js"))),
    ["playground.html", await buildPlaygroundPage()],
    ...(await bundleCommands(ROOT, (name) => fileOf(`cli/${name}`, "js"))),
  ]),
);

// The guide of 0.4.0 copies the SQLite example from this folder of the package.
const sqliteFiles = ["database.mjs", "service.mjs", "simulate.mjs"];
replaceFolder(
  join(PACKAGES, "replicate/example"),
  new Map(sqliteFiles.map((name) => [name, readFileSync(join(ROOT, "examples/sqlite", name))])),
);

/** @param modules by the names of their bundles. */
function bundleModules(
  modules: Readonly<Record<string, string>>,
  options: Pick<BuildOptions, "plugins" | "inject" | "sourcemap"> = {},
): Promise<BuildResult<{ metafile: true; write: false }>> {
  return build({
    entryPoints: Object.entries(modules).map(([out, module]) => ({ in: fileOf(module, "js"), out })),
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
  if (name === "client-fetch") return withInlinedNumbers(withInlineMap(text, map), { sourcemap: "inline" });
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

/** `raft/index` is packages/raft/dist/index.js. */
function fileOf(module: string, extension: "js" | "d.ts"): string {
  const [name = "", ...path] = module.split("/");
  return compiled(name, `${path.join("/")}.${extension}`);
}

function compiled(name: string, path: string): string {
  return join(PACKAGES, name, "dist", path);
}
