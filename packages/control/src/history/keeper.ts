/**
 * Owns the history record of a running member. A history is the life of a cluster's data from one empty start, restore
 * or forced start to the next. Members of different histories must not mix, because raft takes entries with the same
 * index and term for equal. The cluster ID cannot tell them apart, since the same flags give the same ID. So each
 * history has a random ID.
 *
 * The keeper gets that ID, notes which peers have stored it, and refuses peers of another history. It surveys its
 * peers, which means that it exchanges records with them, when something has changed and while it has no leader.
 *
 * A member takes or draws an ID only in a claim: a linearizable read, then a survey of the members as of that read. It
 * draws one only if every member that has ever served replies that it has none. Only such a member claims, so of two
 * claims the later one surveys the earlier one's member. That either has its ID by then, or one of the two yields.
 *
 *     the ID is  from when                                     it is shown to
 *     missing    the start, if the record has none             nobody
 *     known      a claim has taken it from a peer or drawn it  peers
 *     stored     the record is on this member's disk           peers, which now count this member as a holder
 *     confirmed  a majority of the voters has stored it        peers and clients
 *
 * A running member only moves down this table. See docs/adr/0008.
 */
import type { EtcdServer, HistoryView } from "@quorate/api";
import { assert, type Cancel, idToHex, type StartError, type Timers } from "@quorate/base";
import { type ClusterMember, isStarted } from "@quorate/machine";
import { isBlankLog } from "../lost-disk/guard.ts";
import { type LogBounds, startsInTermOne } from "../lost-disk/peer-acks.ts";
import type { Log, PeerGet } from "../ports.ts";
import type { RepairHttpRequest, RepairHttpResponse } from "../repair/protocol.ts";
import { conflicts, formatLabel, type HistoryLabel, parseLabel } from "./label.ts";
import { describeHistory, type HistoryRecord, type KnownHistory } from "./record.ts";
import {
  describeConflict,
  type ForeignPeer,
  foreignPeers,
  formatReport,
  type HistoryReply,
  type HistoryRequest,
  hasServed,
  isLed,
  parseHistoryRequest,
  refusalOf,
  type Surveyor,
  supersedingPeers,
  survey,
} from "./survey.ts";

const TICK_MS = 100;
/** The pause between surveys that change nothing doubles up to this. */
const MAX_PAUSE_MS = 60_000;
/** Without a leader, a member surveys this often, since its cluster may have been restored or forced without it. */
const LEADERLESS_PAUSE_MS = 3_000;

export type HistoryKeeperDeps = {
  readonly server: Pick<
    EtcdServer,
    "clusterId" | "memberId" | "machine" | "raft" | "confirmRead" | "activeSince" | "now"
  >;
  readonly name: string;
  readonly dataDir: string;
  /** The members according to the flags, for as long as the backend lists none. */
  readonly firstMembers: readonly ClusterMember[];
  /** The member's durable log, as it grows. */
  readonly log: LogBounds;
  /** Makes the record durable. Calls back once, with false if that failed. */
  readonly save: (record: HistoryRecord, done: (isSaved: boolean) => void) => void;
  /** Random, and not 0. */
  readonly newId: () => bigint;
  /** The time as ISO 8601. */
  readonly date: () => string;
  readonly get: PeerGet;
  readonly timers: Pick<Timers, "every">;
  readonly logger: Log;
  /** The member must exit. */
  readonly onRefused: (refusal: StartError) => void;
};

/** `isPoll` marks a survey that is due only for lack of a leader. It does not lengthen the pause of the others. */
type Round = { isClaiming: boolean; readonly isPoll: boolean };

export class HistoryKeeper implements HistoryView {
  readonly #deps: HistoryKeeperDeps;
  /** A restore by etcd's tools leaves no record, and shows only in the log. */
  readonly #hasRestoredLog: boolean;
  /** This member's IDs and its current record. Once the record has a history ID, that ID never changes. */
  #label: HistoryLabel;
  /** Always `formatLabel(#label)`. It is kept because every request to a peer carries it. */
  #header: string;
  /** The record as it is on disk. */
  #stored: HistoryRecord;
  /** A write of the record is in progress. At most one is, so an older record never overwrites a newer one. */
  #isSaving = false;
  /** The survey in progress. There is at most one. */
  #round: Round | undefined;
  /** A majority of the voters has been seen to store the ID. It stays true when the membership changes. */
  #isConfirmed = false;
  /** The member cannot show an ID soon: a claim has failed, a peer cannot store one, or its own disk cannot. */
  #hasGivenUp = false;
  /** When the next survey is due: 0 for at once, and infinity while nothing calls for one. */
  #dueMs = 0;
  /** The pause before an incomplete survey is repeated, between `TICK_MS` and `MAX_PAUSE_MS`. */
  #pauseMs = TICK_MS;
  /** Changes when a member publishes itself or reconnects, or a leader appears for a claim. */
  #situation = 0;
  /** The ID, or the kind of record, that each peer showed last. */
  readonly #peerLabels = new Map<bigint, string>();
  /** The member's own data shows that it has published its name and client URLs. It never becomes false again. */
  #hasServed = false;
  /** The conflict that the last survey found, or "", so that it is not logged twice in a row. */
  #loggedConflict = "";
  /** Another history has a leader at the URLs of the peers. Only a leader of this member's history clears it. */
  #isSuperseded = false;
  /** When the member last had a leader, or finished a survey. */
  #informedMs = 0;
  /** Cancels the timer. It is undefined before `start` and after `stop`, when late callbacks do nothing. */
  #cancel: Cancel | undefined;

