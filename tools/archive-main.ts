/**
 * `npm run archive [-- --arch amd64|arm64] [--node PROGRAM] [--out DIR]` writes an archive for Linux with Node inside,
 * and its checksum, and prints the archive's path. Without `--node` it downloads Node from npm.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import { buildArchive } from "./archive/archive.ts";

const workDir = mkdtempSync(join(tmpdir(), "quorate-archive-"));
try {
  const options = { arch: { type: "string" }, node: { type: "string" }, out: { type: "string" } } as const;
  const { arch = process.arch, node, out = "." } = parseArgs({ options }).values;
  const cpu = arch === "amd64" ? "x64" : arch;
  if (cpu !== "x64" && cpu !== "arm64") throw new Error(`--arch must be amd64 or arm64, not ${arch}`);
  console.log(buildArchive({ cpu, node, outDir: resolve(out), workDir }));
} catch (error) {
  console.error(`Error: ${messageOf(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(workDir, { recursive: true, force: true });
}
