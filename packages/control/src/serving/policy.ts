/**
 * Decides when a member serves clients. A member that serves clients is "open", and otherwise it is "closed".
 *
 * A member that lacks recent writes looks healthy, but returns old data or lets requests time out. Yet closing has
 * risks too. If every lagging member closed, an overload would close all followers at once. If every member without a
 * leader closed, nobody could read the data after the loss of a quorum.
 *
 * So a member starts closed, and proves that it is current by applying entries up to a read index. A read index is the
 * leader's commit index at the time of the request. If the member lags later, it surveys the other voters, and closes
 * only if a majority of all voters is current. A member that keeps up sends no requests. docs/adr/0010 explains the
 * design.
 *
 *     state       open  meaning
 *     starting    no    The process has just started.
 *     waiting     no    The member has no leader and has never caught up, or awaits a read index from a new leader.
 *     leaderless  yes   The starting member has found no leader for a while, and serves the data that it has.
 *     behind      no    The member is catching up, or its disk is full.
 *     serving     yes   The member has caught up, or too few others can take its clients.
 *
 * Lag is measured as time. A member "keeps up" if it applies read indexes within an eighth of the request timeout. It
 * is "far behind" if it lags by half of the request timeout. "Startup" lasts at least until the member has applied a
 * read index and has published its name and client URLs through the log.
 *
 *     from        to          when
 *     (startup)   serving     Both steps of startup are done, and the member keeps up or is the leader.
 *     (startup)   behind      The member is a follower. It is far behind, or has had a leader for half a request
 *                             timeout without finishing its startup.
 *     (startup)   leaderless  There has been no leader for a while, and the member has caught up at least once before.
 *     (startup)   waiting     There has been no leader for a while, and the member has never caught up.
 *     leaderless  waiting     A leader appears.
 *     serving     behind      The member is a follower and is far behind, and a majority is current.
 *     behind      serving     After startup, the member keeps up or becomes the leader. It also opens if two surveys
 *                             in a row find no serving majority.
 *     any         behind      The member ignores its peers because its disk is full.
 *
 * A member that keeps up only while it has no clients would flap between open and closed. So a back-off doubles each
 * time that lag closes the member. The member must keep up for the length of the back-off before it opens again, and
 * then stays open for at least as long.
 */

import type { RaftView, ServingState } from "@quorate/api";
import { assert } from "@quorate/base";
import type { Confirmed, LeaderPosition } from "@quorate/host";
import { type ClusterMember, isStarted } from "@quorate/machine";
import { requestTimeoutMs } from "@quorate/member";
import type { ConfState } from "@quorate/proto";
import type { HistoryRecord } from "../history/record.ts";
import type { ServingReport } from "../peers/member-status.ts";
import type { ClusterPort, Log } from "../ports.ts";
import { type LagLimits, LagMeter } from "./lag-meter.ts";
import { askMajority } from "./majority.ts";

/**
 * After this many election timeouts without a leader, a starting member accepts clients although its data may be old.
 */
const LEADERLESS_ELECTIONS = 3;
/**
 * The limit for `#backoffTicks`, in election timeouts. That wait doubles each time that the member starts to refuse
 * clients because it lags.
 */
const MAX_BACKOFF_ELECTIONS = 64;
/** `#backoffTicks` returns to its first step once the member has accepted clients for this many election timeouts. */
const FORGET_ELECTIONS = 600;
/**
 * A lagging member refuses clients only while a majority of the voters can serve them. It accepts clients again after
 * this many polls in a row find no such majority. A single poll could fail because of a lost request.
 */
const MAX_FAILED_SURVEYS = 2;

export type ServingOptions = {
  /** The interval at which `tick` is called. */
  readonly tickMs: number;
  readonly electionTicks: number;
  /** Tells whether the data directory began empty, or with data as after a restore. */
  readonly history: HistoryRecord;
};

