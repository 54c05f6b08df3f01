/**
 * Compares the members' data in a mixed cluster, where some members run etcd and some run Quorate. The check runs
 * often, to catch a divergence early. One Quorate member runs it, whether or not that member is the leader. An etcd
 * leader cannot be relied on, because etcd's own checks are off by default.
 *
 * A false alarm would stop all writes in a healthy cluster. So the check uses only freshly computed hashes at a
 * revision above every compaction, because all versions agree on those. A mismatch must also be found twice.
 *
 *     step     next     when
 *     poll     check    A comparison is needed and due, and this member is responsible for it.
 *     check    confirm  The hashes differ. Otherwise the round ends, and polling continues.
 *     confirm  confirm  The result is inconclusive, up to `MAX_ATTEMPTS`.
 *     confirm  poll     The mismatch is gone, the CORRUPT alarm has been proposed, or the attempts are used up.
 */
import { type HashKvResult, hashKv } from "@quorate/api";
import { assert, type Cancel, messageOf } from "@quorate/base";
import { AlarmType } from "@quorate/proto";
import { type CheckerDeps, compareHashes, describeMismatch, type Mismatch, raiseAlarms } from "./comparison.ts";
import { PeerKinds } from "./peer-kinds.ts";
import { areSame, confirmedHashes, corruptMembers, type MemberHashes, WHOLE_CLUSTER } from "./verdict.ts";

export type MixedPace = {
  /** The interval between polls of the membership. */
  readonly pollMs: number;
  /** The shortest pause between two comparisons. */
  readonly pauseMs: number;
  /** The pause is this many times as long as the slowest hash took, because etcd serves no requests while it hashes. */
  readonly pauseFactor: number;
};

const DEFAULT_PACE: MixedPace = { pollMs: 1_000, pauseMs: 2_000, pauseFactor: 100 };
/** The lowest plausible hashing speed. It caps the measured hashing time, which can include unrelated waiting. */
const BYTES_PER_MS = 20 * 1024;
/** The timeout of a hash request. It is longer than any member needs to hash a database of the largest size. */
const TIMEOUT_MS = 60_000;
/** The maximum number of comparisons that try to confirm one mismatch. */
const MAX_ATTEMPTS = 10;
const RETRY_MS = 100;
/**
 * An idle cluster is compared less and less often. If the data has been equal and unchanged for a minute, the next
 * pause lasts a minute, and so on up to this limit.
 */
const MAX_UNCHANGED_PAUSE_MS = 3_600_000;

export class MixedChecker {
  readonly kinds: PeerKinds;
  readonly #deps: CheckerDeps;
  readonly #pace: MixedPace;
  readonly #polled: () => void;
  /** Cancels the latest timer. The steps run one after another, so at most one timer is pending. */
  #cancel: Cancel | undefined;
  /** After `stop`, no timer is set. */
  #isStopped = false;
  /** The earliest time of the next comparison. It is 0 if the next poll should compare. */
  #dueMs = 0;
  /**
   * The revision to compare next. It is the revision that was current at the last comparison, so the peers have had
   * time to reach it. This matters for a peer that missed a write, because that peer's revision always lags. The value
   * stays fixed while a mismatch is being confirmed.
   */
  #revision = -1;
  /** True while some members run etcd, and afterwards until a comparison of all members has found equal data. */
  #needsCheck = false;
  /** All members have had the same data at this revision since `sinceMs`. */
  #unchanged: { readonly revision: number; readonly sinceMs: number; dueMs: number } | undefined;

  /**
   * Starts checking. Each round ends by scheduling the next poll.
   * @param polled is called at each poll.
   */
  constructor(deps: CheckerDeps, polled: () => void, pace: MixedPace = DEFAULT_PACE) {
    this.#polled = polled;
    this.#deps = deps;
    this.#pace = pace;
    this.kinds = new PeerKinds(deps);
    this.#endRound();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  /** Compares at the next poll. */
  checkSoon(): void {
    this.#dueMs = 0;
    this.#unchanged = undefined;
  }

  get #isDue(): boolean {
    const { server } = this.#deps;
    const unchanged = this.#unchanged?.revision === server.machine.parts.store.currentRev ? this.#unchanged : undefined;
    return server.now() >= Math.max(this.#dueMs, unchanged?.dueMs ?? 0);
  }

  #foundEqual(revision: number): void {
    const nowMs = this.#deps.server.now();
    if (this.#unchanged?.revision !== revision) this.#unchanged = { revision, sinceMs: nowMs, dueMs: nowMs };
    this.#unchanged.dueMs = nowMs + Math.min(nowMs - this.#unchanged.sinceMs, MAX_UNCHANGED_PAUSE_MS);
    this.#needsCheck = this.kinds.isMixed;
  }

  #after(ms: number, run: () => void): void {
    if (!this.#isStopped) this.#cancel = this.#deps.server.timers.after(ms, run);
  }

  #endRound(): void {
    this.#after(this.#pace.pollMs, () => this.#poll());
  }

