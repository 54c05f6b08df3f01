/**
 * `npm run build`. As npm's `prepare` it builds only when a package is packed, also from a git URL; after an install in
 * a checkout the first command builds. This file imports no dependency, because those may not be installed yet.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { INSTALL_INTO_CLONE, isInnerGlobalInstall, restoreGlobalFolder } from "./global-git-install.ts";

const ROOT = join(import.meta.dirname, "..");

// npm sets the resolved location when it packs a package, but not after an install.
const { npm_lifecycle_event: event, npm_package_resolved: packed, npm_execpath: npm = "" } = process.env;
if (isInnerGlobalInstall()) {
  // npm runs this script again when it packs the clone, and that run builds.
  restoreGlobalFolder(ROOT);
  const args = [npm, ...INSTALL_INTO_CLONE, "--prefix", ROOT];
  process.exitCode = spawnSync(process.execPath, args, { cwd: ROOT, stdio: ["ignore", 2, 2] }).status ?? 1;
} else if (event !== "prepare" || packed !== undefined) await import("./bundle.ts");