export type ServingDeps = {
  readonly member: {
    readonly memberId: bigint;
    readonly raft: RaftView & { readonly isPublished: boolean; readonly confState: Pick<ConfState, "voters"> };
    confirmRead(confirmed: Confirmed): void;
  };
  readonly leaderPosition: Pick<LeaderPosition, "commitIndex" | "snapshotIndex">;
  /** Returns this member's entry in the membership that it has applied. */
  readonly ownListing: () => ClusterMember | undefined;
  /** Whether the member ignores its peers because its disk is full. */
  readonly isAway: () => boolean;
  readonly requestStatus: ClusterPort["requestStatus"];
  readonly onChange: (state: ServingState) => void;
  readonly logger: Log;
};

/** The serving state, with the values that are reset whenever it changes. */
type CurrentState = {
  readonly state: ServingState;
  readonly enteredAt: number;
  /** How many polls in a row found too few other voters to serve the clients. It is 0 unless the state is "behind". */
  failedSurveys: number;
};

type StartProgress = {
  /**
   * True once the member has applied a read index and published its client URLs, which ends its startup. From then on
   * its state is "serving" or "behind".
   */
  isOver: boolean;
  /** The number of ticks with a leader during startup. It is reset after a long time without a leader. */
  ticksWithLeader: number;
  /** A read index has been applied, so the member has all that was committed before it started. */
  hasAppliedRead: boolean;
};

/** Tracks a request that is sent repeatedly, but never while the previous request is pending. */
type Requests = {
  /** The last request has no result yet. */
  isPending: boolean;
  /** The tick at which the last request was sent. It is negative before the first. */
  sentAt: number;
};

type Reads = Requests & {
  /**
   * The tick since which every read index has been applied promptly. It is cleared by a late or failed read, and when
   * the member starts to refuse clients.
   */
  promptSince: number | undefined;
};

export class ServingPolicy {
  readonly #options: ServingOptions;
  readonly #deps: ServingDeps;
  readonly #limits: LagLimits;
  readonly #meter: LagMeter;
  /** The number of ticks so far. All times are in ticks, so a pause of this process does not count. */
  #now = 0;
  /** The current serving state. Only `#enter` changes the state, and it never returns to "starting". */
  #current: CurrentState = { state: "starting", enteredAt: 0, failedSurveys: 0 };
  readonly #start: StartProgress = { isOver: false, ticksWithLeader: 0, hasAppliedRead: false };
  readonly #reads: Reads = { isPending: false, sentAt: -1, promptSince: undefined };
  readonly #surveys: Requests = { isPending: false, sentAt: Number.NEGATIVE_INFINITY };
  /** The last tick at which the member knew a leader, or 0. */
  #leaderSeenAt = 0;
  /**
   * True once this process has been in the state "serving". Its users and roles are then recent enough to authorize
   * lease renewals, which it keeps forwarding even while it lags.
   */
  #hasServed = false;
  /**
   * The back-off that keeps a lagging member from flapping. The member must keep up for this many ticks before it opens
   * again, and then stays open for at least as long. The value is 0 until lag first closes the member.
   */
  #backoffTicks = 0;
  /** The member is shutting down, and the state no longer changes. */
  #isStopped = false;

  constructor(options: ServingOptions, deps: ServingDeps) {
    this.#options = options;
    this.#deps = deps;
    const timeoutTicks = requestTimeoutMs(options) / options.tickMs;
    this.#limits = { nearTicks: Math.ceil(timeoutTicks / 8), farTicks: Math.ceil(timeoutTicks / 2) };
    this.#meter = new LagMeter(this.#limits);
  }

  get state(): ServingState {
    return this.#current.state;
  }

  /** True if the member accepts client requests for keys. */
  get isOpen(): boolean {
    return this.state === "serving" || this.state === "leaderless";
  }

  /** Whether the member serves no keys because it lacks data, and not because its disk is full. */
  get isCatchingUp(): boolean {
    return !this.isOpen && !this.#deps.isAway();
  }

