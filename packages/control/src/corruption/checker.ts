/**
 * Finds members whose data has diverged. Raft ensures only that the logs are equal, so a bug or a bad disk can change a
 * member's data unnoticed. The leader's data cannot serve as the reference, because the leader may be the corrupt
 * member.
 *
 * As in etcd's periodic and compaction hash checks, the leader compares the members' hashes at one revision. Every
 * member that differs from the majority is blamed, even the leader. A blamed member repairs itself if it can. Otherwise
 * the CORRUPT alarm stops all writes until an operator has replaced that member.
 *
 * - etcd's hash makes a compaction read every row. If all members support digests, which are cheaper checksums, they
 *   compare those after a compaction instead (digest-check.ts).
 * - If some members run etcd, the Quorate member with the lowest ID runs the checks. mixed-checker.ts then confirms any
 *   mismatch.
 * - A read replica runs the same checks, but acts only if its own data differs. It never raises the alarm.
 */
import { hashKv, isReplica } from "@quorate/api";
import { assert, type Cancel, idToHex, messageOf } from "@quorate/base";
import type { HashResult } from "@quorate/mvcc";
import type { RepairMonitor } from "../repair/monitor.ts";
import { refer } from "../repair/referral.ts";
import { type CheckerDeps, type Comparison, compareHashes, describeMismatch, raiseAlarms } from "./comparison.ts";
import { DigestCheck } from "./digest-check.ts";
import { MixedChecker, type MixedPace } from "./mixed-checker.ts";
import { HASH_TIMEOUT_MS, revisionToAsk } from "./peer-hash.ts";
import { areSame, corruptMembers, WHOLE_CLUSTER } from "./verdict.ts";

/**
 * A store up to this size is quick to hash, so its compactions always compute etcd's hash. HashKV at a compacted
 * revision then behaves exactly as in etcd.
 */
const ALWAYS_HASHED_BYTES = 4 * 1024 * 1024;

const REPLICA_DIFFERS =
  "this read replica has other data than the voters: move its directory aside, and join again with --replica --replace";

export type CorruptionCheckerOptions = {
  /** The interval between comparisons of all data; 0 turns them off. */
  readonly intervalMs: number;
  /** The interval between comparisons of compaction hashes; 0 turns them off. */
  readonly compactionIntervalMs: number;
  readonly mixedPace?: MixedPace;
  /** Replaces `ALWAYS_HASHED_BYTES`. */
  readonly alwaysHashedBytes?: number;
  /** Lets corrupt members repair themselves. If it is absent, every mismatch raises the CORRUPT alarm. */
  readonly repair?: Pick<RepairMonitor, "mode" | "check">;
};

export class CorruptionChecker {
  readonly #deps: CheckerDeps;
  readonly #mixed: MixedChecker;
  readonly #repair: CorruptionCheckerOptions["repair"];
  /** Cancels the timer of each kind of check that is turned on. */
  readonly #timers: Cancel[] = [];
  /** True while a periodic check or a compaction hash check runs. Any check that becomes due meanwhile is skipped. */
  #isChecking = false;
  /** After `stop`, the responses of peers are dropped. */
  #isStopped = false;
  /** Compactions up to this revision need no more comparing. */
  #comparedRevision = 0;
  /** The newest compaction at the time of the last check. */
  #newestRevision = 0;

