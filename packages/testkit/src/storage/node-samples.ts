/**
 * The samples in the repository's `testdata` folder: files that etcd wrote, and data of Quorate's releases.
 *
 * Never change a sample, but add another. Only a program may be edited when the API changes, because its state machine
 * is needed to read its data.
 *
 * etcd wrote the files in testdata/etcd from our requests. The number in a name is its version.
 *
 *     wal-*-first8k.wal           the first 8 KiB of a WAL segment, whose rest was zeros
 *     snap-*.snap                 a raft snapshot file
 *     raft-snapshot-data-*.json   the v2 store in such a snapshot
 *     snapshot-save-*.db          the output of `etcdctl snapshot save`: a bbolt file and its SHA-256
 *     db-*-first64k.db            the first 64 KiB of a bbolt backend in use
 *
 * The files in testdata/released are named by the version or commit of a release. Every later release must open them.
 *
 *     data-*, example-*           data directories of members, and of the raft example
 *     program-*, replica-*        a program that uses the libraries, and the data that it stored
 *     counter-*                   the folder of a replica that has counted five commands with the IDs `a` to `e`
 *     backup-*                    a backup, and the data directory of the member that it belongs to
 *     queue-*                     a queue with two jobs that 0.2.0 pushed, and one that 0.2.1 delayed and released
 *     deploy-*                    the files of `quorate deploy`
 *     unclean-stops-*             a member's record of its unclean stops
 *     audit-policy-*, limits-*    rule files
 */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const FIXTURES = join(import.meta.dirname, "../../../../testdata/etcd");
const RELEASED = join(import.meta.dirname, "../../../../testdata/released");

/** What an archive holds. */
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
