/**
 * Determines a member's identity at start-up. The identity comes from the data directory, the flags or the running
 * members. An existing data directory is locked before it is read. A new directory is normally created only after
 * planning has succeeded.
 */

import { mkdirSync } from "node:fs";
import { StartError } from "@quorate/base";
import { type Admission, type ClusterVersion, claimVersion, LEARNING } from "@quorate/control";
import { pathExists } from "@quorate/files";
import { textsOf } from "@quorate/flags";
import type { OnUnknownHost } from "@quorate/http";
import { type ClusterMember, encodeMember } from "@quorate/machine";
import {
  checkAddressSpaceForMember,
  createNodeDisk,
  type DataDir,
  type DataDirLock,
  dataDir,
  findBackend,
  hasWal,
  lockDataDir,
  sha1,
} from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup, type SrvLookup } from "@quorate/tls";
import type { Config, JoinConfig } from "../config/config.ts";
import { withDiscoveredMembers } from "../discovery/node-found-members.ts";
import { readJoinRecord, removeJoinRecord, writeJoinRecord } from "../join/node-join-record.ts";
import { type JoiningDeps, seekAdmission } from "../join/node-joining.ts";
import type { FirstStart } from "../member/node-open-member.ts";
import type { BackupPort } from "../restore/backup-port.ts";
import { restoreOrJoin } from "../restore/node-restoring.ts";
import { Staging } from "../restore/node-staging.ts";
import { planFirstStart, planJoining } from "./node-cluster-plan.ts";
import { checkDataDir, foreignFilesIn, permissionProblem } from "./node-data-checks.ts";
import { type ForceClaim, recordStart, verifyForcedStart, verifyIgnoredFlag } from "./node-forced-start.ts";
import { checkWalHistory, removeHistoryRecord, writeHistoryRecord } from "./node-history-file.ts";
import { askClusterVersion, askMembers } from "./node-join.ts";
import { verifyFirstStart } from "./node-lost-disk.ts";
import { claimInDirectory } from "./node-stored-version.ts";
import { type ClusterPlan, planNewCluster } from "./plan.ts";

/** A peer that does not accept a connection within this time counts as down. */
const CONNECT_MS = 500;
const NO_BACKUP_PORT =
  "--restore-from works only in the quorate command; for an embedded member, run `quorate backup restore` first";

export type StartPlan = {
  readonly first: FirstStart | undefined;
  readonly peers: readonly ClusterMember[];
  /** The version to advertise; undefined if it depends on the cluster version in our backend. */
  readonly version: string | undefined;
  /**
   * The temporary listener that tells the peers about this member's --force-new-cluster. It is present only if the flag
   * takes effect. Releasing the directory lock also closes the listener.
   */
  readonly forced?: ForceClaim;
  /** Whether the directory had a WAL before this start. */
  readonly hadLog?: boolean;
};

type StartDeps = JoiningDeps & {
  /** Resolves SRV records. Default: the system's name servers. */
  readonly lookup?: SrvLookup;
  readonly backups?: BackupPort | undefined;
};

/**
 * Determines the member's identity and peers, and locks its data directory.
 * @throws StartError or StorageError, with nothing locked and nothing written.
 */