  constructor(record: HistoryRecord, deps: HistoryKeeperDeps) {
    const { clusterId, memberId } = deps.server;
    this.#deps = deps;
    this.#hasRestoredLog = startsInTermOne(deps.log);
    this.#label = { clusterId, memberId, history: record };
    this.#header = formatLabel(this.#label);
    this.#stored = record;
  }

  get label(): HistoryLabel {
    return this.#label;
  }

  /** The value of `HISTORY_HEADER`. */
  get header(): string {
    return this.#header;
  }

  /** Clients see an ID only once most voters have stored it. Until then it could be lost, and another one drawn. */
  get id(): bigint {
    const { history, memberId } = this.#label;
    if (history.kind !== "known" || this.#stored.kind !== "known") return 0n;
    if (!this.#isConfirmed) {
      const voters = this.#members.filter(({ isLearner }) => !isLearner);
      const holders = voters.filter(({ id }) => id === memberId || history.holders.includes(id));
      this.#isConfirmed = 2 * holders.length > voters.length;
    }
    return this.#isConfirmed ? history.id : 0n;
  }

  get isPending(): boolean {
    return this.id === 0n && !this.#hasGivenUp;
  }

  get hasStartedEmpty(): boolean {
    const { history } = this.#label;
    return history.kind === "known" && history.origin === "bootstrap";
  }

  get isContinued(): boolean {
    const { history } = this.#label;
    return history.kind === "known" && history.isContinued === true;
  }

  get isSuperseded(): boolean {
    return this.#isSuperseded && !this.#hasLeader;
  }

  /** A learner never campaigns, so it remembers a leader that is long gone. */
  get #hasLeader(): boolean {
    const { server } = this.#deps;
    const { lead } = server.raft;
    return lead === server.memberId || (lead !== 0n && server.activeSince(lead) !== undefined);
  }

  get copy(): HistoryView["copy"] {
    const { history } = this.#label;
    if (history.kind !== "known" || history.origin === "bootstrap" || history.origin === "upgrade") return undefined;
    return { since: history.since, history: "", answeredMs: 0, seenMs: 0, ...history.source };
  }

