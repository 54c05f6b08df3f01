/** Data directories that released versions wrote. Where their archives are, and that they may be missing, is known here and nowhere else. */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** What an archive holds: the data of a member, of the example, or of a replica. */
type ReleasedKind = "data" | "example" | "replica";

/** The folder of archives: QUORATE_RELEASED, or the one beside the checkout; undefined where there is none. */
function releasedFolder(): string | undefined {
  const folder = process.env["QUORATE_RELEASED"] ?? join(import.meta.dirname, "../../../../shared/released");
  return existsSync(folder) ? folder : undefined;
}

/** The releases with such an archive, by their commits. */
export function releasedVersions(kind: ReleasedKind): string[] {
  const folder = releasedFolder();
  if (folder === undefined) return [];
  const names = readdirSync(folder).flatMap((file) => new RegExp(`^${kind}-(.+)\\.tar\\.xz$`).exec(file)?.[1] ?? []);
  return names.sort();
}

/** A program that was written against that release. */
export function releasedProgram(version: string): string {
  return join(releasedFolder() ?? "", `program-${version}.mjs`);
}

/** For the `skip` option of a test: false, or the reason. */
export function skipWithoutReleased(): string | false {
  return releasedFolder() === undefined ? "no released data here: set QUORATE_RELEASED to its folder" : false;
}

/** Unpacks an archive into `to`, and gives the folder with what is in it. */
export function unpackReleased(kind: ReleasedKind, version: string, to: string): string {
  execFileSync("tar", ["-xJf", join(releasedFolder() ?? "", `${kind}-${version}.tar.xz`), "-C", to]);
  return join(to, version);
}
