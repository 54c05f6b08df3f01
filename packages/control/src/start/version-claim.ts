/**
 * Decides which etcd version a member advertises. That version is called the member's claim.
 *
 * The cluster version follows the members' claims. A lower claim may lower the cluster version. A higher claim raises
 * the cluster version once the last older member leaves, and older members then cannot return. So by default, a member
 * claims the current cluster version. To change the version, an operator changes the claims one member at a time, as in
 * a rolling upgrade of etcd.
 *
 * The cluster version can lag behind all claims, because the leader raises it only every few seconds, and only if every
 * member responds. If a new member claimed that lagging version, the cluster version would never rise. So a new member
 * adopts the lowest claim among the responding members, except during a downgrade. This cannot lock out an older member
 * that is down, because the leader waits for that member's claim before raising the version.
 */
import { StartError } from "@quorate/base";
import { compareMinor, formatVersion, isOlder, mayServe, parseVersion, type Version } from "@quorate/machine";

const MAJOR = 3;
/**
 * Maps each supported minor version of etcd to the patch version to advertise. Each is a patch release in which etcd
 * serves all peer requests.
 */
const PATCHES: ReadonlyMap<number, number> = new Map([
  [4, 45],
  [5, 30],
  [6, 14],
  [7, 1],
]);
const OLDEST = Math.min(...PATCHES.keys());
const NEWEST = Math.max(...PATCHES.keys());
/** The minor version of a new cluster. Members of later versions can join it too. */
const OF_NEW_CLUSTER = 5;

export type ClusterVersion = {
  readonly version: string;
  /** Names the cluster in a message, after "incompatible with". */
  readonly by: string;
  /** A new member without --advertise-version advertises this version, if it is higher than `version`. */
  readonly risesTo?: string | undefined;
  /**
   * The versions that the responding members advertise. This member may skip minor versions to match the oldest of
   * them.
   */
  readonly peerClaims?: readonly string[];
  /** True if the member may be more than one minor version above the cluster; see `maySkipVersions`. */
  readonly maySkip?: boolean;
};

/**
 * Returns the etcd version that this member advertises.
 * @param given The value of --advertise-version.
 * @param cluster Undefined if the cluster is new, or has not agreed on a version.
 * @throws StartError `Incompatible`
 */
export function claimVersion(given: string | undefined, cluster: ClusterVersion | undefined): string {
  const own = parseVersion(given ?? "");
  const theirs = parseVersion(cluster?.version ?? "");
  if (cluster !== undefined && theirs !== undefined && isUnknown(theirs)) {
    throw incompatible(cluster, `this release knows ${KNOWN}; another release of Quorate is needed`);
  }
  if (own !== undefined && isUnknown(own)) {
    const text = `--advertise-version=${given} cannot be claimed: this release knows ${KNOWN}`;
    throw new StartError("Incompatible", `${text}; without the flag a member claims what its cluster speaks`);
  }
  if (cluster === undefined || theirs === undefined || !isAgreed(theirs)) return given ?? newestOf(OF_NEW_CLUSTER);
  if (given === undefined || own === undefined) return newestOf(defaultMinor(theirs, cluster));
  if (!mayServe(own, theirs)) {
    const way = `leave the flag out, or lower the cluster first: etcdctl downgrade enable ${own.major}.${own.minor}`;
    throw incompatible(cluster, `--advertise-version=${given} is older; ${way}`);
  }
  if (skipsVersion(given, cluster.version) && cluster.maySkip !== true && !isReachedByPeers(given, cluster)) {
    const next = newestOf(theirs.minor + 1);
    throw incompatible(
      cluster,
      `--advertise-version=${given} is more than one minor version newer; first start every member with ${next}`,
    );
  }
  return given;
}

function defaultMinor(current: Version, { risesTo = "" }: ClusterVersion): number {
  return Math.min(NEWEST, Math.max(current.minor, parseVersion(risesTo)?.minor ?? 0));
}

function isReachedByPeers(claim: string, { peerClaims = [] }: ClusterVersion): boolean {
  const [oldest] = ascending(peerClaims);
  return oldest !== undefined && !isOlder(formatVersion(oldest), claim);
}