  /** Starts checking. */
  constructor(options: CorruptionCheckerOptions, deps: CheckerDeps) {
    // Drop the responses of peers after `stop`, because the check would continue on a store that may be closed.
    this.#deps = { ...deps, get: (request, done) => deps.get(request, (reply) => this.#isStopped || done(reply)) };
    const { alwaysHashedBytes = ALWAYS_HASHED_BYTES } = options;
    this.#mixed = new MixedChecker(this.#deps, () => this.#chooseHashing(alwaysHashedBytes), options.mixedPace);
    const digests = new DigestCheck(this.#deps, (comparison, revision, done) =>
      this.#judge(comparison, revision, done),
    );
    this.#repair = options.repair;
    this.#repeat(options.intervalMs, (done) => this.#periodicCheck(done));
    this.#repeat(options.compactionIntervalMs, (done) =>
      this.#mixed.kinds.lacksDigests ? this.#compactHashCheck(done) : digests.run(done),
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#mixed.stop();
    for (const cancel of this.#timers) cancel();
  }

  #chooseHashing(alwaysHashedBytes: number): void {
    const { machine, backendSize } = this.#deps.server;
    machine.parts.store.hashCompactions(
      this.#mixed.kinds.lacksDigests || backendSize.sizeInUseBytes <= alwaysHashedBytes,
    );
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

  /**
   * True if this member runs the checks. Normally the leader runs them. In a mixed cluster, the leader may be an etcd
   * member with its checks turned off, so the Quorate member with the lowest ID runs them.
   */
  get #isInCharge(): boolean {
    const { kinds } = this.#mixed;
    if (isReplica(this.#deps.server)) return !kinds.isMixed;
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
   * Compares compaction hashes, newest first, until one is found that all members have. A peer that compacts slowly may
   * not have a hash yet, so the next check retries an incomplete comparison. There is only one retry, because requests
   * can be costly: a restarted peer has lost its stored hashes, and reads all its data for each request.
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

  /** Compares `own` with the peers' hashes, and handles a mismatch. Calls back with true if no hash was missing. */
  #compare(own: HashResult, done: (isComplete: boolean) => void): void {
    // Skip the comparison if the store was compacted and has no keys. The hash then includes compacted rows that are
    // not deleted yet, so healthy members can have different hashes.
    if (!own.isComparable) return done(false);
    compareHashes(this.#deps, own, HASH_TIMEOUT_MS, (comparison) => this.#judge(comparison, revisionToAsk(own), done));
  }

  /**
   * Handles the result of a comparison. A mismatch may lead to a repair or to the CORRUPT alarm.
   * @param asked The revision at which members with differing data can repeat the comparison.
   */
  #judge(comparison: Comparison, asked: number, done: (isComplete: boolean) => void): void {
    const { server, logger } = this.#deps;
    const { revision, hashes, isComplete } = comparison;
    const corrupt = corruptMembers(hashes, server.machine.parts.cluster.list());
    if (corrupt.length === 0) {
      if (isComplete && hashes.size > 1) logger.info("successfully checked hash on whole cluster", { revision });
    } else if (![...hashes.keys()].every((id) => this.#mixed.kinds.kindOf(id) === "quorate")) {
      // Some versions of etcd store a wrong hash for a compaction that a restart interrupted. So raise no alarm yet,
      // and let `MixedChecker` compare freshly computed hashes.
      this.#mixed.checkSoon();
      return done(false);
    } else if (corrupt.includes(WHOLE_CLUSTER) && !comparison.hasAllVoters) {
      logger.error("found hash mismatch, but too few members respond to tell whose data is wrong", { revision });
    } else if (isReplica(server)) {
      this.#judgeReplica(corrupt, comparison, asked);
    } else if (server.raft.isLeader) {
      return this.#blame(corrupt, comparison, asked, () => done(isComplete));
    }
    done(isComplete);
  }

  /**
   * Handles a mismatch on a read replica. A replica that differs from the voters either repairs itself or exits. If
   * only one voter contradicts the replica, the replica may have the correct data, so it exits without a repair.
   */
  #judgeReplica(corrupt: readonly bigint[], comparison: Comparison, revision: number): void {
    const { server, logger } = this.#deps;
    const isBlamed = corrupt.includes(server.memberId);
    if (!isBlamed && !areSame(new Map([...comparison.hashes].filter(([id]) => id !== server.memberId)))) return;
    logger.error("found hash mismatch between this read replica and the voters", describeMismatch(server, comparison));
    if (isBlamed && this.#repair?.mode === "all") this.#repair.check(revision);
    else server.fail?.(new Error(REPLICA_DIFFERS));
  }

  /**
   * Asks the members whose data differs (`blamed`) to repair themselves, or raises the CORRUPT alarm if they cannot.
   * @param revision The revision at which the blamed members can repeat the comparison.
   */
  #blame(blamed: readonly bigint[], comparison: Comparison, revision: number, done: () => void): void {
    const { server, get, logger } = this.#deps;
    assert(blamed.length > 0, "a mismatch blames a member or the whole cluster");
    const repair = this.#repair;
    const alarm = (): void => raiseAlarms(this.#deps, blamed, comparison, done);
    if (repair?.mode !== "all" || blamed.includes(WHOLE_CLUSTER) || this.#mixed.kinds.isMixed) return alarm();
    const { cluster } = server.machine.parts;
    const peers = cluster.list().filter(({ id }) => id !== server.memberId && comparison.hashes.has(id));
    refer({ get, clusterId: server.clusterId }, { blamed, peers, revision }, (remedy) => {
      if (remedy === "alarm") return alarm();
      const fields = { ...describeMismatch(server, comparison), corrupt: blamed.map(idToHex) };
      logger.error("found hash mismatch; members that differ repair themselves", fields);
      if (remedy === "repair" && blamed.includes(server.memberId)) repair.check(revision);
      done();
    });
  }
}
