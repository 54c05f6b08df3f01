/**
 * Tracks what a replica knows about its peers, from the status messages that they exchange. The messages show which
 * peers are alive, which versions they run, and whether their states have diverged. They also determine whether this
 * replica may take part in raft at all.
 *
 * A replica that has lost its data must not vote. To detect such a loss, every storage has a random id, which the peers
 * save and share with each other. After each start, a replica ignores a peer's raft messages until that peer has
 * checked the id and accepted the replica.
 *
 * In this file, a "run" is the time from one start of a replica until it stops.
 */
import { type Logger, toHex } from "@quorate/base";
import { checkLogRegression, formatProgressReport, PeerAckTracker, parseProgressReport } from "@quorate/control";
import { EntryType, type Message } from "@quorate/proto";
import type { MemoryStorage } from "@quorate/raft";
import { ReplicaError } from "../errors.ts";
import { type Members, votersOf } from "../members.ts";
import type { Host, ReplicaStorage } from "../ports.ts";
import { Digests } from "./digests.ts";
import { contradictsFirstMembers, firstMembersIn, listOf } from "./first-members.ts";
import { Lineage, type LineageStatus } from "./lineage.ts";
import { type Difference, Outcomes } from "./outcomes.ts";
import { PeerStore, withStringKeys } from "./peer-store.ts";
import { isFromLegacy, type PeerRecord, type PeerStatus, type StartCheck, statusIn, statusMessage } from "./status.ts";

/** The maximum number of senders that are tracked, including senders that are not members. */
const MAX_PEERS = 256;
const REPLACE_IT = "remove it from the cluster, and add it again under a new id";

export type PeerViewDeps = {
  readonly id: bigint;
  readonly origin: Uint8Array;
  readonly version: number;
  readonly acceptsStreams: boolean;
  readonly isFounding: boolean;
  readonly lineage: LineageStatus;
  readonly storage: ReplicaStorage;
  /** The part of the log that is on this replica's disk. */
  readonly log: MemoryStorage;
  /** Returns the cluster's members, or the members from the options if the log has not named any yet. */
  readonly members: () => Members;
  readonly appliedIndex: () => number;
  readonly host: Pick<Host, "now" | "nextTurn">;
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
  lastActiveMs: number;
  /**
   * When this replica last heard from the peer directly. The initial value is the time when it learned of the peer.
   * Unlike `lastActiveMs`, this field ignores contacts that other peers report.
   */
  lastReceivedMs: number;
  status: PeerStatus | undefined;
  startCheck: StartCheck | undefined;
  compared: number;
  isStatusDue: boolean;
};

export class PeerView {
  readonly outcomes: Outcomes = new Outcomes();
  readonly digests: Digests = new Digests();
  readonly #lineage: Lineage;
  readonly #deps: PeerViewDeps;
  readonly #run: string;
  readonly #store: PeerStore;
  readonly #acks: PeerAckTracker;
  readonly #peers = new Map<bigint, Peer>();
  /** The peers for which a mismatch of the initial members has been logged. */
  readonly #warned = new Set<bigint>();
  readonly #startCommit: number;
  /** The ids of the cluster's initial members. It is set only if this replica started empty and without `join`. */
  readonly #bootstrapMembers: string | undefined;
  #isFounding: boolean;
  #presumesLegacy: boolean;
  #isStopped = false;

  constructor(deps: PeerViewDeps) {
    this.#deps = deps;
    this.#lineage = new Lineage(deps.lineage);
    this.#run = toHex(deps.origin);
    this.#store = new PeerStore(deps.storage, this.#run, () => this.#sendDue(), deps.onFailed);
    this.#acks = new PeerAckTracker(deps.log);
    this.#startCommit = deps.storage.restored.hardState.commit;
    this.#isFounding = deps.isFounding;
    this.#bootstrapMembers = deps.isFounding ? listOf(deps.members().urls.keys()) : undefined;
    this.#presumesLegacy = this.#store.isUpgraded;
  }

  /** True until peers have accepted this new replica as an initial member. Until then, raft must save nothing. */
  get isFounding(): boolean {
    return this.#isFounding;
  }

  get differences(): ReadonlyMap<bigint, Difference> {
    return this.#store.differences;
  }

  recordOf(id: bigint): PeerRecord | undefined {
    return id === this.#deps.id ? { version: this.#deps.version, isLegacy: false } : this.#store.peers.get(id);
  }

  statusOf(id: bigint): PeerStatus | undefined {
    return this.#peers.get(id)?.status;
  }

  /** Returns true if this replica or any peer has received a message from `id` after the given time. */
  wasActiveAfter(id: bigint, ms: number): boolean {
    return id === this.#deps.id || (this.#peers.get(id)?.lastActiveMs ?? ms) > ms;
  }

