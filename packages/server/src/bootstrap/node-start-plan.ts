/**
 * Who this member is when it starts: from its data directory, from the flags, or from the members that run. A directory is held before anything
 * in it is read; one that is not there yet is made only when there is a plan for it.
 */
import { existsSync, mkdirSync } from "node:fs";
import { StartError } from "@quorate/base";
import { textsOf } from "@quorate/flags";
import type { OnUnknownHost } from "@quorate/http";
import { type ClusterMember, encodeMember } from "@quorate/machine";
import {
  checkAddressSpace,
  createNodeDisk,
  type DataDir,
  type DataDirLock,
  dataDir,
  findBackend,
  hasWal,
  lockDataDir,
  mapBytes,
  sha1,
} from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup, type SrvLookup } from "@quorate/tls";
import type { Config } from "../config/config.ts";
import { withFoundMembers } from "../discovery/node-found-members.ts";
import type { FirstStart } from "../member/node-open-member.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import { claimVersion, type Spoken } from "./claim.ts";
import { planFirstStart, planJoining } from "./node-cluster-plan.ts";
import { checkDataDir, permissionProblem, strangersIn } from "./node-data-checks.ts";
import { askMembers, askSpokenVersion } from "./node-join.ts";
import { refuseStartedBefore } from "./node-past.ts";
import { type ClusterPlan, planNewCluster } from "./plan.ts";

/** For the threads of the log, the backend and one image. V8 aborts the process if it cannot reserve a thread's share. */
const THREADS_ADDRESS_BYTES = 2 * 1024 ** 3;

export type StartPlan = {
  readonly first: FirstStart | undefined;
  readonly peers: readonly ClusterMember[];
  /** What this member claims; undefined where only a backend of ours can say what its cluster speaks. */
  readonly version: string | undefined;
};

type StartDeps = {
  readonly client: PeerClient;
  readonly logger: StructuredLogger;
  /** Who is asked for members that DNS lists: the name servers of the system, unless it is said. */
  readonly lookup?: SrvLookup;
};

/** A plan, and the hold on the directory that it is for. @throws StartError, StorageError, with nothing held and nothing written. */
export async function planStart(
  options: Config,
  dir: DataDir,
  deps: StartDeps,
): Promise<StartPlan & { readonly lock: DataDirLock }> {
  const holds = new Holds();
  const places = dir.wal === dataDir(dir.root).wal ? [dir.root] : [dir.root, dir.wal];
  const hadLog = hasLogIn(dir);
  try {
    for (const place of places) {
      if (existsSync(place === dir.wal ? place : `${place}/member`)) await holds.take(place);
    }
    let plan = await planFor(options, dir, deps);
    checkAddressSpace(findBackend(dir) ?? dir.root, mapBytes(options.quotaBackendBytes) + THREADS_ADDRESS_BYTES);
    for (const place of places) await holds.take(place);
    // Another process may have begun there, and ended, since it was looked at.
    if (hasLogIn(dir) !== hadLog) plan = await planFor(options, dir, deps);
    const problem = permissionProblem(dir);
    if (problem !== undefined) deps.logger.warn("check file permission", { error: problem });
    for (const filename of strangersIn(dir)) {
      deps.logger.warn("found invalid file under data directory", { filename, "data-dir": dir.root });
    }
    // They are no obstacle: from here on it is a member's directory.
    mkdirSync(`${dir.root}/member`, { recursive: true, mode: 0o700 });
    return { ...plan, lock: holds };
  } catch (error) {
    await holds.release();
    throw error;
  }
}

/** A member's directories, its own and perhaps one of the log, as one hold. */
class Holds implements DataDirLock {
  readonly #locks = new Map<string, DataDirLock>();

  async take(place: string): Promise<void> {
    if (!this.#locks.has(place)) this.#locks.set(place, await lockDataDir(place));
  }

  readonly release = async (): Promise<void> => {
    for (const lock of this.#locks.values()) await lock.release();
    this.#locks.clear();
  };
}

function hasLogIn(dir: DataDir): boolean {
  return hasWal(createNodeDisk(), dir);
}

/** A data directory knows who it is; without one the flags, or the members that run, say it. */
async function planFor(given: Config, dir: DataDir, deps: StartDeps): Promise<StartPlan> {
  const { client, logger, lookup = newSrvLookup() } = deps;
  const { hasLog, etcd } = await checkDataDir(dir);
  const claim = (cluster?: Spoken): string => claimVersion(given.advertiseVersion, cluster);
  // What this release cannot honour is said before others hear of this member, and while an etcd can still go on with what it left.
  const left = etcd && { version: etcd.version ?? "", by: `the cluster of ${etcd.path}` };
  const version = hasLog && left === undefined ? undefined : claim(left);
  const options = hasLog ? given : await withFoundMembers(given, { lookup, logger });
  if (options.initialClusterState === "existing") {
    if (hasLog) return { first: undefined, peers: [], version };
    const { plan, spoken } = await joinPlan(options, deps);
    const claimed = claim({ version: spoken, by: "current running cluster" });
    await refuseStartedBefore({ client, id: plan.id, others: plan.members }, false);
    const first = { id: plan.id, clusterId: plan.clusterId, bootstrap: undefined };
    return { first, peers: plan.members, version: claimed };
  }
  // With a log the flags count only where the first start got no further than making it.
  const plan = hasLog ? tryPlan(options) : await planFirstStart(options, sha1, tellUnknownHost(deps.logger));
  if (plan === undefined) return { first: undefined, peers: [], version };
  if (!hasLog) await refuseStartedBefore({ client, id: plan.id, others: plan.members }, true);
  const bootstrap = plan.members.map((member) => ({ id: member.id, context: encodeMember(member) }));
  return { first: { id: plan.id, clusterId: plan.clusterId, bootstrap }, peers: plan.members, version };
}

function tryPlan(options: Config): ClusterPlan | undefined {
  try {
    return planNewCluster(options, sha1);
  } catch {
    return undefined;
  }
}

/** @returns who is in it, and what it speaks. */
async function joinPlan(
  options: Config,
  { client, logger }: StartDeps,
): Promise<{ readonly plan: ClusterPlan; readonly spoken: string }> {
  const others = [...options.initialCluster]
    .filter(([name]) => name !== options.name)
    .flatMap(([, urls]) => textsOf(urls));
  const plan = await planJoining(options, await askMembers(client, others), tellUnknownHost(logger));
  const known = plan.members.filter(({ id }) => id !== plan.id);
  const spoken = await askSpokenVersion(client, known);
  if (spoken !== undefined) return { plan, spoken };
  throw new StartError("Incompatible", "incompatible with current running cluster: no member said its version");
}

function tellUnknownHost(logger: StructuredLogger): OnUnknownHost {
  return (host, error) => logger.warn("cannot resolve the host of a peer URL yet", { host, error });
}
