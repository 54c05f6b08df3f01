/**
 * Rule C36: a read replica never votes or leads, no alarm names it, a leader sends snapshots to replicas one at a time,
 * and all members agree on who is a replica. The check knows a replica by its slot, and not by the product's mark.
 */
import { AlarmType, type Message, MessageType } from "@quorate/proto";
import type { SimHost } from "../../member/process.ts";
import type { SimMember } from "../../member/sim-member.ts";
import type { ClusterOps } from "../../run/cluster-ops.ts";
import { violate } from "../../start/checks.ts";

const { MsgVote, MsgVoteResp, MsgPreVote, MsgPreVoteResp } = MessageType;
const VOTING: readonly MessageType[] = [MsgVote, MsgVoteResp, MsgPreVote, MsgPreVoteResp];

export class ReplicaCheck {
  /** This counts the snapshots that were sent to replicas. */
  snapshots = 0;
  readonly #cluster: ClusterOps;
  /** Each process is checked once for each applied index. */
  readonly #checkedIndex = new WeakMap<SimHost, number>();
  /** This holds the snapshot that each leader is sending to a replica, by the leader's id. */
  readonly #sending = new Map<bigint, Message>();

  constructor(cluster: ClusterOps) {
    this.#cluster = cluster;
  }

  leaving({ id, lane }: SimMember, messages: readonly Message[]): void {
    if (this.#cluster.roster.isReplica(id) && messages.some(({ type, reject }) => VOTING.includes(type) && !reject))
      this.#violate("replica votes", `${lane} takes part in an election`);
  }

  sendingSnapshot({ id, lane }: SimMember, message: Message): void {
    if (!this.#cluster.roster.isReplica(message.to)) return;
    this.snapshots++;
    const other = this.#sending.get(id);
    if (other?.term === message.term && other.to !== message.to)
      this.#violate("concurrent snapshots", `${lane} sends snapshots to two replicas at once`);
    this.#sending.set(id, message);
  }

  snapshotSent(from: bigint, to: bigint): void {
    if (this.#sending.get(from)?.to === to) this.#sending.delete(from);
  }

  stepped({ id, lane }: SimMember, host: SimHost): void {
    const { roster } = this.#cluster;
    if (roster.replicaSlots.length === 0) return;
    const { isLeader, appliedIndex } = host.member;
    if (isLeader && roster.isReplica(id)) this.#violate("replica leads", `${lane} is the leader`);
    if (this.#checkedIndex.get(host) !== appliedIndex) this.#checkState(lane, host);
    this.#checkedIndex.set(host, appliedIndex);
  }

  #checkState(lane: string, { member, machine }: SimHost): void {
    const { roster } = this.#cluster;
    const { cluster, alarms } = machine.parts;
    if (member.confState.voters.some((id) => roster.isReplica(id)))
      this.#violate("replica votes", `${lane} counts a replica as a voter`);
    for (const { id, isReplica = false } of cluster.members.values()) {
      const other = roster.byId(id);
      if (other !== undefined && isReplica !== roster.isReplica(id))
        this.#violate("membership", `${lane} ${isReplica ? "takes" : "does not take"} ${other.lane} for a replica`);
    }
    for (const { memberID } of [...alarms.list(AlarmType.NOSPACE), ...alarms.list(AlarmType.CORRUPT)])
      if (roster.isReplica(memberID)) this.#violate("alarm", `an alarm names ${roster.byId(memberID)?.lane}`);
  }

  #violate(what: string, sentence: string): void {
    violate(this.#cluster, `C36 ${what}`, sentence);
  }
}
