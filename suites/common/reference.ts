/** Finds the reference: etcd 3.5, with etcdctl and etcdutl in the same folder. */
import { accessSync, constants } from "node:fs";
import { dirname, join } from "node:path";
import { etcdRelease, etcdVersion } from "@quorate/testkit";

export type Reference = {
  readonly etcd: string;
  readonly etcdctl: string;
  readonly etcdutl: string;
  /** "3.5.30" */
  readonly version: string;
};

const PROGRAMS = ["etcd", "etcdctl", "etcdutl"] as const;
/** Outputs and texts are compared with this line; 3.4 and 3.6 differ from it in both. */
const LINE = "3.5";

/**
 * Returns the reference, or the reason why there is none.
 * @param named the path of an etcd to use instead.
 */
export function findReference(named: string | undefined): Reference | string {
  const { program, skip } = etcdRelease(LINE);
  if (named === undefined && skip !== false) return skip;
  const folder = dirname(named ?? program[0]);
  const found = inFolder(folder);
  if (found === undefined) return `${folder} lacks one of ${PROGRAMS.join(", ")}`;
  return found.version.startsWith(`${LINE}.`)
    ? found
    : `${found.etcd} is etcd ${found.version}, which is not ${LINE}.x`;
}

function inFolder(folder: string): Reference | undefined {
  const [etcd, etcdctl, etcdutl] = PROGRAMS.map((name) => join(folder, name)) as [string, string, string];
  try {
    for (const path of [etcd, etcdctl, etcdutl]) accessSync(path, constants.X_OK);
    return { etcd, etcdctl, etcdutl, version: etcdVersion(etcd) };
  } catch {
    // A program is missing, or cannot run on this machine.
    return undefined;
  }
}