  /** Whether lease renewals are still forwarded although the member refuses other requests because it lags. */
  get forwardsRenewals(): boolean {
    return this.state === "behind" && this.#hasServed && !this.#deps.isAway();
  }

  /**
   * Tells peers whether this member can take their clients. It is "unavailable" while this member is asking them the
   * same question, so that two lagging members never both refuse clients while relying on each other.
   */
  get report(): ServingReport {
    const { lag } = this.#meter;
    const isLeaving = this.#isStopped || this.#surveys.isPending || lag === "far";
    if (this.state !== "serving" || this.#isLeaderless || isLeaving) return "unavailable";
    return lag === "none" ? "current" : "lagging";
  }

  tick(): void {
    if (this.#isStopped) return;
    const { member, leaderPosition, isAway } = this.#deps;
    this.#now++;
    if (this.#hasLeader) this.#leaderSeenAt = this.#now;
    this.#meter.tick(member.raft, leaderPosition);
    if (isAway()) this.#stayAway();
    else if (!this.#start.isOver) this.#tickStart();
    else if (this.state === "behind") this.#tickBehind();
    else if (this.#wantsToClose) this.#survey(["current"], (hasMajority) => hasMajority && this.#close());
  }

  /**
   * Call this after each step of the member's raft loop, so that a starting member accepts clients as soon as it has
   * caught up, and not only at the next tick.
   */
  afterStep(): void {
    if (this.#start.isOver || this.#isStopped || !this.#hasLeader || this.#deps.isAway()) return;
    const { isPublished, isLeader } = this.#deps.member.raft;
    const isCurrent = this.#reads.promptSince !== undefined || isLeader;
    this.#leaderSeenAt = this.#now;
    if (this.state === "leaderless") this.#enter("waiting", "waiting for a read index from the leader");
    if (!this.#start.hasAppliedRead || !isCurrent) this.#read();
    if (!this.#start.hasAppliedRead || !isPublished) return;
    // Startup also ends for a member that is "behind". From now on, `#tickBehind` decides when it serves.
    this.#start.isOver = isCurrent || this.state === "behind";
    if (isCurrent) this.#enter("serving", "caught up with the leader; serving clients");
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #hasLeader(): boolean {
    return this.#deps.member.raft.lead !== 0n;
  }

  get #isLeaderless(): boolean {
    return this.#now - this.#leaderSeenAt >= LEADERLESS_ELECTIONS * this.#options.electionTicks;
  }

  /**
   * Whether the member began with data or has caught up once. A member publishes its attributes through the log, so if
   * it has applied that entry, it has all earlier entries.
   */
  get #hasEverCaughtUp(): boolean {
    const { history } = this.#options;
    const own = this.#deps.ownListing();
    const beganEmpty = history.kind === "learning" || (history.kind === "new" && history.origin === "bootstrap");
    return !beganEmpty || (own !== undefined && isStarted(own));
  }

  get #wantsToClose(): boolean {
    const isFollower = this.#hasLeader && !this.#deps.member.raft.isLeader;
    return this.#meter.lag === "far" && isFollower && this.#now - this.#current.enteredAt >= this.#backoffTicks;
  }

  #tickStart(): void {
    const { isLeader, appliedIndex, commitIndex } = this.#deps.member.raft;
    if (this.#hasLeader) {
      const takesLong = ++this.#start.ticksWithLeader >= this.#limits.farTicks || this.#meter.lag === "far";
      if (takesLong && !isLeader) this.#enter("behind", "catching up with the leader; refusing clients until then");
    } else if (this.#isLeaderless && appliedIndex >= commitIndex) {
      this.#start.ticksWithLeader = 0;
      if (this.#hasEverCaughtUp)
        this.#enter("leaderless", "there is no leader; accepting clients, although the data may be old");
      else this.#enter("waiting", "there is no leader, and this member has never caught up; serving no keys");
    }
  }

  #tickBehind(): void {
    const { promptSince } = this.#reads;
    const hasKeptUp = promptSince !== undefined && this.#now - promptSince >= this.#backoffTicks;
    if (hasKeptUp || this.#deps.member.raft.isLeader) return this.#enter("serving", "caught up; serving clients again");
    this.#read();
    this.#survey(["current", "lagging"], (hasMajority) => {
      assert(this.state === "behind", "failed surveys count only while the member is behind");
      this.#current.failedSurveys = hasMajority ? 0 : this.#current.failedSurveys + 1;
      if (this.#current.failedSurveys >= MAX_FAILED_SURVEYS && !this.#deps.isAway())
        this.#enter("serving", "too few other voters are current; serving clients again");
    });
  }

  #stayAway(): void {
    this.#reads.promptSince = undefined;
    this.#enter("behind", "refusing clients until the disk has space and this member has caught up");
  }

  #close(): void {
    assert(this.state === "serving", "only a serving member closes because of lag");
    if (!this.#wantsToClose) return;
    const { electionTicks } = this.#options;
    const isFirst = this.#backoffTicks === 0 || this.#now - this.#current.enteredAt >= FORGET_ELECTIONS * electionTicks;
    const doubled = Math.min(2 * this.#backoffTicks, MAX_BACKOFF_ELECTIONS * electionTicks);
    this.#backoffTicks = isFirst ? electionTicks : doubled;
    this.#reads.promptSince = undefined;
    this.#enter("behind", "far behind the leader; sending clients to the other members");
  }

  /** Asks for a read index, at most once in a tick, and notes whether it is applied promptly. */
  #read(): void {
    // A slow read counts as late only if the member also lags. Otherwise the member may just have a slow link to the
    // leader.
    const isLate = (): boolean => this.#now - this.#reads.sentAt > this.#limits.nearTicks && this.#meter.lag !== "none";
    if (isLate()) this.#reads.promptSince = undefined;
    if (this.#reads.isPending || this.#reads.sentAt === this.#now || !this.#hasLeader) return;
    this.#reads.isPending = true;
    this.#reads.sentAt = this.#now;
    this.#deps.member.confirmRead((failure) => {
      this.#reads.isPending = false;
      this.#start.hasAppliedRead ||= failure === undefined;
      this.#reads.promptSince = failure !== undefined || isLate() ? undefined : (this.#reads.promptSince ?? this.#now);
    });
  }

  /**
   * Asks the other voters whether a majority can take this member's clients, at most once per election timeout. `done`
   * is not called if this member's state changes meanwhile.
   */
  #survey(accepted: readonly ServingReport[], done: (hasMajority: boolean) => void): void {
    if (this.#surveys.isPending || this.#now - this.#surveys.sentAt < this.#options.electionTicks) return;
    const { member, requestStatus } = this.#deps;
    const state = this.state;
    this.#surveys.isPending = true;
    this.#surveys.sentAt = this.#now;
    const { voters } = member.raft.confState;
    askMajority({ memberId: member.memberId, voters, accepted, requestStatus }, (hasMajority) => {
      assert(this.#surveys.isPending, "a survey has one result");
      this.#surveys.isPending = false;
      if (this.state === state && !this.#isStopped) done(hasMajority);
    });
  }

  #enter(state: ServingState, why: string): void {
    if (state === this.state) return;
    assert(!this.#start.isOver || state === "serving" || state === "behind", "a started member is serving or behind");
    assert(state !== "serving" || this.#start.hasAppliedRead, "a member applies a read index before it is serving");
    const { logger, member, onChange } = this.#deps;
    this.#current = { state, enteredAt: this.#now, failedSurveys: 0 };
    this.#hasServed ||= state === "serving";
    logger[state === "serving" ? "info" : "warn"](why, { "applied-index": member.raft.appliedIndex });
    onChange(state);
  }
}
