/**
 * Maintains the history record of a running member. A history is one lifetime of a cluster's data. Each bootstrap,
 * restore or --force-new-cluster begins a new history.
 *
 * Members of different histories must not mix, because raft assumes that entries with the same index and term are
 * identical. The cluster ID cannot tell histories apart, since the same flags give the same cluster ID. So each history
 * has its own random ID.
 *
 * The keeper obtains the history ID, tracks which peers have stored the ID, and refuses peers of another history. To do
 * so, the keeper exchanges history records with all peers. One such exchange is called a survey. Surveys run after a
 * change, and repeatedly while the member has no leader.
 *
 * A member obtains its ID through a claim, which has two steps. First, a linearizable read brings the member list up to
 * date. Second, the member surveys the listed members. If a peer has an ID, the member adopts that ID. The member
 * generates a new ID only if every peer that has ever served replies that it has no ID.
 *
 * Two claims cannot produce different IDs. A member may claim only after it has served, that is, published its name and
 * client URLs. So a member that claims later always surveys a member that claimed earlier. Either the earlier member
 * has its ID by then, or the member with the higher member ID gives up its claim.
 *
 * own-history.ts has the stages of the ID, and survey-schedule.ts decides when to survey. See docs/adr/0008.
 */
import type { EtcdServer, HistoryView } from "@quorate/api";
import { assert, type Cancel, idToHex, type StartError, type Timers } from "@quorate/base";
import { type ClusterMember, isStarted } from "@quorate/machine";
import { type LogBounds, startsInTermOne } from "@quorate/raftkit";
import { isBlankLog } from "../lost-disk/guard.ts";
import type { Log, PeerGet } from "../ports.ts";
import type { RepairHttpRequest, RepairHttpResponse } from "../repair/protocol.ts";
import { conflicts, type HistoryLabel, lacksStoredId, parseLabel } from "./label.ts";
import { OwnHistory } from "./own-history.ts";
import { describeHistory, type HistoryRecord, type KnownHistory } from "./record.ts";
import {
  describeConflict,
  type ForeignPeer,
  foreignPeers,
  formatReport,
  type HistoryReply,
  type HistoryRequest,
  hasServed,
  historyHasLeader,
  parseHistoryRequest,
  refusalOf,
  type Surveyor,
  supersedingPeers,
  survey,
} from "./survey.ts";
import { type ClusterFacts, type SurveyReason, SurveySchedule, TICK_MS } from "./survey-schedule.ts";

export type HistoryKeeperDeps = {
  readonly server: Pick<
    EtcdServer,
    "clusterId" | "memberId" | "machine" | "raft" | "confirmRead" | "activeSince" | "now"
  >;
  readonly name: string;
  readonly dataDir: string;
  /** The members according to the flags. They are used until the backend has a member list. */
  readonly firstMembers: readonly ClusterMember[];
  /** The member's durable log, as it grows. */
  readonly log: LogBounds;
  /** Makes the record durable. Calls back once, with false if that failed. */
  readonly save: (record: HistoryRecord, done: (isSaved: boolean) => void) => void;
  /** Returns a random ID other than 0. */
  readonly newId: () => bigint;
  /** The time as ISO 8601. */
  readonly date: () => string;
  readonly get: PeerGet;
  readonly timers: Pick<Timers, "every">;
  readonly logger: Log;
  /** Called when the member must exit because its peers' data has another origin, such as a later restore. */
  readonly onRefused: (refusal: StartError) => void;
};

/**
 * What the keeper is doing. At most one round of requests to the peers (a survey) runs at a time.
 * - `stopped`: before `start` and after `stop`. Late callbacks do nothing.
 * - `idle`: waiting until a survey is due.
 * - `surveying`: asking the peers for their history records.
 * - `claiming`: surveying in order to adopt a peer's history ID or to generate a new ID. The state falls back to
 *   "surveying" if the linearizable read fails, or if a member with a lower ID is claiming too.
 */
type State = "stopped" | "idle" | "surveying" | "claiming";