  get #lacksId(): boolean {
    return this.#label.history.kind !== "known";
  }

  start(): void {
    this.#cancel = this.#deps.timers.every(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Claims as soon as the member has published itself, so that a new cluster has its ID before it has data. */
  afterStep(): void {
    if (this.#hasServed) return;
    const { machine, memberId } = this.#deps.server;
    const own = machine.parts.cluster.members.get(memberId);
    this.#hasServed = own !== undefined && isStarted(own);
    if (this.#hasServed) this.#tick();
  }

  /** Whether to serve a peer's request. @param header Undefined from etcd or an earlier release. */
  admits(header: string | undefined): boolean {
    const label = parseLabel(header);
    if (label === undefined) return true;
    this.#note(label);
    if (!conflicts(this.#label, label) || this.#wasRemovedWhileClaiming(label)) return true;
    // The peer may have been silent in the last survey.
    this.#surveyLater();
    return false;
  }

  /** Serves `HISTORY_PATH`. */
  serve({ method, body }: RepairHttpRequest, respond: (response: RepairHttpResponse) => void): void {
    const request = method === "POST" ? parseHistoryRequest(body) : undefined;
    if (request === undefined) return respond({ status: 400, body: '{"message":"expected a POST with a label"}' });
    if (this.#wasRemovedWhileClaiming(request.label))
      return respond({ status: 410, body: '{"message":"the member has been removed"}' });
    const { server, name, dataDir } = this.#deps;
    const reply = (isStranger: boolean): void => {
      const isBusy = this.#meetClaim(request);
      const report = { label: this.#label, name, dataDir, isStored: this.#stored.kind === "known", isBusy, isStranger };
      const peerUrls = this.#members.flatMap((member) => member.peerUrls);
      respond({ status: 200, body: formatReport({ ...report, hasLeader: this.#hasLeader, peerUrls }) });
      this.#note(request.label);
    };
    if (server.raft.lead === 0n || !this.#hasServedElsewhere(request)) return reply(false);
    server.confirmRead((failure) => reply(failure === undefined && this.#hasServedElsewhere(request)));
  }

  /**
   * Later claims do not ask a removed member, so it can be left with an ID that nobody shares. That is no other
   * history, and the transport must get to tell the member that it was removed.
   */
  #wasRemovedWhileClaiming({ clusterId, memberId, history }: HistoryLabel): boolean {
    const own = this.#label.history;
    if (clusterId !== this.#label.clusterId || history.kind !== "known" || own.kind !== "known") return false;
    if (history.origin !== "upgrade" || own.origin !== "upgrade" || history.id === own.id) return false;
    return history.holders.length === 0 && this.#deps.server.machine.parts.cluster.removed.has(memberId);
  }

  /** Of two claims, that of the lower member ID continues. Returns true if the caller must yield. */
  #meetClaim({ label, isClaiming }: HistoryRequest): boolean {
    const round = this.#round;
    if (!isClaiming || round?.isClaiming !== true) return false;
    round.isClaiming = this.#label.memberId < label.memberId;
    return round.isClaiming;
  }

  /** A member without an ID has served according to its own data, but not according to this member's. */
  #hasServedElsewhere({ label, hasServed }: HistoryRequest): boolean {
    const { history, clusterId } = this.#label;
    if (!hasServed || label.clusterId !== clusterId || label.history.kind === "known") return false;
    // Old versions of etcd left attributes out of the backend.
    if (history.kind !== "known" || history.origin === "upgrade") return false;
    const { members, removed } = this.#deps.server.machine.parts.cluster;
    const listed = members.get(label.memberId);
    return listed === undefined ? !removed.has(label.memberId) : !isStarted(listed);
  }

  /** A peer that shows a new label is surveyed at once. */
  #note({ memberId, history }: HistoryLabel): void {
    const state = history.kind === "known" ? idToHex(history.id) : history.kind;
    if (this.#peerLabels.get(memberId) === state || !this.#members.some(({ id }) => id === memberId)) return;
    this.#peerLabels.set(memberId, state);
    this.#hurry();
    this.#tick();
  }

  #surveyLater(): void {
    this.#dueMs = Math.min(this.#dueMs, this.#deps.server.now() + this.#pauseMs);
  }

  #hurry(): void {
    this.#dueMs = 0;
    this.#pauseMs = TICK_MS;
  }

  get #members(): readonly ClusterMember[] {
    const { cluster } = this.#deps.server.machine.parts;
    return cluster.members.size > 0 ? [...cluster.members.values()] : this.#deps.firstMembers;
  }

  get #surveyor(): Surveyor {
    const { log, dataDir } = this.#deps;
    return {
      label: this.#label,
      dataDir,
      members: this.#members,
      isBlank: isBlankLog(log),
      hasLeader: this.#hasLeader,
    };
  }

  #tick(): void {
    if (this.#round !== undefined || this.#cancel === undefined) return;
    const { server } = this.#deps;
    let situation = this.#lacksId && server.raft.lead !== 0n ? 1 : 0;
    for (const member of server.machine.parts.cluster.members.values())
      if (isStarted(member)) situation += 2 + (server.activeSince(member.id) ?? 0);
    if (situation !== this.#situation) this.#hurry();
    this.#situation = situation;
    if (this.#hasLeader) {
      this.#informedMs = server.now();
      this.#isSuperseded = false;
    }
    if (server.now() >= Math.min(this.#dueMs, this.#informedMs + LEADERLESS_PAUSE_MS)) this.#beginRound();
  }

  #beginRound(): void {
    const { server, get } = this.#deps;
    const isClaiming = this.#lacksId && server.raft.lead !== 0n && hasServed(this.#surveyor);
    const round = { isClaiming, isPoll: server.now() < this.#dueMs };
    assert(this.#round === undefined, "one survey runs at a time");
    this.#round = round;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const ask = (): void => {
      if (this.#cancel === undefined) return;
      survey(this.#surveyor, get, round.isClaiming, (replies) => this.#endRound(round, replies));
    };
    if (!round.isClaiming) return ask();
    server.confirmRead((failure) => {
      if (failure !== undefined) round.isClaiming = false;
      ask();
    });
  }

  #endRound({ isClaiming, isPoll }: Round, replies: readonly HistoryReply[]): void {
    if (this.#cancel === undefined) return;
    assert(this.#round !== undefined, "only a survey in progress ends");
    const foreign = foreignPeers(this.#label, replies);
    const refusal = refusalOf(this.#surveyor, replies);
    if (refusal !== undefined) {
      this.stop();
      return this.#deps.onRefused(refusal);
    }
    this.#logConflict(foreign);
    if (isLed(this.#surveyor, replies)) this.#isSuperseded = false;
    this.#noteSuperseding(supersedingPeers(this.#surveyor, replies));
    this.#informedMs = this.#deps.server.now();
    const own = replies.map((reply) => (foreign.some(({ peer }) => peer === reply.peer) ? silenced(reply) : reply));
    if (isClaiming) this.#endClaim(own);
    this.#hasGivenUp ||= own.some(({ report }) => report === "unsupported");
    const isComplete = this.#noteHolders(own) && foreign.length === 0;
    this.#save();
    this.#round = undefined;
    if (!isComplete) this.#surveyLater();
    if (!isPoll) this.#pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
    this.#tick();
  }

  #endClaim(replies: readonly HistoryReply[]): void {
    const { server, logger } = this.#deps;
    assert(this.#lacksId, "a member never replaces its history ID");
    const known = replies.flatMap(({ peer, report }) =>
      typeof report === "object" && report.label.history.kind === "known" ? { peer, ...report.label.history } : [],
    );
    const taken = known.find(({ peer }) => peer.id === server.raft.lead) ?? known[0];
    if (taken === undefined) {
      if (replies.some(({ report }) => typeof report === "object" && report.isBusy)) return;
      this.#hasGivenUp = replies.some(({ peer, report }) => typeof report !== "object" && isStarted(peer));
      if (this.#hasGivenUp) return;
    }
    const { id, origin, since, revision, savedMs, source, isContinued } = taken ?? this.#draw();
    const optional = { ...(source && { source }), ...(isContinued && { isContinued }) };
    this.#set({ kind: "known", id, origin, since, revision, savedMs, ...optional, holders: [] });
    logger.info(`this member holds ${describeHistory(this.#label.history)}`, { "history-id": idToHex(id) });
  }

  #draw(): Omit<KnownHistory, "kind" | "holders"> {
    const { history } = this.#label;
    const { date, newId } = this.#deps;
    if (history.kind === "new") return { ...history, id: newId() };
    return { origin: "upgrade", since: date(), id: newId(), ...(!this.#hasRestoredLog && { isContinued: true }) };
  }

  /** Returns true if there is nothing more to learn from these peers until one of them reconnects. */
  #noteHolders(replies: readonly HistoryReply[]): boolean {
    const { history } = this.#label;
    if (history.kind !== "known") return false;
    // A member that has gone back to etcd or an earlier release may return with a directory that was made there.
    const holds = ({ peer, report }: HistoryReply): boolean =>
      report === "silent" ? history.holders.includes(peer.id) : report !== "unsupported" && report.isStored;
    const holders = replies.filter(holds).map(({ peer }) => peer.id);
    if (holders.length !== history.holders.length || holders.some((id) => !history.holders.includes(id)))
      this.#set({ ...history, holders });
    return replies.every((reply) => holds(reply) || reply.report === "unsupported" || !isStarted(reply.peer));
  }

  #set(history: KnownHistory): void {
    this.#label = { ...this.#label, history };
    this.#header = formatLabel(this.#label);
  }

  /** A failed write is repeated after a later survey. */
  #save(): void {
    const { history } = this.#label;
    if (this.#isSaving || history === this.#stored) return;
    assert(history.kind === "known", "a running member saves only records that have an ID");
    this.#isSaving = true;
    this.#deps.save(history, (isSaved) => {
      this.#isSaving = false;
      if (this.#cancel === undefined) return;
      this.#hasGivenUp ||= !isSaved;
      if (!isSaved) return this.#surveyLater();
      // The survey tells the peers of the new ID.
      if (this.#stored.kind !== "known") this.#hurry();
      this.#stored = history;
      this.#save();
      this.#tick();
    });
  }

  /** The data stays old when those peers stop, so only a leader of its own history lets the member serve again. */
  #noteSuperseding(peers: readonly ForeignPeer[]): void {
    if (peers.length === 0 || this.#isSuperseded) return;
    this.#isSuperseded = true;
    const reason = describeConflict(this.#surveyor, peers);
    this.#deps.logger.error("serving no keys without a leader, because another history has one", { reason });
  }

  #logConflict(foreign: readonly ForeignPeer[]): void {
    const conflict = foreign.length === 0 ? "" : describeConflict(this.#surveyor, foreign);
    if (conflict !== "" && conflict !== this.#loggedConflict)
      this.#deps.logger.error("refusing members of another history", { reason: conflict });
    this.#loggedConflict = conflict;
  }
}

function silenced({ peer }: HistoryReply): HistoryReply {
  return { peer, report: "silent" };
}
