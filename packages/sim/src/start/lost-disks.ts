/**
 * Runs control's lost-disk protection for the members of a cluster, and checks it: an intact disk is never refused, and
 * a wiped or old one is refused whenever a responding peer has received something that the disk lacks.
 *
 * If no such peer responds, the protection promises nothing and raft is not safe. The simulator then stops the member
 * before it receives a message.
 */

import { decodeUtf8, fail, type StartError } from "@quorate/base";
import {
  type BlankLogGate,
  blankLogGateOf,
  checkFirstStart,
  checkRestart,
  type LostDiskDeps,
  type PeerResponse,
  QUICK_REQUEST,
} from "@quorate/control";
import { parseMembers } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import { type Message, MessageType } from "@quorate/proto";
import { PeerAckTracker } from "@quorate/raftkit";
import { getRequest } from "../member/peer-request.ts";
import type { DiskCopy, Running, SimMember } from "../member/sim-member.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import type { PeerRequests } from "../run/peer-requests.ts";
import { addressOf, processReached, replyOf, violate } from "./checks.ts";
import type { Histories } from "./histories.ts";

type Cluster = ClusterOps & { readonly histories: Histories };

/** A term, and an index acknowledged in it. A vote has index 0. */
type Ack = { readonly term: number; readonly index: number };

/** The receiving side of one process. */
type Inbox = {
  readonly tracker: PeerAckTracker;
  readonly gate: BlankLogGate | undefined;
  /** The checker's own record of the newest vote or acknowledgement of each sender. */
  readonly acks: Map<bigint, Ack>;
  /** Peers that the gate must not admit: they have not responded yet, or know the member from an earlier run. */
  readonly barred: Set<bigint>;
  lastForwardedMs: number;
};

const RESTART_MS = 100;
/** The operator replaces a member this long after its restart on a bad disk. */
const REPLACE_AFTER_MS = 300;

export class LostDisks {
  /** False in plans that model members without the protection. */
  readonly isOn: boolean;
  readonly #cluster: Cluster;
  readonly #requests: PeerRequests;
  /** For each member's latest process. */
  readonly #inboxes = new Map<bigint, Inbox>();

  constructor(cluster: Cluster, isOn: boolean, requests: PeerRequests) {
    this.#cluster = cluster;
    this.isOn = isOn;
    this.#requests = requests;
  }

  inboxOf(id: bigint): Pick<Inbox, "tracker" | "lastForwardedMs"> {
    return this.#inboxes.get(id) ?? fail("the member has started");
  }

  /** Restarts a member on an old copy of its disk, or on an empty one, and has it replaced afterwards. */
  restartOn(member: SimMember, copy: DiskCopy | undefined, downMs: number): true {
    const cluster = this.#cluster;
    if (member.isUp) cluster.crash(member, "kill");
    cluster.trace(
      member,
      "damage",
      copy ? "an old copy of its directory is put back" : "its directory is gone",
      "damage",
    );
    cluster.atlas.damaged(member.id);
    cluster.markLost(member);
    if (copy === undefined) member.wipe();
    else member.replaceDisk(copy);
    cluster.queue.after(downMs, () => cluster.start(member));
    cluster.queue.after(downMs + REPLACE_AFTER_MS, () => cluster.onLost(member));
    return true;
  }

  /** Copies a member's disk now, and restarts the member on that copy after `afterMs`. */
  putOldCopyBack(member: SimMember | undefined, afterMs: number): boolean {
    const cluster = this.#cluster;
    if (!this.isOn || member?.isUp !== true || !cluster.mayDamage(member)) return false;
    const copy = member.copyOfDisk();
    cluster.queue.after(afterMs, () => {
      if (!cluster.isHealing && !member.isRemoved && cluster.mayDamage(member))
        this.restartOn(member, copy, RESTART_MS);
    });
    return true;
  }

  /**
   * Runs the checks of a start.
   * @throws StartError, or an Error if the simulator does not let the member run.
   */
  checkStart(member: SimMember, start: MemberStart, isFirst: boolean): void {
    const peers = this.isOn ? this.#knownPeers(member, start, isFirst) : [];
    const barred = new Set(peers);
    let gate: BlankLogGate | undefined;
    if (this.isOn) {
      // The gate is for members that reach no peer at the start, which would otherwise be rare.
      const isTooEarly = member.isLost && isFirst && this.#cluster.randomOf("lost disk").chance(0.5);
      this.#queryPeersAtStart(member, start, isFirst, isTooEarly ? [] : peers);
      gate = this.#gateOf(member, start, barred);
    }
    if (member.isLost && gate === undefined) throw new Error("no responding peer knows that its disk is old");
    const tracker = new PeerAckTracker(start.log);
    this.#inboxes.set(member.id, { tracker, gate, barred, acks: new Map(), lastForwardedMs: -Infinity });
  }