export async function planStart(
  options: Config,
  dir: DataDir,
  deps: StartDeps,
): Promise<StartPlan & { readonly lock: DataDirLock }> {
  const locks = new DirectoryLocks();
  const paths = dir.wal === dataDir(dir.root).wal ? [dir.root] : [dir.root, dir.wal];
  const hadLog = hasLogIn(dir);
  // A join changes the cluster and a restore writes files, so they need a usable directory first.
  const locksFirst = options.join !== undefined || options.restore !== undefined;
  if (options.restore !== undefined && deps.backups === undefined) throw new StartError("BadCluster", NO_BACKUP_PORT);
  try {
    for (const path of paths) {
      if (locksFirst || pathExists(path === dir.wal ? path : `${path}/member`)) await locks.take(path);
    }
    if (options.restore !== undefined) await new Staging(dir).finishInstall();
    let plan = await planFor(options, dir, deps);
    checkAddressSpaceForMember(findBackend(dir) ?? dir.root);
    for (const path of paths) await locks.take(path);
    // Another process may have used the directory before this one took the lock. If so, plan again.
    if (hasLogIn(dir) !== hadLog) plan = await planFor(options, dir, deps);
    // --force-new-cluster applies only to a WAL that existed before this start, not to one from --restore-from.
    const mayForce = options.forceNewCluster && hadLog && hasLogIn(dir);
    const forced = mayForce ? await verifyForcedStart(options, dir, deps) : undefined;
    locks.claim = forced;
    const ignoresFlag = options.forceNewCluster && forced === undefined;
    if (ignoresFlag) await verifyIgnoredFlag(options, plan, deps);
    const problem = permissionProblem(dir);
    if (problem !== undefined) deps.logger.warn("check file permission", { error: problem });
    for (const filename of foreignFilesIn(dir)) {
      deps.logger.warn("found invalid file under data directory", { filename, "data-dir": dir.root });
    }
    mkdirSync(`${dir.root}/member`, { recursive: true, mode: 0o700 });
    if (ignoresFlag) await recordStart(dir, 0, deps.logger);
    if (plan.first !== undefined && !hasLogIn(dir)) await beginHistory(dir, plan.first);
    else if (forced === undefined) await checkWalHistory(dir);
    return { ...plan, ...(forced && { forced }), hadLog, lock: locks };
  } catch (error) {
    await locks.release();
    throw error;
  }
}

/**
 * Holds the locks on the data and WAL directories, and the temporary peer listener of --force-new-cluster (`claim`). It
 * releases them together.
 */
class DirectoryLocks implements DataDirLock {
  claim: ForceClaim | undefined;
  readonly #locks = new Map<string, DataDirLock>();

