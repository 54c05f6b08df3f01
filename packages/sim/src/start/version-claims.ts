/**
 * Runs control's version claim at every start, and checks it: a member is refused exactly when its flag does not fit
 * the cluster version that it knows, and the cluster version ends at the lowest claim.
 */
import { hasCode, messageOf } from "@quorate/base";
import { claimVersion, type VersionResponse, versionToJoin } from "@quorate/control";
import type { MemberStart } from "@quorate/member";
import type { SimMember } from "../member/sim-member.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import { responder, versionResponseOf, violate } from "./checks.ts";

/** Minor versions of etcd 3. */
const OLDEST = 4;
const DEFAULT = 5;
const NEWEST = 7;

export class VersionClaims {
  readonly #cluster: ClusterOps;
  /** The highest minor version that each founder has ever claimed. */
  readonly #highest = new Map<bigint, number>();

  constructor(cluster: ClusterOps) {
    this.#cluster = cluster;
  }

  /** Returns the version that a starting member claims. If it is refused, the operator removes the flag and retries. */
  claim(member: SimMember, start: MemberStart, isFirst: boolean): string {
    const isFounder = member.options.bootstrap !== undefined;
    const stored = start.machine.parts.cluster.version;
    const peers = stored !== undefined || (isFirst && isFounder) ? [] : this.#peerVersions(member);
    const by = "the cluster";
    const cluster = stored === undefined ? versionToJoin(peers, by) : { version: stored, by };
    const known = cluster?.version;
    const given = member.advertiseVersion;
    let claimed: string | undefined;
    try {
      claimed = claimVersion(given, cluster);
    } catch (error) {
      if (!hasCode(error, "Incompatible") || given === undefined) throw error;
      this.#cluster.trace(member, "stop", `is refused, and starts again without its flag: ${messageOf(error)}`);
    }
    if ((claimed && minorOf(claimed)) !== expectedMinor(given, known, peers)) {
      const outcome = claimed === undefined ? "is refused" : `claims ${claimed}`;
      const sentence = `${member.lane} ${outcome} with the flag ${given ?? "unset"}, in a cluster of ${known ?? "no version"}`;
      violate(this.#cluster, "C21 version claim", sentence);
    }
    if (claimed === undefined) {
      member.advertiseVersion = undefined;
      return this.claim(member, start, isFirst);
    }
    if (isFounder) this.#highest.set(member.id, Math.max(minorOf(claimed), this.#highest.get(member.id) ?? 0));
    return claimed;
  }

  /** For the healing phase: describes a cluster version that has yet to rise. One that is too high is a violation. */
  waitsFor(leader: SimMember, core: readonly SimMember[]): string | undefined {
    const { version = "3.0.0", members } = leader.running!.host.machine.parts.cluster;
    // A founder was a member at every decision. Others may have joined, or restarted with a lower claim, during one.
    const tooOld = [...members.keys()].find((id) => (this.#highest.get(id) ?? NEWEST) < minorOf(version));
    if (tooOld !== undefined) {
      const sentence = `the cluster version is ${version}, which member ${tooOld.toString(16)} has never claimed`;
      violate(this.#cluster, "C21 cluster version", sentence);
      return sentence;
    }
    // The version rises only while all members respond.
    const claims = [...members.keys()].map((id) => core.find((member) => member.id === id)?.version ?? "3.0.0");
    const lowest = Math.min(...claims.map(minorOf));
    return minorOf(version) < lowest
      ? `the cluster version is ${version}, and all members claim 3.${lowest} or more`
      : undefined;
  }

  #peerVersions(member: SimMember): VersionResponse[] {
    return this.#cluster.current.flatMap(({ id }) => responder(this.#cluster, member, id) ?? []).map(versionResponseOf);
  }
}

/** Checks the claim of a --join without the flag against the responses to its last probes. */
export function checkJoinClaim(cluster: ClusterOps, claimed: string, peers: readonly VersionResponse[]): void {
  const oldest = oldestMinor(peers);
  if (minorOf(claimed) < oldest)
    violate(cluster, "C21 version claim", `a member joins as ${claimed}, but all others claim 3.${oldest} or more`);
}

/** The checker's own statement of the rule. Returns undefined if the member must be refused. */
function expectedMinor(
  given: string | undefined,
  known: string | undefined,
  peers: readonly VersionResponse[],
): number | undefined {
  const agreed = known !== undefined && minorOf(known) >= OLDEST ? minorOf(known) : undefined;
  if (given === undefined) return agreed === undefined ? DEFAULT : Math.max(agreed, oldestMinor(peers));
  const own = minorOf(given);
  const fits = agreed === undefined || (agreed <= own && own <= Math.max(agreed + 1, oldestMinor(peers)));
  return fits && own <= NEWEST ? own : undefined;
}

function oldestMinor(peers: readonly VersionResponse[]): number {
  return peers.length === 0 ? 0 : Math.min(...peers.map(({ server }) => minorOf(server)));
}

function minorOf(version: string): number {
  return Number(version.split(".")[1]);
}
