/**
 * Takes a start from the flags to the point where the member's data can be opened: it locks the data directory, has
 * `decideStart` choose the way to start, and runs the checks around that in order. An existing data directory is locked
 * before it is read. A new directory is normally created only after planning has succeeded.
 */

import { mkdirSync } from "node:fs";
import { StartError } from "@quorate/base";
import { decideStart, type Force, LEARNING } from "@quorate/control";
import { pathExists } from "@quorate/files";
import { checkAddressSpaceForMember, type DataDir, type DataDirLock, dataDir, findBackend } from "@quorate/storage";
import type { Config } from "../config/config.ts";
import { checkFreeSpace, foreignFilesIn, permissionProblem } from "../data-dir/node-data-checks.ts";
import { recordStart } from "../data-dir/node-forced-marker.ts";
import { checkWalHistory, removeHistoryRecord, writeHistoryRecord } from "../data-dir/node-history-file.ts";
import { lockMemberDir } from "../data-dir/node-member-lock.ts";
import { Staging } from "../data-dir/node-restore-staging.ts";
import { type ForceClaim, verifyForcedStart, verifyIgnoredFlag } from "./node-forced-start.ts";
import { findIdentity, type Identity, type StartDeps } from "./node-identity.ts";
import type { FirstStart } from "./node-open-data.ts";
import { hasLogIn, inspectDataDir, startFlagsOf } from "./node-start-facts.ts";
import { claimInDirectory } from "./node-stored-version.ts";
import { checkChainsEarly } from "./node-weak-chains.ts";

const NO_BACKUP_PORT =
  "--restore-from works only in the quorate command; for an embedded member, run `quorate backup restore` first";

export type StartPlan = Identity & {
  /**
   * The temporary listener that tells the peers about this member's --force-new-cluster. It is present only if the flag
   * takes effect. Releasing the directory lock also closes the listener.
   */
  readonly forced?: ForceClaim;
  /** Whether the directory had a WAL before this start. */
  readonly hadLog?: boolean;
};

type Decided = { readonly identity: Identity; readonly force: Force };

/**
 * Determines the member's identity and peers, and locks its data directory.
 * @throws StartError or StorageError, with nothing locked and nothing written.
 */
export async function planStart(
  options: Config,
  dir: DataDir,
  deps: StartDeps,
): Promise<StartPlan & { readonly lock: DataDirLock }> {
  const locks = new DirectoryLocks(dir.wal);
  const paths = dir.wal === dataDir(dir.root).wal ? [dir.root] : [dir.root, dir.wal];
  const hadLog = hasLogIn(dir);
  checkChainsEarly(options, hadLog);
  // A join changes the cluster and a restore writes files, so they need a usable directory first.
  const locksFirst = options.join !== undefined || options.restore !== undefined;
  if (options.restore !== undefined && deps.backups === undefined) throw new StartError("BadCluster", NO_BACKUP_PORT);
  try {
    for (const path of paths) {
      if (locksFirst || pathExists(path === dir.wal ? path : `${path}/member`)) await locks.take(path);
    }
    if (options.restore !== undefined) await new Staging(dir).finishInstall();
    const decided = await decide(options, dir, deps, hadLog);
    checkAddressSpaceForMember(findBackend(dir) ?? dir.root);
    for (const path of paths) await locks.take(path);
    // Another process may have used the directory before this one took the lock. If so, decide again.
    const { identity, force } = hasLogIn(dir) === hadLog ? decided : await decide(options, dir, deps, hadLog);
    if (force.kind === "ignored") await verifyIgnoredFlag(options, identity, deps);
    else locks.claim = await verifyForcedStart(force, options, dir, deps);
    await prepareDirectory(dir, { identity, force }, deps);
    return { ...identity, ...(locks.claim && { forced: locks.claim }), hadLog, lock: locks };
  } catch (error) {
    await locks.release();
    throw error;
  }
}

/** Decides how the member starts, and finds its identity in that way. It takes a second round after a restore. */
async function decide(config: Config, dir: DataDir, deps: StartDeps, hadLog: boolean): Promise<Decided> {
  const flags = startFlagsOf(config);
  for (;;) {
    const { directory, etcd } = inspectDataDir(dir, config.name, flags, hadLog);
    const start = decideStart(flags, directory);
    if (start instanceof StartError) throw start;
    const hasLog = directory.holds === "log";
    await checkFreeSpace(dir, hasLog);
    // Refuse an unsupported version before peers learn of this member, and while etcd can still use the directory.
    const left = etcd && { version: etcd.version ?? "", by: `the cluster of ${etcd.path}` };
    const version =
      hasLog && left === undefined
        ? undefined
        : await claimInDirectory(config.advertiseVersion, left, { dir, peerClient: deps.client });
    const identity = await findIdentity(start, { config, dir, deps, version, ifBootstrap: start.ifBootstrap });
    if (identity !== "restored") return { identity, force: start.force };
  }
}

/** Warns about the directory's state, and writes the records that must exist before the WAL is opened. */
async function prepareDirectory(dir: DataDir, { identity, force }: Decided, { logger }: StartDeps): Promise<void> {
  const problem = permissionProblem(dir);
  if (problem !== undefined) logger.warn("check file permission", { error: problem });
  for (const filename of foreignFilesIn(dir)) {
    logger.warn("found invalid file under data directory", { filename, "data-dir": dir.root });
  }
  mkdirSync(`${dir.root}/member`, { recursive: true, mode: 0o700 });
  if (force.kind === "ignored") await recordStart(dir, 0, logger);
  if (identity.first !== undefined && !hasLogIn(dir)) await beginHistory(dir, identity.first);
  // A forced start begins a new history, whatever the directories have held.
  else if (force.kind === "off" || force.kind === "ignored") await checkWalHistory(dir);
}

/**
 * Holds the locks on the data and WAL directories, and the temporary peer listener of --force-new-cluster (`claim`). It
 * releases them together.
 */
class DirectoryLocks implements DataDirLock {
  claim: ForceClaim | undefined;
  readonly #locks = new Map<string, DataDirLock>();
  readonly #walDir: string;

  constructor(walDir: string) {
    this.#walDir = walDir;
  }

  async take(path: string): Promise<void> {
    if (!this.#locks.has(path)) this.#locks.set(path, await lockMemberDir(path, "member", this.#walDir));
  }

  readonly release = async (): Promise<void> => {
    await this.claim?.release();
    for (const lock of this.#locks.values()) await lock.release();
    this.#locks.clear();
  };
}

function beginHistory(dir: DataDir, { bootstrap }: FirstStart): Promise<void> {
  removeHistoryRecord(dir);
  const since = new Date().toISOString();
  return writeHistoryRecord(dir, bootstrap === undefined ? LEARNING : { kind: "new", origin: "bootstrap", since });
}
