/** The samples in the repository's `testdata` folder: files that etcd wrote, and data of Quorate's releases. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const FIXTURES = join(import.meta.dirname, "../../../../testdata/etcd");
const RELEASED = join(import.meta.dirname, "../../../../testdata/released");

/** What an archive holds. testdata/README.md describes each kind. */
type ReleasedKind = "data" | "example" | "replica" | "counter" | "backup" | "deploy";

export function fixturePath(name: string): string {
  return join(FIXTURES, name);
}

export function readFixture(name: string): Uint8Array {
  return new Uint8Array(readFileSync(fixturePath(name)));
}

/** The commits of the releases that have such an archive. */
export function releasedVersions(kind: ReleasedKind): string[] {
  const archive = new RegExp(`^${kind}-(.+)\\.tar\\.xz$`);
  return readdirSync(RELEASED)
    .flatMap((file) => archive.exec(file)?.[1] ?? [])
    .sort();
}

/** A program that was written against that release. */
export function releasedProgram(version: string): string {
  return join(RELEASED, `program-${version}.mjs`);
}

/** Unpacks an archive into `to`, and returns the folder with its content. */
export function unpackReleased(kind: ReleasedKind, version: string, to: string): string {
  execFileSync("tar", ["-xJf", join(RELEASED, `${kind}-${version}.tar.xz`), "-C", to]);
  return join(to, version);
}