  silentMs(id: bigint): number {
    const nowMs = this.#deps.host.now();
    return Math.round(nowMs - (this.#peers.get(id)?.lastReceivedMs ?? nowMs));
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
    if (peer.hasAccepted && !this.#lineage.admit(message, peer.status)) return false;
    if (peer.hasAccepted && contradictsFirstMembers(message, this.#deps.log)) {
      const problem = `began with other first members than the cluster that replica ${from} leads`;
      this.#fail("BadOption", `replica ${this.#deps.id} ${problem}; ${REPLACE_IT}, with join: true`);
      return false;
    }
    this.#acks.note(message);
    if (peer.hasAccepted) this.#noteContact(peer);
    return peer.hasAccepted;
  }

  /** Sends this replica's status message to all other members. */
  tick(): void {
    const { urls, removed } = this.#deps.members();
    for (const id of removed) this.#forget(id);
    for (const id of urls.keys()) {
      const peer = this.#peerOf(id);
      if (peer === undefined) continue;
      peer.isStatusDue = true;
      if (this.#presumesLegacy && this.recordOf(id) === undefined) this.#record(id, { version: 0, isLegacy: true });
    }
    if (this.#deps.appliedIndex() >= this.#startCommit) this.#presumesLegacy = false;
    this.#sendDue();
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#store.settled();
  }

  #peerOf(id: bigint): Peer | undefined {
    const known = this.#peers.get(id);
    if (known !== undefined || id === this.#deps.id || this.#peers.size >= MAX_PEERS) return known;
    const peer = {
      hasAccepted: false,
      lastActiveMs: Number.NEGATIVE_INFINITY,
      lastReceivedMs: this.#deps.host.now(),
      status: undefined,
      startCheck: undefined,
      compared: 0,
      isStatusDue: false,
    };
    this.#peers.set(id, peer);
    return peer;
  }

  #noteContact(peer: Peer): void {
    peer.lastActiveMs = this.#deps.host.now();
    peer.lastReceivedMs = peer.lastActiveMs;
  }

  #receiveStatus(id: bigint, peer: Peer, status: PeerStatus): void {
    const isNewRun = status.run !== peer.status?.run;
    if (isNewRun) peer.compared = 0;
    peer.status = status;
    // Reply at once to a peer that has just started. Other senders get a reply at the next tick, even non-members.
    peer.isStatusDue = true;
    if (isNewRun) this.#deps.host.nextTurn(() => this.#sendDue(peer));
    if (this.#lineage.isForeign(status)) return this.#refuseForeign(id, peer, isNewRun);
    if (isNewRun || peer.startCheck === undefined) peer.startCheck = this.#checkStart(id, status);
    if (!peer.hasAccepted && status.startCheck?.run === this.#run) this.#applyStartCheck(id, peer, status.startCheck);
    if (this.#isFounding && peer.hasAccepted && !this.#isStopped) this.#checkBootstrap(id, status);
    if (peer.startCheck === undefined || peer.startCheck.problem !== undefined) return;
    this.#noteContact(peer);
    this.#learn(id, status);
    this.#compareOutcomes(id, peer, status);
    this.#compareDigests(id, status);
  }

  /**
   * Handles a peer that was not restored from the same backup as this replica. The peer's storage id is deliberately
   * not recorded. Restoring the right backup will give the peer a new storage id, which must not look like a wipe.
   */
  #refuseForeign(id: bigint, peer: Peer, isNewRun: boolean): void {
    const { id: self, members, logger } = this.#deps;
    peer.startCheck = undefined;
    const knownDisk = peer.status?.records.find(([other]) => other === `${self}`)?.[1].disk ?? this.#store.disk;
    if (this.#isFounding && knownDisk !== this.#store.disk) return this.#failAsWiped(id);
    const problem = `replicas ${self} and ${id} were not restored from the same backup with the same members`;
    const voters = votersOf(members());
    const foreign = voters.filter((voter) => this.#lineage.isForeign(this.statusOf(voter)));
    if (this.#isFounding) this.#fail("Foreign", `${problem}; restore replica ${self} too, or start it with join: true`);
    else if (2 * foreign.length > voters.length && !foreign.some((voter) => this.statusOf(voter)?.isFounding))
      this.#fail("Foreign", `${problem}; restore all replicas from one backup`);
    else if (isNewRun) logger.error(`${problem}, so they ignore each other`);
  }

  /** Compares digests only with peers that have the same machine version, since other versions may hash differently. */
  #compareDigests(id: bigint, { digest, version }: PeerStatus): void {
    if (digest === undefined || version !== this.#deps.version || !this.digests.compare(id, digest)) return;
    this.#deps.logger.error(
      `replicas have diverged: the digests of replicas ${this.#deps.id} and ${id} differ at index ${digest.index}`,
    );
  }

  /**
   * Checks a newly started peer for two problems: it may have lost its storage, or it may be bootstrapping when it
   * should join. Returns undefined if this replica cannot tell yet.
   */
  #checkStart(id: bigint, { run, disk, startedEmpty, isFounding, applied }: PeerStatus): StartCheck | undefined {
    const report = formatProgressReport(this.#acks.reportOn(id));
    const knownDisk = this.recordOf(id)?.disk ?? disk;
    if (startedEmpty && knownDisk !== disk) return { run, report, problem: "lostData" };
    // This replica is joining and has no data yet. It cannot judge the peer until it knows the cluster's members.
    if (applied === 0 && !this.#isFounding && this.#deps.appliedIndex() === 0) return undefined;
    if (!isFounding) return { run, report };
    return { run, report, problem: votersOf(this.#deps.members()).includes(id) ? undefined : "mustJoin" };
  }

  #applyStartCheck(id: bigint, peer: Peer, { problem, report }: StartCheck): void {
    const self = `replica ${this.#deps.id}`;
    if (problem === "lostData") return this.#failAsWiped(id);
    if (problem === "mustJoin" && this.#isFounding) {
      const advice = "add it with addMember, and start it with join: true";
      return this.#fail("BadOption", `${self} is not among the first members of replica ${id}'s cluster; ${advice}`);
    }
    const regression = this.#findRegression(id, report);
    if (regression !== undefined) {
      return this.#fail("LostData", `${self} has lost data: ${regression}; put its newest data back, or ${REPLACE_IT}`);
    }
    peer.hasAccepted = true;
  }

  /**
   * Decides whether this new replica may write the initial members to its log. Either a running peer must have the same
   * initial members, or a majority must agree on them.
   *
   * Finding this replica in a peer's member list would not be enough, because that list need not be the initial one.
   * The peer may have been added later, or may have started late with the current members.
   */
  #checkBootstrap(id: bigint, { isFounding, firstMembers }: PeerStatus): void {
    const own = this.#firstMembers();
    if (firstMembers !== undefined && firstMembers !== own) {
      const problem = `replica ${this.#deps.id} lists ${own} as the first members, and replica ${id} lists ${firstMembers}`;
      if (!isFounding) this.#fail("BadOption", `${problem}; list the same ones, or start it with join: true`);
      else if (!this.#warned.has(id)) this.#deps.logger.warn(`${problem}; they cannot start a cluster together`);
      this.#warned.add(id);
      return;
    }
    const agreeing = [...this.#peers.values()].filter(
      ({ hasAccepted, status }) => hasAccepted && (status?.firstMembers ?? own) === own,
    );
    this.#isFounding = isFounding && 2 * (agreeing.length + 1) <= this.#deps.members().urls.size;
  }

  #firstMembers(): string | undefined {
    return this.#bootstrapMembers ?? firstMembersIn(this.#deps.log);
  }

  /**
   * Detects that this replica was started on an old copy of its storage. A peer remembers the votes and
   * acknowledgements that this replica sent, and the storage must still reflect them. Returns a description of what is
   * missing, or undefined.
   */
  #findRegression(peer: bigint, text: string): string | undefined {
    const { id, log, members } = this.#deps;
    const report = parseProgressReport(text);
    if (report === undefined) return undefined;
    const { term, vote } = log.initialState().hardState;
    const own = { id, term, vote, lastIndex: log.lastIndex(), voters: votersOf(members()) };
    // `ledCommit` is the highest commit index that this replica sent as leader. Its own log may lack that entry only if
    // a quorum of the other voters has it. That rule needs the voters of that time, so skip the check if the voters
    // may have changed since.
    const ledCommit = report.ledCommit > own.lastIndex && this.#mayHaveOtherVoters() ? 0 : report.ledCommit;
    return checkLogRegression(own, new Map([[peer, { ...report, ledCommit }]]));
  }

  /**
   * Returns true if the log may have unapplied membership changes. A crash can lose the latest commit index, because
   * that index is not synced to disk. A change that was applied before the crash may therefore be unapplied now.
   */
  #mayHaveOtherVoters(): boolean {
    const { log, appliedIndex } = this.#deps;
    const [from, to] = [appliedIndex() + 1, log.lastIndex() + 1];
    if (from < log.firstIndex()) return true;
    return (
      from < to && log.entries(from, to, Number.POSITIVE_INFINITY).some(({ type }) => type !== EntryType.EntryNormal)
    );
  }

  #failAsWiped(witness: bigint): void {
    const problem = `replica ${this.#deps.id} has lost its data: replica ${witness} knows it with another storage`;
    this.#fail("LostData", `${problem}; put its storage back, or ${REPLACE_IT}`);
  }

  #fail(code: "LostData" | "BadOption" | "Foreign", message: string): void {
    this.#isStopped = true;
    this.#deps.onFailed(new ReplicaError(code, message));
  }

  #learn(id: bigint, { disk, isDurable, version, records, silentMs }: PeerStatus): void {
    this.#record(id, { disk: isDurable ? disk : undefined, version, isLegacy: false });
    for (const [other, record] of records) {
      const known = this.recordOf(BigInt(other));
      if (known?.disk === undefined && (known === undefined || record.disk !== undefined))
        this.#record(BigInt(other), record);
    }
    for (const [other, ms] of silentMs) {
      const peer = this.#peers.get(BigInt(other));
      if (peer !== undefined) peer.lastActiveMs = Math.max(peer.lastActiveMs, this.#deps.host.now() - ms);
    }
  }

  #noteLegacy(id: bigint, peer: Peer): void {
    peer.hasAccepted = true;
    peer.status = undefined;
    this.#isFounding = false;
    this.#record(id, { disk: this.recordOf(id)?.disk ?? "", version: 0, isLegacy: true });
  }

  #record(id: bigint, record: PeerRecord): void {
    const { peers } = this.#store;
    const known = peers.get(id);
    const { disk, version, isLegacy } = record;
    if (known !== undefined && known.disk === disk && known.version === version && known.isLegacy === isLegacy) return;
    if (id === this.#deps.id || this.#deps.members().removed.has(id)) return;
    if (known === undefined && peers.size >= MAX_PEERS) return;
    peers.set(id, record);
    this.#store.save();
  }

  /**
   * Forgets a removed peer, but keeps its stored record unless there are too many records. The record is needed after a
   * restart: while this replica replays its log, the peer is a member again until the removal is applied.
   */
  #forget(id: bigint): void {
    this.#peers.delete(id);
    this.digests.differences.delete(id);
    const { peers, differences } = this.#store;
    if (peers.size > MAX_PEERS / 2) peers.delete(id);
    if (differences.delete(id)) this.#store.save();
  }

  #compareOutcomes(id: bigint, peer: Peer, { outcomes }: PeerStatus): void {
    // The peer lists the commands for which its `apply` threw. Ignore a list that covers entries not yet applied here,
    // which can happen after this replica has restarted.
    if (outcomes === undefined || outcomes.upTo > this.#deps.appliedIndex()) return;
    const { differences } = this.#store;
    const known = differences.get(id);
    const found = this.outcomes.compare(outcomes, known);
    peer.compared = outcomes.upTo;
    if (found === known) return;
    if (found === undefined) differences.delete(id);
    else differences.set(id, found);
    this.#store.save();
    if (found === undefined) return;
    const [threw, applied] = found.here === "thrown" ? [this.#deps.id, id] : [id, this.#deps.id];
    this.#deps.logger.error(
      `replicas have diverged: command ${found.index} threw on replica ${threw} and was applied on replica ${applied}`,
    );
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
      this.#deps.send(statusMessage(this.#deps.id, id, this.#statusFor(peer)));
    }
  }

  #statusFor({ status, startCheck, compared }: Peer): PeerStatus {
    const { version, acceptsStreams, log, host } = this.#deps;
    const { disk, startedEmpty, isPersistent, peers } = this.#store;
    const applied = this.#deps.appliedIndex();
    const active = [...this.#peers].filter(([, { lastActiveMs }]) => Number.isFinite(lastActiveMs));
    return {
      ...this.#lineage.own,
      run: this.#run,
      disk,
      startedEmpty,
      isDurable: isPersistent || log.lastIndex() > 0,
      isFounding: this.#isFounding,
      firstMembers: this.#isFounding || status?.isFounding ? this.#firstMembers() : undefined,
      version,
      applied,
      acceptsStreams,
      records: withStringKeys([...peers].filter(([id]) => !this.#deps.members().removed.has(id))),
      silentMs: active.map(([id, { lastActiveMs }]) => [`${id}`, Math.ceil(host.now() - lastActiveMs)]),
      startCheck,
      compared,
      digest: this.digests.newestUpTo(status?.applied ?? 0),
      outcomes:
        status?.startCheck?.run === this.#run
          ? this.outcomes.report(status.compared, Math.min(applied, status.applied))
          : undefined,
    };
  }
}