  /** A message arrives at a member's peer port. */
  receive(to: bigint, message: Message): void {
    const member = this.#cluster.roster.byId(to);
    const running = member?.running;
    const inbox = this.#inboxes.get(to);
    if (member === undefined || running === undefined || inbox === undefined) return;
    if (!this.#cluster.histories.admitsMessage(member, message.from)) return;
    const deliver = (): boolean => {
      if (member.isLost) {
        if (inbox.barred.has(message.from))
          this.#missed(member, `it accepts a message of ${message.from.toString(16)}`);
        this.#stop(member, "no responding peer knows that its disk is lost");
        return true;
      }
      inbox.tracker.note(message);
      noteAck(inbox.acks, message);
      if (message.type === MessageType.MsgProp) inbox.lastForwardedMs = running.clock.now();
      return running.host.push({ kind: "receive", message });
    };
    if (inbox.gate === undefined) deliver();
    else inbox.gate.receive(message, deliver);
  }

  /** The peers that a server would know: from its backend, else from its flags or from the cluster that it joins. */
  #knownPeers({ id, options }: SimMember, { machine }: MemberStart, isFirst: boolean): bigint[] {
    const { voters, learners } = this.#cluster.configuration;
    const stored = [...machine.parts.cluster.members.keys()];
    const given = options.bootstrap?.map((peer) => peer.id) ?? (isFirst ? [...voters, ...learners] : []);
    return (stored.length > 0 ? stored : given).filter((peer) => peer !== id);
  }

  #queryPeersAtStart(member: SimMember, start: MemberStart, isFirst: boolean, peers: readonly bigint[]): void {
    const deps = depsOf(member, peers, ({ url, path, headers }, done) => {
      const running = this.#responder(member, BigInt(url), isFirst);
      if (running === undefined || !this.#requests.fitsAtStart(member.id, BigInt(url), QUICK_REQUEST)) done(undefined);
      else done(replyOf(running, { ...getRequest(path), headers }));
    });
    const refusals: (StartError | undefined)[] = [];
    if (isFirst) checkFirstStart(deps, member.options.bootstrap !== undefined, (result) => refusals.push(result));
    else checkRestart(deps, start, member.disk.dir.root, (result) => refusals.push(result));
    const [refusal] = refusals;
    if (refusal !== undefined) {
      this.#checkRefusal(member, refusal);
      throw refusal;
    }
    const witness = peers.find((id) => this.#knowsMore(id, member, start, isFirst));
    if (witness !== undefined) this.#missed(member, `${witness.toString(16)} responded, and knows more than its log`);
  }

  /** A member's first start comes before its record, so only a restart can be refused as another history. */
  #responder(member: SimMember, peer: bigint, isFirst: boolean): Running | undefined {
    const running = processReached(this.#cluster, member, peer);
    return isFirst || this.#cluster.histories.admits(running?.server.memberId ?? peer, member.id) ? running : undefined;
  }

  #knowsMore(peer: bigint, member: SimMember, { log }: MemberStart, isFirst: boolean): boolean {
    const running = this.#responder(member, peer, isFirst);
    if (running === undefined) return false;
    const own = { term: log.initialState().hardState.term, index: log.lastIndex() };
    const ack = this.#inboxes.get(running.server.memberId)?.acks.get(member.id);
    const published = running.host.machine.parts.cluster.members.get(member.id)?.clientUrls ?? [];
    return (ack !== undefined && isNewer(ack, own)) || (own.index === 0 && published.length > 0);
  }

  #gateOf(member: SimMember, { log }: MemberStart, barred: Set<bigint>): BlankLogGate | undefined {
    const deps = depsOf(member, [...barred], ({ url, path, headers }, done) =>
      this.#requests.ask(
        { from: member.id, to: BigInt(url), request: { ...getRequest(path, QUICK_REQUEST), headers } },
        (response) => {
          if (path === "/members" && !listsAsPublished(response, member.id)) barred.delete(BigInt(url));
          done(response);
        },
      ),
    );
    const clusterVersion = (): string | undefined => member.running?.host.machine.parts.cluster.version;
    return blankLogGateOf(deps, log, clusterVersion, (refusal) => {
      this.#checkRefusal(member, refusal);
      this.#stop(member, refusal.message);
    });
  }

  #checkRefusal({ id, lane }: SimMember, { message }: StartError): void {
    if (!this.#cluster.atlas.isDamaged(id)) violate(this.#cluster, "C20 intact disk refused", `${lane}: ${message}`);
  }

  #missed({ lane }: SimMember, evidence: string): void {
    violate(this.#cluster, "C20 lost disk accepted", `${lane} is not refused: ${evidence}`);
  }

  #stop(member: SimMember, reason: string): void {
    const cluster = this.#cluster;
    cluster.markLost(member);
    cluster.queue.after(0, () => {
      if (!member.isUp) return;
      cluster.trace(member, "stop", reason);
      cluster.crash(member, "kill");
    });
  }
}

function depsOf({ id }: SimMember, peers: readonly bigint[], get: LostDiskDeps["get"]): LostDiskDeps {
  return { id, members: peers.map(addressOf), get };
}

function listsAsPublished(response: PeerResponse | undefined, id: bigint): boolean {
  const members = parseMembers((response && decodeUtf8(response.body)) ?? "") ?? [];
  return members.some((member) => member.id === id && member.clientUrls.length > 0);
}

function noteAck(acks: Map<bigint, Ack>, { type, from, term, index, reject }: Message): void {
  const isVote = type === MessageType.MsgVote || type === MessageType.MsgVoteResp;
  if (reject || !(isVote || type === MessageType.MsgAppResp)) return;
  const ack = { term, index: isVote ? 0 : index };
  const known = acks.get(from);
  if (known === undefined || isNewer(ack, known)) acks.set(from, ack);
}

function isNewer(a: Ack, b: Ack): boolean {
  return a.term === b.term ? a.index > b.index : a.term > b.term;
}