  async take(path: string): Promise<void> {
    if (!this.#locks.has(path)) this.#locks.set(path, await lockDataDir(path));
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

function hasLogIn(dir: DataDir): boolean {
  return hasWal(createNodeDisk(), dir);
}

/** Takes the member's identity from its data directory if it has a WAL, and otherwise from the flags or its peers. */
async function planFor(given: Config, dir: DataDir, deps: StartDeps): Promise<StartPlan> {
  const { client, logger, lookup = newSrvLookup() } = deps;
  const { hasLog, etcd } = await checkDataDir(dir);
  // Refuse an unsupported version before peers learn of this member, and while etcd can still use the directory.
  const left = etcd && { version: etcd.version ?? "", by: `the cluster of ${etcd.path}` };
  const version =
    hasLog && left === undefined
      ? undefined
      : await claimInDirectory(given.advertiseVersion, left, { dir, peerClient: client });
  const outcome = hasLog ? undefined : await tryRestoreFlag(given, dir, deps);
  if (outcome === "restored") return planFor(given, dir, deps);
  if (typeof outcome === "object") return planAdmitted(outcome, dir);
  if (outcome === undefined && given.join !== undefined) {
    const joined = await (hasLog
      ? resumeJoin(given, dir, deps)
      : planJoinFlag({ ...given, join: given.join }, dir, deps));
    if (joined !== undefined) return joined;
  }
  if (!hasLog && given.discovery !== undefined) deps.onWaiting?.("waiting to discover the other members");
  const options = hasLog ? given : await withDiscoveredMembers(given, { lookup, logger });
  if (options.initialClusterState === "existing") {
    if (hasLog) return { first: undefined, peers: [], version };
    const { plan, clusterVersion } = await joinPlan(options, deps);
    const claimed = claimVersion(given.advertiseVersion, clusterVersion);
    await verifyFirstStart({ client, id: plan.id, others: plan.members }, false);
    const first = { id: plan.id, clusterId: plan.clusterId, bootstrap: undefined };
    return { first, peers: plan.members, version: claimed };
  }
  // A member with a WAL ignores errors in --initial-cluster, because it rarely needs that flag. It needs the flag only
  // if its first start stopped between creating the WAL and bootstrapping.
  const plan = hasLog ? tryPlan(options) : await planFirstStart(options, sha1, warnUnknownHost(deps.logger));
  if (plan === undefined) return { first: undefined, peers: [], version };
  if (!hasLog) await verifyFirstStart({ client, id: plan.id, others: plan.members }, true);
  const bootstrap = plan.members.map((member) => ({ id: member.id, context: encodeMember(member) }));
  return { first: { id: plan.id, clusterId: plan.clusterId, bootstrap }, peers: plan.members, version };
}

/** Joins the cluster that --join names. Returns undefined if the member must bootstrap the cluster instead. */
async function planJoinFlag(
  options: Config & { readonly join: JoinConfig },
  dir: DataDir,
  deps: StartDeps,
): Promise<StartPlan | undefined> {
  // Run every check that can refuse this start before the join changes the cluster.
  checkAddressSpaceForMember(dir.root);
  removeJoinRecord(dir);
  const { mayBootstrap } = options.join;
  const founders = mayBootstrap ? await planFirstStart(options, sha1, warnUnknownHost(deps.logger)) : undefined;
  const admission = await seekAdmission(options, founders, deps);
  return admission && planAdmitted(admission, dir);
}

/** Carries out --restore-from. Returns undefined without that flag, or if the member may not bootstrap a cluster. */
async function tryRestoreFlag(
  options: Config,
  dir: DataDir,
  deps: StartDeps,
): Promise<Admission | "restored" | "bootstrap" | undefined> {
  const { restore, join, initialClusterState } = options;
  const { backups, logger } = deps;
  if (restore === undefined || backups === undefined) return undefined;
  if (!(join?.mayBootstrap ?? initialClusterState === "new")) {
    logger.warn("--restore-from has no effect: with these flags the member only joins a running cluster");
    return undefined;
  }
  removeJoinRecord(dir);
  const founders = await planFirstStart(options, sha1, warnUnknownHost(logger));
  return restoreOrJoin({ ...options, restore }, founders, dir, { ...deps, backups });
}

async function planAdmitted({ id, clusterId, members, version }: Admission, dir: DataDir): Promise<StartPlan> {
  await writeJoinRecord(dir, members);
  return { first: { id, clusterId, bootstrap: undefined }, peers: members, version };
}

/**
 * Plans the start after an interrupted join, when the backend may still lack the members and the cluster version.
 * Returns undefined if no join was interrupted.
 */
async function resumeJoin(options: Config, dir: DataDir, { client }: StartDeps): Promise<StartPlan | undefined> {
  const peers = readJoinRecord(dir);
  if (peers === undefined) return undefined;
  const running = await askClusterVersion(client, peers, "the running cluster", CONNECT_MS);
  const version = running && claimVersion(options.advertiseVersion, running);
  return { first: undefined, peers, version };
}

function tryPlan(options: Config): ClusterPlan | undefined {
  try {
    return planNewCluster(options, sha1);
  } catch {
    return undefined;
  }
}

/** Returns the members and the version of the running cluster. */
async function joinPlan(
  options: Config,
  { client, logger }: StartDeps,
): Promise<{ readonly plan: ClusterPlan; readonly clusterVersion: ClusterVersion }> {
  const others = [...options.initialCluster]
    .filter(([name]) => name !== options.name)
    .flatMap(([, urls]) => textsOf(urls));
  const plan = await planJoining(options, await askMembers(client, others), warnUnknownHost(logger));
  const known = plan.members.filter(({ id }) => id !== plan.id);
  const clusterVersion = await askClusterVersion(client, known, "current running cluster");
  if (clusterVersion !== undefined) return { plan, clusterVersion };
  throw new StartError("Incompatible", "incompatible with current running cluster: no member said its version");
}

function warnUnknownHost(logger: StructuredLogger): OnUnknownHost {
  return (host, error) => logger.warn("cannot resolve the host of a peer URL yet", { host, error });
}