export class HistoryKeeper implements HistoryView {
  readonly #deps: HistoryKeeperDeps;
  /**
   * True if the raft log began with a restore. etcd's restore tools write no `history.json`, so only the log shows it.
   */
  readonly #hasRestoredLog: boolean;
  readonly #own: OwnHistory;
  readonly #schedule = new SurveySchedule();
  #state: State = "stopped";
  /**
   * True if no history ID is expected soon, because a peer is unreachable or does not support IDs, or a save failed.
   */
  #hasGivenUp = false;
  /** The history ID that each peer last sent, or the `kind` of its record if it had no ID. Used to notice changes. */
  readonly #peerLabels = new Map<bigint, string>();
  /** True once this member has applied the entry that publishes its name and client URLs. It is never reset. */
  #hasServed = false;
  /** The last logged message about peers with conflicting data, or "", so that it is not logged twice in a row. */
  #loggedConflict = "";
  /**
   * True if another cluster, such as a restored copy, runs with a leader at the peers' URLs. It is cleared only when
   * this member's own cluster has a leader again.
   */
  #isSuperseded = false;
  #cancelTimer: Cancel = () => {};

  constructor(record: HistoryRecord, deps: HistoryKeeperDeps) {
    const { clusterId, memberId } = deps.server;
    this.#deps = deps;
    this.#hasRestoredLog = startsInTermOne(deps.log);
    this.#own = new OwnHistory({ clusterId, memberId, history: record });
  }

  get label(): HistoryLabel {
    return this.#own.label;
  }

  /** The value of `HISTORY_HEADER`. */
  get header(): string {
    return this.#own.header;
  }

  /**
   * The ID of the cluster's data (history ID) as reported to clients. It is 0 until a majority of the voters has stored
   * the ID, because until then the ID could be lost and replaced.
   */
  get id(): bigint {
    const { history } = this.label;
    if (this.#own.stage === "stored") this.#own.confirmAmong(this.#members);
    return this.#own.stage === "confirmed" && history.kind === "known" ? history.id : 0n;
  }

  get isPending(): boolean {
    return this.id === 0n && !this.#hasGivenUp;
  }

  get hasStartedEmpty(): boolean {
    const { history } = this.label;
    return history.kind === "known" && history.origin === "bootstrap";
  }

  get isContinued(): boolean {
    const { history } = this.label;
    return history.kind === "known" && history.isContinued === true;
  }

  get isSuperseded(): boolean {
    return this.#isSuperseded && !this.#hasLeader;
  }

  /**
   * Whether this member is the leader or is connected to it. `raft.lead` alone is not enough: a learner never
   * campaigns, so it remembers a leader that is long gone.
   */
  get #hasLeader(): boolean {
    const { server } = this.#deps;
    const { lead } = server.raft;
    return lead === server.memberId || (lead !== 0n && server.activeSince(lead) !== undefined);
  }

  get copy(): HistoryView["copy"] {
    const { history } = this.label;
    if (history.kind !== "known" || history.origin === "bootstrap" || history.origin === "upgrade") return undefined;
    return { since: history.since, history: "", answeredMs: 0, seenMs: 0, ...history.source };
  }

