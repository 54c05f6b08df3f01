/**
 * Detects when a member stops making progress. A member can have a leader and still be stuck, because heartbeats are
 * small and need no disk. So at each tick, the monitor checks every stage through which a request passes. A stage is
 * "stalled" if it has pending work and has finished none for a while. A slow stage is not stalled as long as it
 * finishes some work.
 *
 *     stall   the work                                         the progress
 *     disk    an append to the WAL                             An append is durable.
 *     commit  entries that this leader has stored              The commit index rises.
 *     append  entries that the leader says it has committed    Entries arrive, or parts of a message or a snapshot.
 *     apply   committed entries                                The applied index rises.
 *     read    the monitor's own read index                     It completes.
 *     write   proposals of this member's clients               One of them is applied.
 *
 * A stalled stage also blocks the later stages in this table, so only the first stalled stage is reported.
 *
 * Monitoring causes no traffic on an idle member. The monitor requests a read index only when somebody asks for the
 * member's state, and then retries until the read succeeds. docs/adr/0010 explains the design.
 */
import type { HealthReport } from "@quorate/proto";
import { PeerProgress } from "./peer-progress.ts";
import type { ProgressDeps } from "./ports.ts";

export const STALLS = ["disk", "commit", "append", "apply", "read", "write"] as const;
export type Stall = (typeof STALLS)[number];

const STALL_ELECTIONS = 3;
/** The minimum duration of a stall. Clients commonly time out after 5 s, and the stall should be reported by then. */
const MIN_STALL_MS = 4_000;

const WARNINGS: Readonly<Record<Stall, string>> = {
  disk: "a write to the WAL does not finish",
  commit: "this leader cannot commit its entries",
  append: "the leader's entries do not arrive",
  apply: "committed entries are not being applied",
  read: "a read index does not complete",
  write: "this member's proposals are not being committed",
};

type Timing = { readonly tickMs: number; readonly electionTicks: number };

/** Counters that are sampled at each tick. A change in a counter means progress. */
type Sample = Readonly<Record<"stored" | "committed" | "applied" | "proposals" | "partialBytes", number>>;

/** Returns how long pending work must make no progress before the member reports a stall. */
export function stallLimitMs({ tickMs, electionTicks }: Timing): number {
  return Math.max(MIN_STALL_MS, STALL_ELECTIONS * electionTicks * tickMs);
}

export class ProgressMonitor {
  readonly peers: PeerProgress;
  readonly #timing: Timing;
  readonly #deps: ProgressDeps;
  readonly #stallTicks: number;
  /** The number of ticks so far. All times are in ticks, so a pause of this process does not count. */
  #now = 0;
  #last: Sample = { stored: 0, committed: 0, applied: 0, proposals: 0, partialBytes: 0 };
  /** For each stage of a request (see `STALLS`), how many ticks in a row it has had pending work without progress. */
  readonly #waited: Record<Stall, number> = { disk: 0, commit: 0, append: 0, apply: 0, read: 0, write: 0 };
  /**
   * For how many ticks in a row this follower was ready to store entries, but received no entry data from the leader.
   */
  #starvedTicks = 0;
  /** The last tick at which part of a message from the leader had newly arrived. */
  #receivedPartAt = Number.NEGATIVE_INFINITY;
  #read: "none" | "wanted" | "pending" = "none";
  #stall: Stall | undefined;

