/**
 * Carries out the way to start that `decideStart` has chosen, up to the point where the member knows its identity and
 * its peers. Each way is one case of `findIdentity`.
 */
import { assert, StartError } from "@quorate/base";
import { type Admission, claimVersion, type Start } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import type { OnUnknownHost } from "@quorate/http";
import { type ClusterMember, encodeMember } from "@quorate/machine";
import { checkAddressSpaceForMember, type DataDir, sha1 } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup, type SrvLookup } from "@quorate/tls";
import type { Config } from "../config/config.ts";
import { readJoinRecord, removeJoinRecord, writeJoinRecord } from "../data-dir/node-join-record.ts";
import { askClusterVersion, askMembers } from "../peers/node-ask-members.ts";
import type { BackupPort } from "./backup-port.ts";
import { withDiscoveredMembers } from "./discovery/node-found-members.ts";
import { type ClusterPlan, planNewCluster } from "./initial-cluster.ts";
import { planFirstStart, planJoining } from "./node-initial-cluster.ts";
import { type JoiningDeps, seekAdmission } from "./node-joining.ts";
import { verifyFirstStart } from "./node-lost-disk.ts";
import type { FirstStart } from "./node-open-data.ts";
import { runRestoreFrom } from "./node-restoring.ts";

/** A peer that does not accept a connection within this time counts as down. */
const CONNECT_MS = 500;
const RESTORE_IS_IGNORED = "--restore-from has no effect: with these flags the member only joins a running cluster";
const UNUSED_DATA = "found traces of data that this start does not use";

export type Identity = {
  /** Undefined if only the WAL can say who the member is. */
  readonly first: FirstStart | undefined;
  readonly peers: readonly ClusterMember[];
  /** The version to advertise; undefined if it depends on the cluster version in our backend. */
  readonly version: string | undefined;
};

export type StartDeps = JoiningDeps & {
  /** Resolves SRV records. Default: the system's name servers. */
  readonly lookup?: SrvLookup;
  readonly backups?: BackupPort | undefined;
};

type Context = {
  readonly config: Config;
  readonly dir: DataDir;
  readonly deps: StartDeps;
  /** The version to advertise, unless a running cluster has another. */
  readonly version: string | undefined;
  readonly ifBootstrap: Start["ifBootstrap"];
};

/**
 * Resolves to "restored" if a backup has been installed in the directory. The start must then be decided again.
 * @throws StartError
 */
export async function findIdentity(start: Start, context: Context): Promise<Identity | "restored"> {
  if ("ignoresRestore" in start && start.ignoresRestore) context.deps.logger.warn(RESTORE_IS_IGNORED);
  if (start.unusedData !== undefined) context.deps.logger.warn(UNUSED_DATA, { error: start.unusedData });
  switch (start.kind) {
    case "restart":
      return restart(context, start.mayBootstrap);
    case "resume-join":
      return resumeJoin(context);
    case "bootstrap":
      return bootstrap(start.discovers ? await discover(context) : context);
    case "join-added":
      return joinAdded(start.discovers ? await discover(context) : context);
    case "join":
      return join(context, false);
    case "bootstrap-or-join":
      return join(context, true);
    case "restore":
      return restore(context);
  }
}

function restart({ config, version }: Context, mayBootstrap: boolean): Identity {
  const plan = mayBootstrap ? tryPlan(config) : undefined;
  return plan === undefined ? { first: undefined, peers: [], version } : founderOf(plan, version);
}

/** A member with a WAL ignores errors in --initial-cluster, because it rarely needs that flag. */
function tryPlan(config: Config): ClusterPlan | undefined {
  try {
    return planNewCluster(config, sha1);
  } catch {
    return undefined;
  }
}

async function resumeJoin({ config, dir, deps }: Context): Promise<Identity> {
  const peers = readJoinRecord(dir) ?? [];
  const running = await askClusterVersion(deps.client, peers, "the running cluster", CONNECT_MS);
  return { first: undefined, peers, version: running && claimVersion(config.advertiseVersion, running) };
}

async function discover(context: Context): Promise<Context> {
  const { logger, lookup = newSrvLookup(), onWaiting } = context.deps;
  onWaiting?.("waiting to discover the other members");
  return { ...context, config: await withDiscoveredMembers(context.config, { lookup, logger }) };
}

async function bootstrap(context: Context): Promise<Identity> {
  if (context.ifBootstrap !== undefined) throw context.ifBootstrap;
  const plan = await planFounders(context);
  await verifyFirstStart({ client: context.deps.client, id: plan.id, others: plan.members }, true);
  return founderOf(plan, context.version);
}

/** Takes the IDs and the version from the running cluster. */
async function joinAdded({ config, deps: { client, logger } }: Context): Promise<Identity> {
  const urls = [...config.initialCluster].flatMap(([name, own]) => (name === config.name ? [] : textsOf(own)));
  const { id, clusterId, members } = await planJoining(config, await askMembers(client, urls), warnUnknownHost(logger));
  const others = members.filter((member) => member.id !== id);
  const running = await askClusterVersion(client, others, "current running cluster");
  if (running === undefined)
    throw new StartError("Incompatible", "incompatible with current running cluster: no member said its version");
  const version = claimVersion(config.advertiseVersion, running);
  await verifyFirstStart({ client, id, others: members }, false);
  return { first: { id, clusterId, bootstrap: undefined }, peers: members, version };
}

async function join(context: Context, mayBootstrap: boolean): Promise<Identity> {
  const { config, dir, deps } = context;
  assert(config.join !== undefined, "only a member with --join adds itself");
  // Run every check that can refuse this start before the join changes the cluster.
  checkAddressSpaceForMember(dir.root);
  removeJoinRecord(dir);
  const founders = mayBootstrap ? await planFounders(context) : undefined;
  const admission = await seekAdmission({ ...config, join: config.join }, founders, deps);
  return admission === undefined ? bootstrap(context) : recordAdmission(admission, dir);
}

async function restore(context: Context): Promise<Identity | "restored"> {
  const { config, dir, deps } = context;
  const { backups } = deps;
  assert(config.restore !== undefined && backups !== undefined, "only a member with --restore-from restores");
  removeJoinRecord(dir);
  const founders = await planFounders(context);
  const restoring = { ...deps, backups, whyNotEmpty: context.ifBootstrap?.message };
  const outcome = await runRestoreFrom({ ...config, restore: config.restore }, founders, dir, restoring);
  if (outcome === "restored") return outcome;
  return outcome === "bootstrap" ? bootstrap(context) : recordAdmission(outcome, dir);
}

function planFounders({ config, deps }: Context): Promise<ClusterPlan> {
  return planFirstStart(config, sha1, warnUnknownHost(deps.logger));
}

function founderOf({ id, clusterId, members }: ClusterPlan, version: string | undefined): Identity {
  const peers = members.map((member) => ({ id: member.id, context: encodeMember(member) }));
  return { first: { id, clusterId, bootstrap: peers }, peers: members, version };
}

async function recordAdmission({ id, clusterId, members, version }: Admission, dir: DataDir): Promise<Identity> {
  await writeJoinRecord(dir, members);
  return { first: { id, clusterId, bootstrap: undefined }, peers: members, version };
}

function warnUnknownHost(logger: StructuredLogger): OnUnknownHost {
  return (host, error) => logger.warn("cannot resolve the host of a peer URL yet", { host, error });
}
