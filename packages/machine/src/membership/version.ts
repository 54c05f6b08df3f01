/** The cluster version: the newest minor version that every member supports. Its patch number is always 0. */

export type Version = { readonly major: number; readonly minor: number; readonly patch: number };

/** The version of a cluster whose members have not agreed yet. */
export const MIN_CLUSTER_VERSION = "3.0.0";

/** The version that "3.5.30" says, or undefined. */
export function parseVersion(text: string): Version | undefined {
  const match = /^(\d{1,9})\.(\d{1,9})\.(\d{1,9})(?:[-+].*)?$/.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}

export function formatVersion({ major, minor, patch }: Version): string {
  return `${major}.${minor}.${patch}`;
}

/** Order of major and minor versions: negative, zero or positive. */
export function compareMinor(a: Version, b: Version): number {
  return a.major === b.major ? a.minor - b.minor : a.major - b.major;
}

/** Whether both texts are versions, and the first has a lower minor version. */
export function isOlder(text: string, than: string | undefined): boolean {
  const [a, b] = [parseVersion(text), parseVersion(than ?? "")];
  return a !== undefined && b !== undefined && compareMinor(a, b) < 0;
}

/** True where a member of this version may run in a cluster of that one: never in a newer one. */
export function mayServe(server: Version, cluster: Version): boolean {
  return compareMinor(cluster, server) <= 0;
}

export type VersionDecision = {
  /** Undefined while none is set. */
  readonly current: string | undefined;
  /** The version of each member; undefined for one that did not respond. */
  readonly serverVersions: readonly (string | undefined)[];
  /** The target of a downgrade in progress. */
  readonly downgradeTo: string | undefined;
};

/** True once every member claims the target of a downgrade: then there is nothing left of it. */
export function isDowngraded({ current, serverVersions, downgradeTo }: VersionDecision): boolean {
  const target = parseVersion(downgradeTo ?? "");
  if (target === undefined || serverVersions.length === 0) return false;
  return [current, ...serverVersions].every((text) => {
    const version = parseVersion(text ?? "");
    return version !== undefined && compareMinor(version, target) === 0;
  });
}

/**
 * The version that the leader should propose now; undefined if nothing changes or a member did not respond. It only
 * rises, except during a downgrade, when it goes to the target.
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
