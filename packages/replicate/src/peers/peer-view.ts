/**
 * Exchanges status messages with the peers, and decides whose raft messages are accepted. After each start, a replica
 * ignores a peer's raft messages until that peer has checked the start and accepted the replica. The other files in
 * this folder each evaluate one part of a status.
 *
 * In this file, a "run" is the time from one start of a replica until it stops.
 */

import { type Logger, toHex } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { formatProgressReport, PeerAckTracker } from "@quorate/raftkit";
import { Receipts } from "../commands/forwarding.ts";
import { ReplicaError } from "../errors.ts";
import type { SizedLog } from "../loop/sized-log.ts";
import { type Members, votersOf } from "../members.ts";
import type { Host, ReplicaStorage } from "../ports.ts";
import { Bootstrap } from "./admission/bootstrap.ts";
import { firstMembersIn, isBootstrapEntry } from "./admission/first-members.ts";
import { Lineage, type LineageStatus } from "./admission/lineage.ts";
import { isWiped, REPLACE_IT, regressionError, wipedError } from "./admission/lost-data.ts";
import { Distances } from "./distances.ts";
import { Divergences } from "./divergence/divergences.ts";
import { Liveness } from "./liveness.ts";
import { PeerStore, withStringKeys } from "./peer-store.ts";
import { MAX_PEERS, Records } from "./records.ts";
import { isFromLegacy, type PeerStatus, type StartCheck, statusIn, statusMessage } from "./status.ts";

const ONE_CLUSTER = "if each was recovered, they are two clusters that both accept commands, so stop one of them";

export type PeerViewDeps = {
  readonly id: bigint;
  readonly origin: Uint8Array;
  readonly version: number;
  readonly usesCodec: boolean;
  readonly acceptsStreams: boolean;
  readonly isFounding: boolean;
  readonly lineage: LineageStatus;
  readonly storage: ReplicaStorage;
  /** The part of the log that is on this replica's disk. */
  readonly log: SizedLog;
  /** Returns the cluster's members, or the members from the options if the log has not named any yet. */
  readonly members: () => Members;
  /** The ids in the option `members`. */
  readonly configured: readonly bigint[];
  readonly appliedIndex: () => number;
  readonly host: Pick<Host, "now" | "nextTurn" | "limits">;
  readonly send: (message: Message) => void;
  /** Called when this replica must stop. */
  readonly onFailed: (error: unknown) => void;
  readonly logger: Logger;
};

type Peer = {
  /**
   * True once the peer has confirmed that this replica has lost no data. The check is repeated each time this replica
   * starts. A peer of release 0.1.1 makes no such check, and always counts as having accepted.
   */
  hasAccepted: boolean;
  status: PeerStatus | undefined;
  startCheck: StartCheck | undefined;
  isStatusDue: boolean;
};

export class PeerView {
  readonly liveness: Liveness;
  readonly records: Records;
  readonly divergences: Divergences;
  readonly distances: Distances;
  readonly receipts: Receipts = new Receipts();
  readonly #bootstrap: Bootstrap;
  readonly #lineage: Lineage;
  readonly #deps: PeerViewDeps;
  readonly #run: string;
  readonly #store: PeerStore;
  readonly #acks: PeerAckTracker;
  readonly #peers = new Map<bigint, Peer>();
  readonly #startCommit: number;
  #isStopped = false;

