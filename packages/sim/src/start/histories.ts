/**
 * Runs control's history checks at the members' starts and peer ports, and checks rule C26: members of one history
 * never refuse each other, and members of two never exchange a message or a copy.
 */

import { EMPTY_BYTES, idToHex, type StartError } from "@quorate/base";
import { checkHistory, formatLabel, type HistoryLabel, isBlankLog } from "@quorate/control";
import { type ClusterMember, decodeContext } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import { peerGetOf } from "../member/peer-request.ts";
import type { HistoryWorld } from "../member/process-history.ts";
import type { SimMember } from "../member/sim-member.ts";
import { OLD_VERSION } from "../plan/plan.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import type { PeerRequests } from "../run/peer-requests.ts";
import { processReached, replyOf, violate } from "./checks.ts";

export class Histories {
  /** Members whose directory is from another history than the one that this cluster began with. */
  readonly returned: Set<SimMember> = new Set();
  readonly #cluster: ClusterOps;
  readonly #isOn: boolean;
  readonly #requests: PeerRequests;
  /** For each receiver and sender, the last labels that were accepted, so that not every message is parsed. */
  readonly #admitted = new Map<SimMember, Map<bigint, readonly [string, string | undefined]>>();

  constructor(cluster: ClusterOps, isOn: boolean, requests: PeerRequests) {
    this.#requests = requests;
    this.#cluster = cluster;
    this.#isOn = isOn;
  }

  worldOf(member: () => SimMember): HistoryWorld {
    return {
      stored: () => member().history,
      store: (record) => {
        member().history = record;
      },
      firstMembers: () => firstMembersOf(member()),
      refused: (refusal) => this.#stop(member(), refusal),
    };
  }

  /**
   * The check before a restart.
   * @throws StartError
   */
  checkStart(member: SimMember, { machine, log }: MemberStart, version: string): void {
    if (!this.#isOn || version === OLD_VERSION) return;
    const cluster = this.#cluster;
    const stored = machine.parts.cluster.list();
    const members = stored.length > 0 ? stored : firstMembersOf(member);
    const get = peerGetOf(cluster.roster.clusterId, () => members, {
      isEtcd: () => false,
      requestPeer: (to, request, done) => {
        if (!this.#requests.fitsAtStart(member.id, to, request.limits)) return done(undefined);
        done(replyOf(processReached(cluster, member, to), request));
      },
    });
    checkHistory({ label: labelOf(member), dataDir: "/data", members, isBlank: isBlankLog(log) }, get, (refusal) => {
      if (refusal === undefined) return;
      this.#checkRefusal(member, refusal);
      throw refusal;
    });
  }

  /** Whether the peer port of `to` serves a request of `from`. */
  admits(to: bigint, from: bigint): boolean {
    const [receiver, sender] = [to, from].map((id) => this.#cluster.roster.byId(id));
    const keeper = receiver?.running?.server.history;
    if (receiver === undefined || sender === undefined || keeper === undefined) return true;
    const header = headerOf(sender);
    const admitted = this.#admitted.get(receiver) ?? new Map<bigint, readonly [string, string | undefined]>();
    const [ownBefore, headerBefore] = admitted.get(from) ?? [];
    if (ownBefore === keeper.header && headerBefore === header) return true;
    if (keeper.admits(header)) {
      this.#admitted.set(receiver, admitted.set(from, [keeper.header, header]));
      return true;
    }
    if (this.#shareHistory(receiver, sender) && this.#isIntact(receiver) && this.#isIntact(sender))
      this.#refusedOwn(`${receiver.lane} at ${keeper.header} refuses ${sender.lane} at ${header}`);
    return false;
  }

  admitsMessage(receiver: SimMember, from: bigint): boolean {
    if (!this.#isOn) return true;
    if (!this.admits(receiver.id, from)) return false;
    const sender = this.#cluster.roster.byId(from);
    if (sender === undefined || this.#shareHistory(receiver, sender)) return true;
    violate(this.#cluster, "C26 histories mix", `${receiver.lane} accepts a message of ${sender.lane}`);
    return false;
  }

  checkCopy(member: SimMember, source: SimMember): void {
    if (!this.#shareHistory(member, source))
      violate(this.#cluster, "C26 histories mix", `${member.lane} repairs itself from ${source.lane}`);
  }

  #shareHistory(a: SimMember, b: SimMember): boolean {
    return this.returned.has(a) === this.returned.has(b);
  }

  #isIntact({ id }: SimMember): boolean {
    return !this.#cluster.atlas.isDamaged(id);
  }

  #checkRefusal(member: SimMember, { message }: StartError): void {
    if (this.returned.size === 0 && this.#isIntact(member)) this.#refusedOwn(`${idToHex(member.id)}: ${message}`);
  }

  #refusedOwn(sentence: string): void {
    violate(this.#cluster, "C26 own history refused", sentence);
  }

  #stop(member: SimMember, refusal: StartError): void {
    const cluster = this.#cluster;
    const { running } = member;
    this.#checkRefusal(member, refusal);
    if (!this.#isIntact(member)) cluster.markLost(member);
    cluster.queue.after(0, () => {
      if (member.running !== running) return;
      cluster.trace(member, "stop", refusal.message);
      cluster.crash(member, "kill");
    });
  }
}

function labelOf({ id, options, history }: SimMember): HistoryLabel {
  return { clusterId: options.clusterId, memberId: id, history };
}

function headerOf(member: SimMember): string | undefined {
  if (member.running !== undefined) return member.running.server.history?.header;
  return member.version === OLD_VERSION ? undefined : formatLabel(labelOf(member));
}

export function firstMembersOf({ options }: SimMember): ClusterMember[] {
  return (options.bootstrap ?? []).flatMap(({ context }) => decodeContext(context ?? EMPTY_BYTES)?.member ?? []);
}