  constructor(timing: Timing, deps: ProgressDeps) {
    this.#timing = timing;
    this.#deps = deps;
    this.#stallTicks = Math.ceil(stallLimitMs(timing) / timing.tickMs);
    this.peers = new PeerProgress({ electionTicks: timing.electionTicks, stallTicks: this.#stallTicks }, deps);
  }

  get stall(): Stall | undefined {
    return this.#stall;
  }

  /**
   * Whether this follower has been ready to store entries for a while, but has received none, not even in part. If the
   * leader is sending entries, this rules out a slow link or a slow follower as the cause.
   */
  get isStarved(): boolean {
    return this.#starvedTicks >= this.#stallTicks;
  }

  /** Requests a read index at the next tick, so that a later report shows whether reads complete. */
  checkReads(): void {
    if (this.#read === "none") this.#read = "wanted";
  }

  report(): Partial<HealthReport> {
    const stall = this.#stall;
    return {
      stall: stall ?? "",
      stallMs: stall === undefined ? 0 : Math.round(this.#waited[stall] * this.#timing.tickMs),
      disk: this.#deps.disk(),
      isReceiving: this.#now - this.#receivedPartAt < this.#stallTicks,
      hasJustStarted: this.#now < this.#stallTicks,
      peers: this.peers.report(),
    };
  }

  tick(): void {
    const { member, linkTo } = this.#deps;
    const { raft } = member;
    const sample = {
      stored: raft.logBounds.last,
      committed: raft.commitIndex,
      applied: raft.appliedIndex,
      proposals: raft.appliedProposals,
      partialBytes: linkTo(raft.lead)?.partialBytes ?? 0,
    };
    this.peers.tick(++this.#now, sample.stored);
    this.#countLog(sample, this.#last);
    this.#countRequests(sample, this.#last);
    this.#last = sample;
    const stall = STALLS.find((stage) => this.#waited[stage] >= this.#stallTicks);
    this.#setStall((stall === "read" || stall === "write") && !this.#claimsToServe ? undefined : stall);
  }

  #countLog({ stored, committed, applied, partialBytes }: Sample, last: Sample): void {
    const { member, leaderPosition, disk } = this.#deps;
    const { isLeader, lead, logWaitMs } = member.raft;
    if (partialBytes > last.partialBytes) this.#receivedPartAt = this.#now;
    const hasReceived = stored !== last.stored || committed !== last.committed || this.#receivedPartAt === this.#now;
    const isBusy = logWaitMs > 0 || applied < committed || disk() === "full" || disk() === "away";
    const isStarved = lead !== 0n && !isLeader && !hasReceived && !isBusy;
    const isInstalling = applied < leaderPosition.snapshotIndex;
    this.#starvedTicks = isStarved ? this.#starvedTicks + 1 : 0;
    this.#waited.disk = logWaitMs / this.#timing.tickMs;
    this.#count("commit", isLeader && stored > committed && committed === last.committed);
    this.#count("append", isStarved && leaderPosition.commitIndex > committed);
    this.#count("apply", applied < committed && applied === last.applied && !isInstalling);
  }

  /**
   * Counts how long reads and writes have waited. The counts pause while the member has no leader or is catching up,
   * which is reported separately. They are not reset, or frequent elections would hide that no request succeeds.
   */
  #countRequests({ proposals }: Sample, last: Sample): void {
    const { member } = this.#deps;
    const ticks = Number(this.#claimsToServe);
    this.#count("write", member.raft.pendingProposals > 0 && proposals === last.proposals, ticks);
    this.#count("read", this.#read !== "none", ticks);
    if (!this.#claimsToServe || this.#read !== "wanted") return;
    this.#read = "pending";
    member.confirmRead((failure) => {
      this.#read = failure === undefined ? "none" : "wanted";
      if (failure === undefined) this.#waited.read = 0;
    });
  }

  get #claimsToServe(): boolean {
    return this.#deps.member.raft.lead !== 0n && this.#deps.isOpen();
  }

  #count(stall: Stall, isWaiting: boolean, ticks = 1): void {
    this.#waited[stall] = isWaiting ? this.#waited[stall] + ticks : 0;
  }

  #setStall(stall: Stall | undefined): void {
    if (stall === this.#stall) return;
    this.#stall = stall;
    if (stall === undefined) this.#deps.logger.info("this member is no longer stalled");
    else this.#deps.logger.warn(`this member is stalled: ${WARNINGS[stall]}`, { cause: stall });
  }
}