  constructor(deps: PeerViewDeps) {
    this.#deps = deps;
    this.#lineage = new Lineage(deps.lineage, (list) => this.#store.saveFirstMembers(list));
    this.#run = toHex(deps.origin);
    this.#store = new PeerStore(deps, this.#run, () => this.#sendDue());
    this.#acks = new PeerAckTracker(deps.log);
    this.#startCommit = deps.storage.restored.hardState.commit;
    this.#bootstrap = new Bootstrap(deps, this.#lineage);
    this.liveness = new Liveness(deps.id, deps.host.now);
    const voters = (): bigint[] => votersOf(deps.members());
    this.distances = new Distances({ id: deps.id, run: this.#run, now: deps.host.now, voters });
    this.records = new Records(deps, this.#store);
    this.divergences = new Divergences(deps, this.#store);
  }

  /** True until peers have accepted this new replica as an initial member. Until then, raft must save nothing. */
  get isFounding(): boolean {
    return this.#bootstrap.isFounding;
  }

  statusOf(id: bigint): PeerStatus | undefined {
    return this.#peers.get(id)?.status;
  }

  /** Returns whether to pass the message to raft. */
  receive(message: Message): boolean {
    const { from } = message;
    const peer = this.#peerOf(from);
    if (peer === undefined || this.#isStopped) return false;
    const status = statusIn(message);
    if (status !== undefined) {
      this.#receiveStatus(from, peer, status);
      return false;
    }
    if (isFromLegacy(message)) this.#noteLegacy(from, peer);
    if (peer.hasAccepted ? !this.#lineage.isForeign(peer.status) : this.#isOfOtherFounding(peer.status))
      this.#fail(this.#bootstrap.checkAppend(message, peer.status));
    if (this.#isStopped || (peer.hasAccepted && !this.#admit(message, peer.status))) return false;
    this.#acks.note(message);
    // A request for a transfer names its target as the sender, whoever has sent it.
    if (peer.hasAccepted && message.type !== MessageType.MsgTransferLeader) this.liveness.received(from);
    return peer.hasAccepted;
  }

  /** Sends this replica's status message to all other members. */
  tick(): void {
    const { urls, removed } = this.#deps.members();
    for (const id of removed) this.#forget(id);
    // Two survivors may each have been recovered as a cluster of one, under the same name. Neither is a member of the
    // other's cluster, so they notice the mistake only if they also contact the replicas in their options.
    const listed = this.#lineage.own.restoreId === undefined ? [] : this.#deps.configured;
    for (const id of [...urls.keys(), ...listed.filter((other) => !removed.has(other))]) {
      const peer = this.#peerOf(id);
      if (peer !== undefined) peer.isStatusDue = true;
    }
    if (this.#lineage.own.firstMembers === undefined) this.#lineage.learnFirstMembers(firstMembersIn(this.#deps.log));
    this.records.presumeLegacy(this.#deps.appliedIndex() >= this.#startCommit);
    this.#sendDue();
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#store.settled();
  }

  #admit(message: Message, sender: PeerStatus | undefined): boolean {
    return !this.#bootstrap.isOfOtherCluster(message) && this.#lineage.admit(message, sender);
  }

  #peerOf(id: bigint): Peer | undefined {
    const known = this.#peers.get(id);
    if (known !== undefined || id === this.#deps.id || this.#peers.size >= MAX_PEERS) return known;
    const peer = { hasAccepted: false, status: undefined, startCheck: undefined, isStatusDue: false };
    this.liveness.track(id);
    this.#peers.set(id, peer);
    return peer;
  }

  #receiveStatus(id: bigint, peer: Peer, status: PeerStatus): void {
    const isNewRun = status.run !== peer.status?.run;
    if (isNewRun) this.divergences.restarted(id);
    const isIdle = status.applied === peer.status?.applied && status.applied === this.#deps.appliedIndex();
    this.distances.learn(id, status.run, status.distance, isIdle);
    peer.status = status;
    // Reply at once to a peer that has just started. Other senders get a reply at the next tick, even non-members.
    peer.isStatusDue = true;
    if (isNewRun) this.#deps.host.nextTurn(() => this.#sendDue(peer));
    if (this.#lineage.isForeign(status) || this.#isOfOtherFounding(status))
      return this.#refuseForeign(id, peer, isNewRun);
    if (isNewRun || peer.startCheck === undefined) peer.startCheck = this.#checkStart(id, status);
    if (!peer.hasAccepted && status.startCheck?.run === this.#run) this.#applyStartCheck(id, peer, status.startCheck);
    if (this.isFounding && peer.hasAccepted && !this.#isStopped) this.#checkBootstrap(id, status);
    if (peer.startCheck === undefined || peer.startCheck.problem !== undefined) return;
    this.liveness.received(id);
    this.liveness.learn(status.silentMs);
    this.records.learn(id, status);
    this.divergences.compare(id, status);
  }

  /** While either replica is still founding, `Bootstrap` handles a difference, and no log needs to be discarded. */
  #isOfOtherFounding(status: PeerStatus | undefined): boolean {
    return !this.isFounding && status?.isFounding === false && this.#lineage.hasOtherFirstMembers(status);
  }

  /**
   * Handles a peer that has other first members, or was not restored from the same backup as this replica. The peer's
   * storage id is deliberately not recorded. Restoring the right backup will give the peer a new storage id, which must
   * not look like a wipe.
   */
  #refuseForeign(id: bigint, peer: Peer, isNewRun: boolean): void {
    const { id: self, members, logger } = this.#deps;
    peer.startCheck = undefined;
    const record = peer.status?.records.find(([other]) => other === `${self}`)?.[1];
    // A wiped first member begins a cluster without a restore id. It must end, and not the peers that have the data.
    if (this.#lineage.own.restoreId === undefined && isWiped(this.#store, record))
      return this.#fail(wipedError(self, id));
    if (peer.status && peer.status.restoreId === undefined && isWiped(peer.status, this.records.of(id))) return;
    if (!this.#lineage.isForeign(peer.status)) {
      const lists = `${this.#lineage.own.firstMembers} and ${peer.status?.firstMembers}`;
      const advice = `stop the one whose list is wrong, ${REPLACE_IT}, with join: true`;
      if (isNewRun)
        logger.error(
          `replicas ${self} and ${id} began with the first members ${lists}, so they ignore each other; ${advice}`,
        );
      return;
    }
    const problem = `replicas ${self} and ${id} were not restored from the same backup with the same members`;
    const voters = votersOf(members());
    const foreign = voters.filter((voter) => this.#lineage.isForeign(this.statusOf(voter)));
    const fail = (advice: string): void => this.#fail(new ReplicaError("Foreign", `${problem}; ${advice}`));
    if (this.isFounding) fail(`restore replica ${self} too, or start it with join: true`);
    else if (2 * foreign.length > voters.length && !foreign.some((voter) => this.statusOf(voter)?.isFounding))
      fail(`restore replica ${self} from the same backup as the others, into an empty storage`);
    else if (isNewRun) logger.error(`${problem}, so they ignore each other; ${ONE_CLUSTER}`);
  }

  /**
   * Checks a newly started peer for two problems: it may have lost its storage, or it may be bootstrapping when it
   * should join. Returns undefined if this replica cannot tell yet.
   */
  #checkStart(id: bigint, status: PeerStatus): StartCheck | undefined {
    const { run, isFounding, applied } = status;
    const report = formatProgressReport(this.#acks.reportOn(id));
    if (isWiped(status, this.records.of(id))) return { run, report, problem: "lostData" };
    // This replica is joining and has no data yet. It cannot judge the peer until it knows the cluster's members.
    if (applied === 0 && !this.isFounding && this.#deps.appliedIndex() === 0) return undefined;
    if (!isFounding || votersOf(this.#deps.members()).includes(id)) return { run, report };
    // The peer may be one of the first members that this replica has not applied yet.
    if (isBootstrapEntry(this.#deps.log, this.#deps.appliedIndex() + 1)) return undefined;
    return { run, report, problem: "mustJoin" };
  }

  #applyStartCheck(id: bigint, peer: Peer, check: StartCheck): void {
    if (check.problem === "lostData") return this.#fail(wipedError(this.#deps.id, id));
    this.#fail(this.#bootstrap.checkVerdict(id, check) ?? regressionError(this.#deps, id, check.report));
    peer.hasAccepted = !this.#isStopped;
  }

  #checkBootstrap(id: bigint, status: PeerStatus): void {
    const accepting = [...this.#peers.values()].filter((peer) => peer.hasAccepted).map((peer) => peer.status);
    this.#fail(this.#bootstrap.compare(id, status, accepting));
  }

  /** Ends this replica if a check has returned an error. */
  #fail(error: ReplicaError | undefined): void {
    if (error === undefined) return;
    this.#isStopped = true;
    this.#deps.onFailed(error);
  }

  #noteLegacy(id: bigint, peer: Peer): void {
    peer.hasAccepted = true;
    peer.status = undefined;
    this.#bootstrap.skip();
    this.records.noteLegacy(id);
  }

  #forget(id: bigint): void {
    this.#peers.delete(id);
    for (const part of [this.liveness, this.records, this.divergences, this.distances, this.receipts]) part.forget(id);
  }

  /**
   * Sends the status messages that are due. Nothing is sent while the peers' records are being saved, because a status
   * message can accept a peer into raft. The peer's storage id must reach our disk first. Otherwise a crash could lose
   * the id, and we would not notice if the peer's storage were wiped later.
   */
  #sendDue(only?: Peer): void {
    if (this.#isStopped || this.#store.isSaving) return;
    for (const [id, peer] of this.#peers) {
      if (!peer.isStatusDue || peer !== (only ?? peer)) continue;
      peer.isStatusDue = false;
      this.#deps.send(statusMessage(this.#deps.id, id, this.#statusFor(id, peer)));
    }
  }

  #statusFor(id: bigint, { status, startCheck }: Peer): PeerStatus {
    const { version, acceptsStreams, log, appliedIndex } = this.#deps;
    const { disk, startedEmpty, isPersistent } = this.#store;
    return {
      ...this.#lineage.own,
      run: this.#run,
      disk,
      startedEmpty,
      isDurable: isPersistent || log.lastIndex() > 0,
      isFounding: this.isFounding,
      version,
      applied: appliedIndex(),
      acceptsStreams,
      urls: withStringKeys(this.#deps.members().urls),
      records: this.records.report(),
      silentMs: this.liveness.report(),
      startCheck,
      distance: this.distances.reportTo(id),
      receipt: this.receipts.of(id),
      ...this.divergences.reportTo(id, status, this.#run),
    };
  }
}
