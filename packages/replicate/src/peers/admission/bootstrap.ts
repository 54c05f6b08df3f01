/**
 * Decides whether a new replica may write the initial members to its log. Either a running peer must have the same
 * initial members, or a majority must agree on them.
 *
 * Finding this replica in a peer's member list would not be enough, because that list need not be the initial one. The
 * peer may have been added later, or may have started late with the current members.
 */
import type { Logger } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { bad } from "../../check-options.ts";
import type { ReplicaError } from "../../errors.ts";
import type { SizedLog } from "../../loop/sized-log.ts";
import { type Members, votersOf } from "../../members.ts";
import type { PeerStatus, StartCheck } from "../status.ts";
import { BOOTSTRAP_TERM, contradictsFirstMembers, isBootstrapEntry } from "./first-members.ts";
import type { Lineage } from "./lineage.ts";
import { mayHaveOtherVoters, REPLACE_IT } from "./lost-data.ts";

const FROM_LEADER: readonly MessageType[] = [MessageType.MsgApp, MessageType.MsgHeartbeat, MessageType.MsgSnap];

type BootstrapDeps = {
  readonly id: bigint;
  readonly isFounding: boolean;
  readonly log: SizedLog;
  readonly members: () => Members;
  readonly appliedIndex: () => number;
  readonly logger: Logger;
};

/** Each method that returns an error does so if this replica must end. */
export class Bootstrap {
  readonly #deps: BootstrapDeps;
  readonly #lineage: Lineage;
  /** The peers for which a mismatch of the initial members has been logged. */
  readonly #warned = new Set<bigint>();
  #isFounding: boolean;

  constructor(deps: BootstrapDeps, lineage: Lineage) {
    this.#deps = deps;
    this.#isFounding = deps.isFounding;
    this.#lineage = lineage;
  }

  get isFounding(): boolean {
    return this.#isFounding;
  }

  /** Stops waiting for an agreement, which a peer of release 0.1.1 never gives. */
  skip(): void {
    this.#isFounding = false;
  }

  checkVerdict(id: bigint, { problem }: StartCheck): ReplicaError | undefined {
    if (problem !== "mustJoin" || !this.#isFounding) return undefined;
    const advice = "if that is the right cluster, add it with addMember, and start it with join: true";
    return bad(`replica ${this.#deps.id} is not among the first members of replica ${id}'s cluster; ${advice}`);
  }

  /** A replica that has only its own list in its log, and finds that a leader has another, can never follow. */
  checkAppend(message: Message, sender: PeerStatus | undefined): ReplicaError | undefined {
    const { log } = this.#deps;
    const isFromLeader = FROM_LEADER.includes(message.type);
    const differs =
      isFromLeader && this.#lineage.hasOtherFirstMembers(sender) && isBootstrapEntry(log, log.lastIndex());
    if (!differs && !contradictsFirstMembers(message, log)) return undefined;
    const problem = `began with other first members than the cluster that replica ${message.from} leads`;
    return bad(`replica ${this.#deps.id} ${problem}; ${REPLACE_IT}, with join: true`);
  }

  /**
   * Returns true if this replica is the only voter, and the sender is not in its log or acts as a leader. This replica
   * would have committed the addition or promotion itself, so the sender is in another cluster. That holds even if
   * the first members have been forgotten.
   */
  isOfOtherCluster({ from: sender, type }: Message): boolean {
    const { id, log, members, appliedIndex, logger } = this.#deps;
    const { urls, learners, removed } = members();
    if (removed.has(sender) || (urls.has(sender) && !(learners.has(sender) && FROM_LEADER.includes(type))))
      return false;
    if (votersOf(members()).join() !== `${id}` || mayHaveOtherVoters(this.#deps)) return false;
    // A log that ends within the list of first members may lack the rest of that list.
    if (this.#lineage.own.firstMembers !== `${id}` && log.term(appliedIndex()) <= BOOTSTRAP_TERM) return false;
    const problem = `replica ${id} is the only voter of its cluster, and ignores replica ${sender} of another one`;
    const advice = "stop the cluster whose data you do not want, and add its replicas under new ids, with join: true";
    if (!this.#warned.has(sender)) logger.error(`${problem}; ${advice}`);
    this.#warned.add(sender);
    return true;
  }

  /**
   * Compares a peer's initial members with this founding replica's, and ends the founding if enough peers agree.
   * @param accepting the statuses of all peers that have accepted this replica.
   */
  compare(
    id: bigint,
    { isFounding, firstMembers }: PeerStatus,
    accepting: readonly (PeerStatus | undefined)[],
  ): ReplicaError | undefined {
    const own = this.#lineage.own.firstMembers;
    if (firstMembers === undefined || firstMembers === own) {
      const agreeing = accepting.filter((status) => (status?.firstMembers ?? own) === own);
      this.#isFounding = isFounding && 2 * (agreeing.length + 1) <= this.#deps.members().urls.size;
      return undefined;
    }
    const problem = `replica ${this.#deps.id} lists ${own} as the first members, and replica ${id} lists ${firstMembers}`;
    if (!isFounding) return bad(`${problem}; list the same ones, or start it with join: true`);
    if (!this.#warned.has(id)) this.#deps.logger.warn(`${problem}; they cannot start a cluster together`);
    this.#warned.add(id);
    return undefined;
  }
}
