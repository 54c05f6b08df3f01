/**
 * Tests a restore without writing a data directory. `backup run` runs the test in a child process, so that the test's
 * CPU and memory use cannot delay or crash the backup.
 */
import { execFile } from "node:child_process";
import { constants, setPriority } from "node:os";
import { checkSegments, checkSnapshot, type Digest, KeysDigest } from "@quorate/backup";
import { tempDirs } from "../offline/node-temp-file.ts";
import { CurrentRows } from "./restore/node-current-rows.ts";
import { type Row, visitChanges, visitSnapshot } from "./restore/node-rows.ts";
import type { Source } from "./restore/node-source.ts";

/**
 * Resolves to a digest of the keys at the source's revision. If the backup cannot be decrypted, it verifies only the
 * checksums and resolves to undefined.
 */
export async function testRestore(source: Source): Promise<Digest | undefined> {
  const { access, snapshot, segments } = source.plan;
  if (!source.isReadable) {
    await checkSnapshot(access, snapshot);
    return void (await checkSegments(access, segments));
  }
  const dirs = [...tempDirs(), ...source.localDirs];
  const [current, digest] = [new CurrentRows(dirs), new KeysDigest()];
  try {
    await source.fetch({ tempDirs: dirs });
    await current.read(source);
    const isCurrent = current.matcher();
    const visit = ({ revision, kv }: Row): void => void (isCurrent(revision) && digest.add(kv));
    await visitSnapshot(source, { visit });
    await visitChanges(source, { visit });
    return digest.value;
  } finally {
    current.close();
    source.close();
  }
}

/** Runs `backup verify --revision` in a child process. `flags` select the backup series and the revision. */
export function testRestoreInChild(
  location: string,
  flags: readonly string[],
  signal: AbortSignal,
): Promise<Digest | undefined> {
  const args = [...process.execArgv, process.argv[1]!, "backup", "verify", "--json", ...flags, "--", location];
  return new Promise((resolve, reject) => {
    const { pid } = execFile(process.execPath, args, { signal }, (error, out, err) => {
      if (error !== null)
        reject(new Error(err.trim().replaceAll("\n", " ") || `it ended with ${error.signal ?? error.code}`));
      else resolve((JSON.parse(out) as { readonly digest?: Digest }).digest);
    });
    try {
      if (pid !== undefined) setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL);
    } catch {
      // This fails if the child has inherited an even lower priority, which is fine.
    }
  });
}
