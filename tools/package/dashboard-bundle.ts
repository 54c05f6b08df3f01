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

/**
 * The bundler puts a module that any view uses on the first page, if that page imports an index that lists it. So the
 * index of `proto` lists the codecs of the load report and of raft only for the Load view and the playground.
 */
const LAZY_CODECS: Plugin = {
  name: "lazy-codecs",
  setup: ({ onLoad, onResolve }) => {
    const index = join(ROOT, "packages/proto/dist/index.js");
    const lazy = [join(SOURCES, "load"), join(SOURCES, "playground"), join(ROOT, "packages/raft")];
    const lazyModules = /.*(?:load|raftpb|snappb|walpb|entry-batch)[.]js.*/g;
    onResolve({ filter: /^@quorate\/proto$/ }, ({ resolveDir }) =>
      lazy.some((folder) => resolveDir.startsWith(folder))
        ? { path: index, suffix: "?whole", sideEffects: false }
        : undefined,
    );
    onLoad({ filter: /proto[\\/]dist[\\/]index[.]js$/ }, ({ path, suffix }) =>
      suffix === "" ? { contents: readFileSync(path, "utf8").replaceAll(lazyModules, "") } : undefined,
    );
  },
};

/** Returns the files of `dist/ui` by their names. */
export async function bundleDashboard(): Promise<Map<string, string>> {
  const { outputFiles, metafile } = await build({
    ...BROWSER_BUILD,
    entryPoints: [join(SOURCES, "main.ts"), join(SOURCES, "styles/app.css")],
    entryNames: "[name]-[hash]",
    splitting: true,
    plugins: [WITHOUT_RECIPES, LAZY_CODECS],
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