/** Returns true if the version `claim` is more than one minor version above the version `from`. */
export function skipsVersion(claim: string, from: string): boolean {
  const [own, theirs] = [parseVersion(claim), parseVersion(from)];
  return own !== undefined && theirs !== undefined && isAgreed(theirs) && own.minor > theirs.minor + 1;
}

export type SkippingStart = {
  readonly claim: string;
  /** The member was restored from a snapshot, and has received nothing from a leader since. */
  readonly isFreshRestore: boolean;
  /** The version that the member advertised in an earlier start in which it was allowed to skip minor versions. */
  readonly earlierClaim: string | undefined;
  /** The etcd versions that the responding peers advertise. */
  readonly peerClaims: readonly string[];
};

/**
 * Returns true if the member may advertise a version more than one minor version above the cluster's. That is normally
 * forbidden, because members that are two versions apart may be incompatible. There are two exceptions:
 *
 * - The cluster was just restored. Its version comes from the snapshot, and no member runs that version.
 * - The member was allowed to skip versions at an earlier start. The cluster version rises only after all members have
 *   started, so the member may have to restart before then.
 */
export function maySkipVersions({ claim, isFreshRestore, earlierClaim, peerClaims }: SkippingStart): boolean {
  if (earlierClaim !== undefined && !isOlder(earlierClaim, claim)) return true;
  return isFreshRestore && !peerClaims.some((theirs) => skipsVersion(claim, theirs));
}

/** A member's response to /version. */
export type VersionResponse = {
  readonly server: string;
  readonly cluster: string;
  /** The member's response to /downgrade/enabled, if any. It matters only if `server` is newer than `cluster`. */
  readonly isDowngrading?: boolean | undefined;
};

/** Returns the version facts from which a new member chooses its own version, or undefined if no peer reports any. */
export function versionToJoin(responses: readonly VersionResponse[], by: string): ClusterVersion | undefined {
  const version = runningClusterVersion(responses);
  if (version === undefined) return undefined;
  const peerClaims = responses.map(({ server }) => server);
  const [oldest] = ascending(peerClaims);
  const downgrades = responses.map(({ isDowngrading }) => isDowngrading);
  const mayRise = downgrades.includes(false) && !downgrades.includes(true);
  return { version, by, peerClaims, risesTo: mayRise && oldest ? formatVersion(oldest) : undefined };
}

/**
 * Returns the version of a running cluster, or undefined if no member reports one. A new cluster reports 3.0 until its
 * leader has reached all members. In that case, this returns the lowest version that a member advertises, which will
 * become the cluster version.
 */
export function runningClusterVersion(responses: readonly VersionResponse[]): string | undefined {
  const newest = ascending(responses.map(({ cluster }) => cluster)).at(-1);
  if (newest === undefined) return undefined;
  const [oldest = newest] = ascending(responses.map(({ server }) => server));
  return formatVersion(isAgreed(newest) ? newest : oldest);
}

function ascending(texts: readonly string[]): Version[] {
  return texts
    .map(parseVersion)
    .filter((version) => version !== undefined)
    .sort(compareMinor);
}

/** Returns true if the members have agreed on a cluster version. Until then, etcd reports the placeholder 3.0. */
function isAgreed(cluster: Version): boolean {
  return compareMinor(cluster, { major: MAJOR, minor: OLDEST, patch: 0 }) >= 0;
}

const KNOWN = `${MAJOR}.${OLDEST} to ${MAJOR}.${NEWEST}`;

/**
 * Returns true if this release does not know the version. Old 3.x versions pass, because a cluster reports 3.0 until
 * its members have agreed on a version.
 */
function isUnknown({ major, minor }: Version): boolean {
  return major !== MAJOR || minor > NEWEST;
}

function newestOf(minor: number): string {
  return formatVersion({ major: MAJOR, minor, patch: PATCHES.get(minor) ?? 0 });
}

function incompatible({ by, version }: ClusterVersion, why: string): StartError {
  return new StartError("Incompatible", `incompatible with ${by}, which speaks ${version}: ${why}`);
}