  #poll(): void {
    const { server, logger } = this.#deps;
    this.#polled();
    const wasMixed = this.kinds.isMixed;
    this.kinds.refresh((hasChanged) => {
      const { isMixed, isFirst } = this.kinds;
      if (hasChanged) this.checkSoon();
      if (isMixed) this.#needsCheck = true;
      if (isMixed && !wasMixed) logger.info("members of etcd are in this cluster: their data is compared with ours");
      if (!isMixed && wasMixed) logger.info("no member of etcd is left in this cluster");
      const hasAlarm = server.machine.parts.alarms.has(AlarmType.CORRUPT);
      if (this.#needsCheck && isFirst && !hasAlarm && this.#isDue) this.#check();
      else this.#endRound();
    });
  }

  #check(): void {
    const { server, logger } = this.#deps;
    const { currentRev } = server.machine.parts.store;
    this.#compare((found) => {
      if (found === undefined || areSame(found.hashes)) {
        this.#revision = currentRev;
        return this.#endRound();
      }
      logger.warn("found different data, comparing again", describeMismatch(server, found));
      this.#confirm(found.hashes, 2);
    });
  }

  /** Compares again, until the mismatch in `last` is confirmed or gone. */
  #confirm(last: MemberHashes, attempt: number): void {
    const { server, logger } = this.#deps;
    this.#compare((found) => {
      const hashes = found && confirmedHashes(last, found.hashes, server.memberId);
      if (found === undefined || hashes === undefined) return this.#retry(last, attempt);
      if (areSame(hashes)) {
        logger.warn("found the same data now", describeMismatch(server, found));
        return this.#endRound();
      }
      const corrupt = corruptMembers(hashes, server.machine.parts.cluster.list());
      // No hash has a majority yet. Retry if a connected voter has not sent its hash, since it may complete a majority.
      if (corrupt.includes(WHOLE_CLUSTER) && this.#lacksConnectedVoter(hashes) && attempt < MAX_ATTEMPTS)
        return this.#retry(found.hashes, attempt);
      raiseAlarms(this.#deps, corrupt, { ...found, hashes }, (isRaised) => {
        if (!isRaised) this.checkSoon();
        this.#endRound();
      });
    });
  }

  #retry(last: MemberHashes, attempt: number): void {
    assert(attempt <= MAX_ATTEMPTS, "a round has a limited number of comparisons");
    if (attempt < MAX_ATTEMPTS) return this.#after(RETRY_MS, () => this.#confirm(last, attempt + 1));
    this.checkSoon();
    this.#endRound();
  }

  /**
   * Collects the members' hashes. Passes undefined to `done` if the hashes might cover different rows. After an error,
   * this method schedules the next poll and does not call `done`.
   */
  #compare(done: (found: Mismatch | undefined) => void): void {
    const { server, logger } = this.#deps;
    const { currentRev, compactRev } = server.machine.parts.store;
    const revision = this.#revision > compactRev ? this.#revision : currentRev;
    const startedMs = server.now();
    this.#dueMs = startedMs + this.#pace.pauseMs;
    this.#revision = revision;
    // Skip a compacted revision, for which a member may return a stored hash instead of hashing its data.
    if (revision <= compactRev) return done(undefined);
    hashKv(
      server,
      revision,
      (own) => this.#compareWith(own, server.now() - startedMs, done),
      (error) => {
        if (!this.#isStopped) logger.warn("comparing data failed", { error: messageOf(error) });
        this.#endRound();
      },
    );
  }

  #compareWith(own: HashKvResult, ownMs: number, done: (found: Mismatch | undefined) => void): void {
    // Skip the comparison if hashing failed, or if the store was compacted and has no keys. The hash of such a store
    // includes compacted rows that are not deleted yet, so healthy members can have different hashes.
    if (own.kind === "failed" || !own.isComparable) return done(undefined);
    const { server, logger } = this.#deps;
    const revision = this.#revision;
    compareHashes(this.#deps, { ...own, revision }, TIMEOUT_MS, ({ hashes, isComplete, slowestMs }) => {
      if (this.#isStopped) return;
      const hashingMs = Math.min(Math.max(ownMs, slowestMs), server.backendSize.sizeInUseBytes / BYTES_PER_MS);
      this.#dueMs = server.now() + Math.max(this.#pace.pauseMs, this.#pace.pauseFactor * hashingMs);
      const found = { revision, hashes, kindOf: (id: bigint) => this.kinds.kindOf(id) };
      if (areSame(hashes)) {
        logger.debug("members have the same data", { revision, members: hashes.size });
        if (isComplete) this.#foundEqual(revision);
        return done(found);
      }
      // The hashes may differ only because a peer has applied a compaction that this member has not. So catch up with a
      // linearizable read, and report the mismatch only if the compacted revision is unchanged.
      server.confirmRead((failure) => {
        const isCertain = failure === undefined && server.machine.parts.store.compactRev === own.compactRevision;
        done(isCertain ? found : undefined);
      });
    });
  }

  #lacksConnectedVoter(hashes: MemberHashes): boolean {
    const { server } = this.#deps;
    const voters = server.machine.parts.cluster.list().filter(({ isLearner }) => !isLearner);
    return voters.some(({ id }) => !hashes.has(id) && server.activeSince(id) !== undefined);
  }
}
