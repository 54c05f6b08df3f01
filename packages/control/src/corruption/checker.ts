/**
 * etcd's periodic and compaction hash checks. The leader compares a hash of its data with those of its peers at the
 * same revision, and raises the CORRUPT alarm for every member that differs from the majority, itself included. The
 * alarm stops all writes until an operator has replaced that member. A compaction hashes the rows that it reads anyway,
 * so comparing those hashes costs almost nothing.
 */
import { hashKv } from "@quorate/api";
import { type Cancel, messageOf } from "@quorate/base";
import type { HashResult } from "@quorate/mvcc";
import { type CheckerDeps, compareHashes, raiseAlarms } from "./comparison.ts";
import { MixedChecker, type MixedPace } from "./mixed-checker.ts";
import { HASH_TIMEOUT_MS } from "./peer-hash.ts";
import { corruptMembers, WHOLE_CLUSTER } from "./verdict.ts";

export type CorruptionCheckerOptions = {
  /** Between two comparisons of all data; 0 turns them off. */
  readonly intervalMs: number;
  /** Between two comparisons of compaction hashes; 0 turns them off. */
  readonly compactionIntervalMs: number;
  readonly mixedPace?: MixedPace;
};

export class CorruptionChecker {
  readonly #deps: CheckerDeps;
  readonly #mixed: MixedChecker;
  readonly #timers: Cancel[] = [];
  #isChecking = false;
  #isStopped = false;
  /** Compactions up to this revision need no more comparing. */
  #comparedRevision = 0;
  /** The newest compaction at the time of the last check. */
  #newestRevision = 0;

  /** Starts checking. */
  constructor(options: CorruptionCheckerOptions, deps: CheckerDeps) {
    // After a stop the store may be closed, so a check that waits for a peer never continues.
    this.#deps = { ...deps, get: (request, done) => deps.get(request, (reply) => this.#isStopped || done(reply)) };
    this.#mixed = new MixedChecker(this.#deps, options.mixedPace);
    this.#repeat(options.intervalMs, (done) => this.#periodicCheck(done));
    this.#repeat(options.compactionIntervalMs, (done) => this.#compactHashCheck(done));
  }

  stop(): void {
    this.#isStopped = true;
    this.#mixed.stop();
    for (const cancel of this.#timers) cancel();
  }

  #repeat(intervalMs: number, check: (done: () => void) => void): void {
    const tick = (): void => {
      if (this.#isChecking || !this.#isInCharge) return;
      this.#isChecking = true;
      check(() => {
        this.#isChecking = false;
      });
    };
    if (intervalMs > 0) this.#timers.push(this.#deps.server.timers.every(intervalMs, tick));
  }

  /** A leader that is an etcd may have its checks turned off. */
  get #isInCharge(): boolean {
    const { kinds } = this.#mixed;
    return kinds.isMixed ? kinds.isFirst : this.#deps.server.raft.isLeader;
  }

  #periodicCheck(done: () => void): void {
    const { server, logger } = this.#deps;
    hashKv(
      server,
      0,
      (own) => (own.kind === "hashed" ? this.#compare({ ...own, revision: own.hashRevision }, done) : done()),
      (error) => {
        logger.warn("the check for corruption failed", { error: messageOf(error) });
        done();
      },
    );
  }

  /**
   * Compares the newest hash first, and stops at one that all members have. A peer that compacts more slowly is asked
   * again in the next check, but no more: one that lost its hashes in a restart would read all its data every time.
   */
  #compactHashCheck(done: () => void): void {
    const { server, logger } = this.#deps;
    const { compactionHashes } = server.machine.parts.store;
    const unchecked = compactionHashes.filter(({ revision }) => revision > this.#comparedRevision).reverse();
    const [newest] = unchecked;
    if (newest === undefined) return done();
    this.#comparedRevision = this.#newestRevision;
    this.#newestRevision = newest.revision;
    const check = (own: HashResult, count: number): void =>
      this.#compare(own, (isComplete) => {
        const older = unchecked[count];
        if (isComplete) this.#comparedRevision = Math.max(this.#comparedRevision, own.revision);
        else if (older !== undefined) return check(older, count + 1);
        logger.info("finished compaction hash check", { "number-of-hashes-checked": count });
        done();
      });
    check(newest, 1);
  }

  /** Raises the alarm if a hash differs. Calls back with true if every member had a hash to compare. */
  #compare(own: HashResult, done: (isComplete: boolean) => void): void {
    // If no key is left, the hash depends on how far a member has compacted.
    if (!own.isComparable) return done(false);
    const { server, logger } = this.#deps;
    compareHashes(this.#deps, own, HASH_TIMEOUT_MS, (comparison) => {
      const { revision, hashes, isComplete } = comparison;
      const corrupt = corruptMembers(hashes, server.machine.parts.cluster.members.size);
      if (corrupt.length === 0) {
        if (isComplete && hashes.size > 1) logger.info("successfully checked hash on whole cluster", { revision });
      } else if (![...hashes.keys()].every((id) => this.#mixed.kinds.kindOf(id) === "quorate")) {
        // Some versions of etcd keep a wrong hash of a compaction that a restart interrupted.
        this.#mixed.checkSoon();
        return done(false);
      } else if (corrupt.includes(WHOLE_CLUSTER) && !isComplete) {
        logger.error("found hash mismatch, but too few members respond to tell whose data is wrong", { revision });
      } else if (server.raft.isLeader) {
        return raiseAlarms(this.#deps, corrupt, comparison, () => done(isComplete));
      }
      done(isComplete);
    });
  }
}
