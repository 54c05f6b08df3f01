/** Bundles the dashboard for browsers. Scripts and styles have a hash in their names, so that they can be cached. */
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { extractExcerpts } from "./tour-excerpts.ts";

const ROOT = join(import.meta.dirname, "../../..");
export const SOURCES: string = join(ROOT, "packages/dashboard/src");

export const BROWSER_BUILD: BuildOptions & { metafile: true; write: false } = {
  outdir: join(ROOT, "dist/ui"),
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2023",
  // The playground's tour reads the walkthroughs, and shows lines of the sources.
  loader: { ".md": "text" },
  define: { TOUR_EXCERPTS_JSON: JSON.stringify(JSON.stringify(extractExcerpts(ROOT).excerpts)) },
  logLevel: "warning",
  metafile: true,
  write: false,
};

/** No page uses these modules of the client, but a bundler cannot tell that their methods are never called. */
const UNUSED_RECIPES: Readonly<Record<string, readonly string[]>> = {
  queue: ["Queue"],
  election: ["Election"],
  registration: ["Registration"],
  transaction: ["Transaction"],
  view: ["View"],
  increment: ["increment"],
  session: ["Leased", "Session", "Lock", "Leadership"],
  "job-op": ["pushRequest", "pushResult", "ackRequest"],
  "core/lock": ["acquireLock", "tryLock"],
  "core/queue/claim": ["Claim", "appliedBy", "jobLost", "jobAcked"],
  "core/queue/leftovers": ["freeIdIfDone", "removeLeftover", "removeAbandoned"],
};

const WITHOUT_RECIPES: Plugin = {
  name: "without-recipes",
  setup: ({ onLoad }) => {
    const stubOf = (name: string): string =>
      `export function ${name}() { throw new Error("the dashboard is bundled without ${name}"); }`;
    for (const [module, names] of Object.entries(UNUSED_RECIPES)) {
      const filter = new RegExp(`client/dist/${module}[.]js$`.replaceAll("/", String.raw`[\\/]`));
      onLoad({ filter }, () => ({ contents: names.map(stubOf).join("\n") }));
    }
  },
};

/** The modules in each package's index that the first page does not need, and the importers that do need them. */
const LAZY_MODULES = [
  {
    name: "proto",
    file: "index.js",
    modules: "load|raftpb|snappb|walpb|entry-batch",
    importers: /dashboard.src.(?:load|playground)\b|packages.raft(?:kit)?\b/,
  },
  { name: "base", file: "index.js", modules: "crc32c", importers: /lease-rules|dump.format/ },
  { name: "diagnosis", file: "index.js", modules: "largest-users", importers: /dashboard.src.load\b/ },
  {
    name: "client",
    file: "browser/index.js",
    modules: "load-summary|history|dump/format|lease-rules|restored-leases|core/contenders",
    importers: /dashboard.src.(?:load|keys)\b|largest-users/,
  },
];

/**
 * The bundler puts a module that any view uses on the first page, if that page imports an index that lists it. So an
 * index lists its lazy modules only for the views that need them.
 */
const LAZY_INDEXES: Plugin = {
  name: "lazy-indexes",
  setup: ({ onLoad, onResolve }) => {
    for (const { name, file, modules, importers } of LAZY_MODULES) {
      const index = join(ROOT, "packages", name, "dist", file);
      const lines = new RegExp(`.*(?:${modules})[.]js.*`, "g");
      onResolve({ filter: new RegExp(`^@quorate/${name}$`) }, ({ importer }) =>
        importers.test(importer.slice(ROOT.length)) ? { path: index, suffix: "?whole", sideEffects: false } : undefined,
      );
      onLoad({ filter: /index[.]js$/ }, ({ path, suffix }) =>
        path === index && suffix === "" ? { contents: readFileSync(path, "utf8").replaceAll(lines, "") } : undefined,
      );
    }
  },
};

/** Returns the files of `dist/ui` by their names. */
export async function bundleDashboard(): Promise<Map<string, string>> {
  const { outputFiles, metafile } = await build({
    ...BROWSER_BUILD,
    entryPoints: [join(SOURCES, "main.ts"), join(SOURCES, "styles/app.css")],
    entryNames: "[name]-[hash]",
    splitting: true,
    plugins: [WITHOUT_RECIPES, LAZY_INDEXES],
  });
  const files = new Map(outputFiles.map(({ path, text }) => [basename(path), text]));
  const hashed = (_: string, stem: string): string =>
    `"${[...files.keys()].find((name) => name.startsWith(`${stem}-`))}"`;
  const page = readFileSync(join(SOURCES, "index.html"), "utf8");
  const main = Object.values(metafile.outputs).find(({ entryPoint }) => entryPoint?.endsWith("src/main.ts"))!;
  const chunks = main.imports.filter(({ kind }) => kind === "import-statement").map(({ path }) => basename(path));
  const preloads = (line: string): string => chunks.map((name) => line.replace("chunk.js", name)).join("");
  files.set("index.html", page.replace(/.*"chunk\.js".*\n/, preloads).replaceAll(/"(\w+)\.(?:js|css)"/g, hashed));
  files.set("icon.svg", readFileSync(join(SOURCES, "icon.svg"), "utf8"));
  files.set("licenses.txt", licensesOf(Object.keys(metafile.inputs)));
  return files;
}

export function licensesOf(inputs: readonly string[]): string {
  const names = new Set(inputs.flatMap((path) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []));
  const byText = new Map<string, string[]>();
  for (const name of [...names].sort()) {
    const text = licenseOf(join(ROOT, "node_modules", name));
    byText.set(text, [...(byText.get(text) ?? []), name]);
  }
  return [...byText].map(([text, sharing]) => `${sharing.join("\n")}\n\n${text}`).join("\n\n");
}

/** Some packages only name their licence. */
function licenseOf(folder: string): string {
  const file = ["LICENSE", "LICENSE.txt"].map((name) => join(folder, name)).find(existsSync);
  if (file !== undefined) return readFileSync(file, "utf8");
  const { license } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { license?: string };
  if (license === undefined) throw new Error(`${folder} has no licence`);
  return `${license}\n`;
}
