/** The cluster version: the newest minor version that every member supports. Its patch number is always 0. */

export type Version = { readonly major: number; readonly minor: number; readonly patch: number };

/** The version of a cluster whose members have not agreed yet. */
export const MIN_CLUSTER_VERSION = "3.0.0";

/** Parses a version such as "3.5.30". Returns undefined if the text is not a version. */
export function parseVersion(text: string): Version | undefined {
  const match = /^(\d{1,9})\.(\d{1,9})\.(\d{1,9})(?:[-+].*)?$/.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}

export function formatVersion({ major, minor, patch }: Version): string {
  return `${major}.${minor}.${patch}`;
}

/** Compares two versions, ignoring their patch numbers. The result is negative if `a` is older than `b`. */
export function compareMinor(a: Version, b: Version): number {
  return a.major === b.major ? a.minor - b.minor : a.major - b.major;
}

/** Returns true if both arguments are valid versions and the first is older, ignoring patch numbers. */
export function isOlder(text: string, than: string | undefined): boolean {
  const [a, b] = [parseVersion(text), parseVersion(than ?? "")];
  return a !== undefined && b !== undefined && compareMinor(a, b) < 0;
}

/**
 * Returns true if a member of version `server` may run in the cluster. The cluster version must not be newer than
 * `server`.
 */
export function mayServe(server: Version, cluster: Version): boolean {
  return compareMinor(cluster, server) <= 0;
}

export type VersionDecision = {
  /** The current cluster version, or undefined if it is not set yet. */
  readonly current: string | undefined;
  /** The version of each member; undefined for one that did not respond. */
  readonly serverVersions: readonly (string | undefined)[];
  /** The target version of a downgrade in progress. */
  readonly downgradeTo: string | undefined;
};

/** Returns true if a downgrade is complete: the cluster and all of its members have the target version. */
export function isDowngraded({ current, serverVersions, downgradeTo }: VersionDecision): boolean {
  const target = parseVersion(downgradeTo ?? "");
  if (target === undefined || serverVersions.length === 0) return false;
  return [current, ...serverVersions].every((text) => {
    const version = parseVersion(text ?? "");
    return version !== undefined && compareMinor(version, target) === 0;
  });
}

/**
 * Returns the cluster version that the leader should propose, or undefined if no change is needed. The cluster version
 * normally rises to the lowest version among the members. Only a downgrade lowers the cluster version.
 *
 * If any member did not respond, the cluster keeps its version. A cluster that has no version yet gets
 * `MIN_CLUSTER_VERSION` in that case.
 */
export function decideClusterVersion({ current, serverVersions, downgradeTo }: VersionDecision): string | undefined {
  let lowest: Version | undefined;
  for (const text of serverVersions) {
    const version = text === undefined ? undefined : parseVersion(text);
    if (version === undefined) return current === undefined ? MIN_CLUSTER_VERSION : undefined;
    if (lowest === undefined || compareMinor(version, lowest) < 0) lowest = version;
  }
  if (lowest === undefined) return undefined;
  const wanted = { major: lowest.major, minor: lowest.minor, patch: 0 };
  const now = current === undefined ? undefined : parseVersion(current);
  if (now === undefined) return formatVersion(wanted);
  if (downgradeTo !== undefined) {
    const target = parseVersion(downgradeTo);
    return target !== undefined && compareMinor(target, now) < 0 ? formatVersion({ ...target, patch: 0 }) : undefined;
  }
  return compareMinor(wanted, now) > 0 ? formatVersion(wanted) : undefined;
}
