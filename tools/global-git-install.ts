/**
 * Makes `npm install --global GIT_URL` work on npm 11.
 *
 * npm clones the repository and runs a second, inner `npm install` in the clone to get the build's dependencies. Before
 * npm 12 the inner install inherits `--global`. It then installs no dependency, and replaces the package's global
 * folder with a link to the clone, which npm later deletes.
 *
 * Dependencies that npm had already unpacked into that folder would be lost. `bundleDependencies` in package.json
 * prevents that: npm unpacks a package that bundles anything before it starts on the package's other dependencies.
 */
import { existsSync, mkdirSync, realpathSync, unlinkSync } from "node:fs";
import { join } from "node:path";

/** These arguments make npm install the build's dependencies into the clone, whatever settings it inherits. */
export const INSTALL_INTO_CLONE: readonly string[] = [
  ...["ci", "--global=false", "--location=project", "--include=dev", "--include=optional"],
  ...["--ignore-scripts", "--no-audit", "--no-fund"],
];

/** Whether this script was started by an inner install that has inherited `--global`. */
export function isInnerGlobalInstall(): boolean {
  const { _PACOTE_NO_PREPARE_: gitUrls, npm_config_global: isGlobal, npm_config_location: location } = process.env;
  return gitUrls !== undefined && (isGlobal === "true" || location === "global");
}

/** Replaces the global link to `clone` with an empty folder, into which npm then unpacks the package. */
export function restoreGlobalFolder(clone: string): void {
  const { npm_config_global_prefix: prefix = "", npm_package_name: name = "" } = process.env;
  // The global packages are below `lib`, except on Windows.
  for (const path of [join(prefix, "lib/node_modules", name), join(prefix, "node_modules", name)]) {
    if (!existsSync(path) || realpathSync(path) !== realpathSync(clone)) continue;
    unlinkSync(path);
    mkdirSync(path);
  }
}
