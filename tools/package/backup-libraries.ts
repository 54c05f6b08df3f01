/**
 * Bundles the two libraries that a backup loads on first use. Installed, they would be 30 packages and 29 MB for every
 * user, and their own dependencies could move to versions that no longer run on our Node.
 */
import { basename } from "node:path";
import { build } from "esbuild";
import { licensesOf } from "./dashboard-bundle.ts";

const MODULES = ["store/node-bucket-store", "age/node-age"];

/** Returns the text of each file by its name. `compiled` gives the path of a module of `backup`. */
export async function bundleBackupLibraries(compiled: (name: string) => string): Promise<[string, string][]> {
  const { outputFiles, metafile } = await build({
    entryPoints: MODULES.map((module) => ({ in: compiled(module), out: basename(module) })),
    outdir: "/",
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    // Only ES modules lose their unused parts.
    mainFields: ["module", "main"],
    banner: { js: "const require = process.getBuiltinModule;" },
    minifyWhitespace: true,
    lineLimit: 200,
    legalComments: "none",
    logLevel: "warning",
    metafile: true,
    write: false,
  });
  const licenses = licensesOf(Object.keys(metafile.inputs));
  return [
    ...outputFiles.map(({ path, text }): [string, string] => [basename(path), text]),
    ["backup.LICENSE", licenses],
  ];
}
