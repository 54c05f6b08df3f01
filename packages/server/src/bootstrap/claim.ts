/**
 * Which version of etcd a member claims to be. The members of a cluster settle by each other's claims what the cluster speaks: one that claims less may
 * lower it, and one that claims more raises it when the last other one leaves, which locks out whoever was there before. So a member claims
 * what its cluster speaks, and an operator who wants another version says so, member by member, as if the programs were replaced.
 */

import { StartError } from "@quorate/base";
import { compareMinor, formatVersion, mayServe, parseVersion, type Version } from "@quorate/machine";

const MAJOR = 3;
/** The minor versions that this release writes and applies, each with the patch that it claims: one that has everything members ask each other for. */
const PATCHES: ReadonlyMap<number, number> = new Map([
  [4, 45],
  [5, 30],
  [6, 14],
  [7, 1],
]);
const OLDEST = Math.min(...PATCHES.keys());
const NEWEST = Math.max(...PATCHES.keys());
/** Members of the next versions can join such a cluster, too. */
const OF_NEW_CLUSTER = 5;

export type Spoken = {
  readonly version: string;
  /** Whose it is, as it continues "incompatible with". */
  readonly by: string;
};

/**
 * @param given by the operator. @param cluster undefined for one that begins, or has not agreed on a version.
 * @throws StartError `Incompatible`
 */
export function claimVersion(given: string | undefined, cluster: Spoken | undefined): string {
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
  if (given === undefined || own === undefined) return newestOf(theirs.minor);
  if (!mayServe(own, theirs)) {
    const way = `leave the flag out, or lower the cluster first: etcdctl downgrade enable ${own.major}.${own.minor}`;
    throw incompatible(cluster, `--advertise-version=${given} is older; ${way}`);
  }
  if (own.minor > theirs.minor + 1) {
    const next = newestOf(theirs.minor + 1);
    throw incompatible(
      cluster,
      `--advertise-version=${given} is more than one minor version newer; first start every member with ${next}`,
    );
  }
  return given;
}

/** What members say of themselves and their cluster. */
export type Claims = { readonly server: string; readonly cluster: string };

/**
 * The version that a running cluster speaks, undefined where no member says one. The leader begins with the oldest of all if it could not ask
 * everybody: then it will be what the oldest member claims.
 */
export function spokenVersion(answers: readonly Claims[]): string | undefined {
  const newest = ascending(answers.map(({ cluster }) => cluster)).at(-1);
  if (newest === undefined) return undefined;
  const [oldest = newest] = ascending(answers.map(({ server }) => server));
  return formatVersion(isAgreed(newest) ? newest : oldest);
}

function ascending(texts: readonly string[]): Version[] {
  return texts
    .map(parseVersion)
    .filter((version) => version !== undefined)
    .sort(compareMinor);
}

/** Members that have not agreed yet speak 3.0. */
function isAgreed(cluster: Version): boolean {
  return compareMinor(cluster, { major: MAJOR, minor: OLDEST, patch: 0 }) >= 0;
}

const KNOWN = `${MAJOR}.${OLDEST} to ${MAJOR}.${NEWEST}`;

/** What is older than all that is known was never refused: it says little. */
function isUnknown({ major, minor }: Version): boolean {
  return major !== MAJOR || minor > NEWEST;
}

function newestOf(minor: number): string {
  return formatVersion({ major: MAJOR, minor, patch: PATCHES.get(minor) ?? 0 });
}

function incompatible({ by, version }: Spoken, why: string): StartError {
  return new StartError("Incompatible", `incompatible with ${by}, which speaks ${version}: ${why}`);
}
