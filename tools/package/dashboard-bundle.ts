/** Bundles the dashboard for browsers. Scripts and styles have a hash in their names, so that they can be cached. */
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { extractExcerpts } from "./tour-excerpts.ts";

const ROOT = join(import.meta.dirname, "../..");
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

/** Returns the files of `dist/ui` by their names. */
export async function bundleDashboard(): Promise<Map<string, string>> {
  const { outputFiles, metafile } = await build({
    ...BROWSER_BUILD,
    entryPoints: [join(SOURCES, "main.ts"), join(SOURCES, "styles/app.css")],
    entryNames: "[name]-[hash]",
    splitting: true,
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
