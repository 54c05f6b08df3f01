/** Collects the licenses of others' work in the archive: Node.js, the installed packages, and the bundled libraries. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

const LICENSE_FILE = /^(licen[cs]es?|copying|copyright|notice)([.-][\w.-]+)?$|\.LICENSE$/i;
const MANIFEST = /(^|\/)node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/;

/**
 * `installed` is the package's folder.
 * @throws if a dependency does not declare its license.
 */
export function thirdPartyLicenses(installed: string, nodeLicense: string): string {
  const read = (path: string): string => readFileSync(join(installed, path), "utf8");
  const paths = readdirSync(installed, { recursive: true, encoding: "utf8" }).sort();
  const packages = paths.filter((path) => MANIFEST.test(path)).map((path) => describePackage(read(path)));
  const files = paths.filter((path) => path !== "LICENSE" && LICENSE_FILE.test(basename(path)));
  const sections = [
    ["Installed packages", packages.join("\n")],
    ["Node.js", nodeLicense],
    ...files.map((path) => [path, read(path)]),
  ];
  return sections.map(([title, text]) => `======== ${title} ========\n\n${text}\n`).join("\n");
}

function describePackage(manifest: string): string {
  const { name, version, license } = JSON.parse(manifest) as Record<string, string | undefined>;
  if (license === undefined) throw new Error(`${name} does not declare a license`);
  return `${name} ${version}: ${license}`;
}
