/**
 * Runs control's version claim at every start, and checks it: a member is refused exactly when its flag does not fit
 * the cluster version that it knows, and the cluster version ends at the lowest claim.
 */
import { hasCode, messageOf } from "@quorate/base";
import { claimVersion, runningClusterVersion } from "@quorate/control";
import type { MemberStart } from "@quorate/member";
import type { SimMember } from "../member/sim-member.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import { responder, violate } from "./checks.ts";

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
    const known =
      start.machine.parts.cluster.version ?? (isFirst && isFounder ? undefined : this.#peersClusterVersion(member));
    const given = member.advertiseVersion;
    let claimed: string | undefined;
    try {
      claimed = claimVersion(given, known === undefined ? undefined : { version: known, by: "the cluster" });
    } catch (error) {
      if (!hasCode(error, "Incompatible") || given === undefined) throw error;
      this.#cluster.trace(member, "stop", `is refused, and starts again without its flag: ${messageOf(error)}`);
    }
    if ((claimed && minorOf(claimed)) !== expectedMinor(given, known)) {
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

  #peersClusterVersion(member: SimMember): string | undefined {
    const peers = this.#cluster.current.flatMap(({ id }) => responder(this.#cluster, member, id)?.server ?? []);
    return runningClusterVersion(
      peers.map(({ version, machine }) => ({
        server: version,
        cluster: machine.parts.cluster.version ?? "not_decided",
      })),
    );
  }
}

/** The checker's own statement of the rule. Returns undefined if the member must be refused. */
function expectedMinor(given: string | undefined, known: string | undefined): number | undefined {
  const agreed = known !== undefined && minorOf(known) >= OLDEST ? minorOf(known) : undefined;
  if (given === undefined) return agreed ?? DEFAULT;
  const own = minorOf(given);
  const fits = agreed === undefined || own === agreed || own === agreed + 1;
  return fits && own <= NEWEST ? own : undefined;
}

function minorOf(version: string): number {
  return Number(version.split(".")[1]);
}