  get #wantsClaim(): boolean {
    return this.#own.stage === "missing" && this.#deps.server.raft.lead !== 0n;
  }

  start(): void {
    this.#state = "idle";
    this.#cancelTimer = this.#deps.timers.every(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#state = "stopped";
    this.#cancelTimer();
  }

  /**
   * Starts agreeing on a history ID as soon as this member has published its name and client URLs. Starting this early
   * lets a new cluster get its ID before clients write data.
   */
  afterStep(): void {
    if (this.#hasServed) return;
    const { machine, memberId } = this.#deps.server;
    const own = machine.parts.cluster.members.get(memberId);
    this.#hasServed = own !== undefined && isStarted(own);
    if (this.#hasServed) this.#tick();
  }

  /**
   * Returns false if a peer's request must be refused because the peer's data has another origin, such as a restore.
   * @param header The request's `HISTORY_HEADER`. etcd and earlier releases do not send it.
   */
  admits(header: string | undefined): boolean {
    const label = parseLabel(header);
    if (label === undefined) return true;
    this.#note(label);
    if (!conflicts(this.label, label) || this.#wasRemovedWhileClaiming(label)) return true;
    // The last poll of the peers' history records may have missed this conflicting peer, so schedule another poll.
    this.#schedule.surveyAfterPause(this.#deps.server.now());
    return false;
  }

  /**
   * Returns true if a request that is not admitted may only be late: its sender can have stored the history ID while
   * the request was on its way. The survey that `admits` schedules finds out, and reports a real conflict.
   */
  mayBeLate(header: string | undefined): boolean {
    const label = parseLabel(header);
    return label !== undefined && lacksStoredId(label, this.label);
  }

  /** Serves `HISTORY_PATH`. */
  serve({ method, body }: RepairHttpRequest, respond: (response: RepairHttpResponse) => void): void {
    const request = method === "POST" ? parseHistoryRequest(body) : undefined;
    if (request === undefined) return respond({ status: 400, body: '{"message":"expected a POST with a label"}' });
    if (this.#wasRemovedWhileClaiming(request.label))
      return respond({ status: 410, body: '{"message":"the member has been removed"}' });
    const { server, name, dataDir } = this.#deps;
    const reply = (callerServedElsewhere: boolean): void => {
      const isBusy = this.#resolveClaims(request);
      const report = { label: this.label, name, dataDir, isStored: this.#own.isStored, isBusy, callerServedElsewhere };
      const peerUrls = this.#members.flatMap((member) => member.peerUrls);
      respond({ status: 200, body: formatReport({ ...report, hasLeader: this.#hasLeader, peerUrls }) });
      this.#note(request.label);
    };
    if (server.raft.lead === 0n || !this.#hasServedElsewhere(request)) return reply(false);
    server.confirmRead((failure) => reply(failure === undefined && this.#hasServedElsewhere(request)));
  }

  /**
   * Returns true if the sender was removed from the cluster while it was generating a history ID after an upgrade. The
   * remaining members then chose another ID for the same data. The sender's requests must be accepted despite the
   * different ID, so that the raft transport can tell the sender about its removal.
   */
  #wasRemovedWhileClaiming({ clusterId, memberId, history }: HistoryLabel): boolean {
    const own = this.label.history;
    if (clusterId !== this.label.clusterId || history.kind !== "known" || own.kind !== "known") return false;
    if (history.origin !== "upgrade" || own.origin !== "upgrade" || history.id === own.id) return false;
    return history.holders.length === 0 && this.#deps.server.machine.parts.cluster.removed.has(memberId);
  }

  /**
   * If this member and the requesting peer are both about to choose a history ID, only the member with the lower member
   * ID may continue. Returns true if the peer must yield.
   */
  #resolveClaims({ label, isClaiming }: HistoryRequest): boolean {
    if (!isClaiming || this.#state !== "claiming") return false;
    if (this.label.memberId < label.memberId) return true;
    this.#state = "surveying";
    return false;
  }

  /**
   * Returns true if the requesting peer has no history ID, and its data must come from another cluster. Such a peer
   * reports having published its name and client URLs, although this cluster has no record of them.
   */
  #hasServedElsewhere({ label, hasServed }: HistoryRequest): boolean {
    const { history, clusterId } = this.label;
    if (!hasServed || label.clusterId !== clusterId || label.history.kind === "known") return false;
    // In an upgraded cluster, a member may have run even if the backend lacks its name and client URLs, because old
    // versions of etcd did not store them there.
    if (history.kind !== "known" || history.origin === "upgrade") return false;
    const { members, removed } = this.#deps.server.machine.parts.cluster;
    const listed = members.get(label.memberId);
    return listed === undefined ? !removed.has(label.memberId) : !isStarted(listed);
  }

  /** Remembers the history ID that a peer has sent. If it has changed, requests all peers' history records at once. */
  #note({ memberId, history }: HistoryLabel): void {
    const state = history.kind === "known" ? idToHex(history.id) : history.kind;
    if (this.#peerLabels.get(memberId) === state || !this.#members.some(({ id }) => id === memberId)) return;
    this.#peerLabels.set(memberId, state);
    this.#schedule.surveyNow();
    this.#tick();
  }

  get #members(): readonly ClusterMember[] {
    const { cluster } = this.#deps.server.machine.parts;
    return cluster.members.size > 0 ? [...cluster.members.values()] : this.#deps.firstMembers;
  }

  get #surveyor(): Surveyor {
    const { log, dataDir } = this.#deps;
    return {
      label: this.label,
      dataDir,
      members: this.#members,
      isBlank: isBlankLog(log),
      hasLeader: this.#hasLeader,
    };
  }

  get #facts(): ClusterFacts {
    const { server } = this.#deps;
    const connections = new Map<bigint, number>();
    for (const member of server.machine.parts.cluster.members.values())
      if (isStarted(member)) connections.set(member.id, server.activeSince(member.id) ?? 0);
    return { wantsClaim: this.#wantsClaim, connections };
  }

  #tick(): void {
    if (this.#state !== "idle") return;
    const nowMs = this.#deps.server.now();
    this.#schedule.observe(this.#facts);
    if (this.#hasLeader) {
      this.#schedule.postponePoll(nowMs);
      this.#isSuperseded = false;
    }
    const reason = this.#schedule.takeDue(nowMs);
    if (reason !== undefined) this.#beginSurvey(reason);
  }

  #beginSurvey(reason: SurveyReason): void {
    const { server, get } = this.#deps;
    const askPeers = (): void =>
      survey(this.#surveyor, get, this.#state === "claiming", (replies) => this.#endSurvey(reason, replies));
    this.#state = this.#wantsClaim && hasServed(this.#surveyor) ? "claiming" : "surveying";
    if (this.#state === "surveying") return askPeers();
    server.confirmRead((failure) => {
      if (this.#state === "stopped") return;
      if (failure !== undefined) this.#state = "surveying";
      askPeers();
    });
  }

  #endSurvey(reason: SurveyReason, replies: readonly HistoryReply[]): void {
    if (this.#state === "stopped") return;
    assert(this.#state !== "idle", "only a survey in progress ends");
    const foreign = foreignPeers(this.label, replies);
    const refusal = refusalOf(this.#surveyor, replies);
    if (refusal !== undefined) {
      this.stop();
      return this.#deps.onRefused(refusal);
    }
    this.#logConflict(foreign);
    if (historyHasLeader(this.#surveyor, replies)) this.#isSuperseded = false;
    this.#noteSuperseding(supersedingPeers(this.#surveyor, replies));
    const own = replies.map((reply) => (foreign.some(({ peer }) => peer === reply.peer) ? silenced(reply) : reply));
    if (this.#state === "claiming") this.#endClaim(own);
    this.#hasGivenUp ||= own.some(({ report }) => report === "unsupported");
    const isComplete = this.#noteHolders(own) && foreign.length === 0;
    this.#save();
    this.#state = "idle";
    this.#schedule.finish(reason, isComplete, this.#deps.server.now());
    this.#tick();
  }

  #endClaim(replies: readonly HistoryReply[]): void {
    const { server, logger } = this.#deps;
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
    this.#own.set({ kind: "known", id, origin, since, revision, savedMs, ...optional, holders: [] });
    logger.info(`this member holds ${describeHistory(this.label.history)}`, { "history-id": idToHex(id) });
  }

  #draw(): Omit<KnownHistory, "kind" | "holders"> {
    const { history } = this.label;
    const { date, newId } = this.#deps;
    if (history.kind === "new") return { ...history, id: newId() };
    return { origin: "upgrade", since: date(), id: newId(), ...(!this.#hasRestoredLog && { isContinued: true }) };
  }

  /**
   * Records which peers have stored the history ID. Returns true if no peer needs to be asked again until it
   * reconnects.
   */
  #noteHolders(replies: readonly HistoryReply[]): boolean {
    const { history } = this.label;
    if (history.kind !== "known") return false;
    // A peer that now runs etcd or an earlier release no longer counts as having stored the ID, because it may come
    // back with a new data directory that has no ID.
    const holds = ({ peer, report }: HistoryReply): boolean =>
      report === "silent" ? history.holders.includes(peer.id) : report !== "unsupported" && report.isStored;
    const holders = replies.filter(holds).map(({ peer }) => peer.id);
    if (holders.length !== history.holders.length || holders.some((id) => !history.holders.includes(id)))
      this.#own.set({ ...history, holders });
    return replies.every((reply) => holds(reply) || reply.report === "unsupported" || !isStarted(reply.peer));
  }

  /**
   * Writes the history record to disk if it has changed. A failed write is retried after the next poll of the peers.
   */
  #save(): void {
    const record = this.#own.beginWrite();
    if (record === undefined) return;
    const isFirst = !this.#own.isStored;
    this.#deps.save(record, (isSaved) => {
      if (this.#state === "stopped") return;
      this.#own.endWrite(record, isSaved);
      this.#hasGivenUp ||= !isSaved;
      if (!isSaved) return this.#schedule.surveyAfterPause(this.#deps.server.now());
      // The history ID is on disk for the first time. Poll the peers now, because the request tells them the ID.
      if (isFirst) this.#schedule.surveyNow();
      this.#save();
      this.#tick();
    });
  }

  /**
   * Records that `peers` belong to a cluster that has replaced this member's cluster, for example after a restore. This
   * member's data remains stale even if those peers stop. So the member serves no keys until its own cluster has a
   * leader again.
   */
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
