/**
 * etcd's checks for corruption while a cluster runs: the leader compares a hash of its data with the others' at the same revision, and raises the alarm
 * CORRUPT for whoever has other data than most, itself included. The alarm closes the cluster to writes, until an operator has replaced that member and
 * disarmed it. After a compaction each member remembers the hash that it took of what it read anyway, so comparing these costs next to nothing.
 */
import { type HashKvAnswer, hashKv } from "@quorate/api";
import { messageOf } from "@quorate/base";
import type { HashResult } from "@quorate/mvcc";
import type { StructuredLogger } from "@quorate/telemetry";
import type { MemberServer } from "../member/node-member-server.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import { corruptMembers, WHOLE_CLUSTER } from "./corruption-verdict.ts";
import { raiseCorrupt } from "./node-corruption-watch-alarm.ts";
import { compareHashes } from "./node-corruption-watch-hashes.ts";
import { MixedWatch } from "./node-corruption-watch-mixed.ts";
import { ANSWER_MS } from "./node-peer-hash.ts";

export type CorruptionWatchDeps = {
  /** Between two comparisons of all data; 0 for none. */
  readonly intervalMs: number;
  /** Between two comparisons of what compactions have left; 0 for none. */
  readonly compactionIntervalMs: number;
  readonly client: PeerClient;
  readonly logger: StructuredLogger;
};

export class CorruptionWatch {
  readonly #server: MemberServer;
  readonly #deps: CorruptionWatchDeps;
  readonly #mixed: MixedWatch;
  readonly #timers: NodeJS.Timeout[] = [];
  #isChecking = false;
  /** The last compaction that needs no more comparing, and the newest one of the last check. */
  #comparedRevision = 0;
  #newestRevision = 0;

  constructor(server: MemberServer, deps: CorruptionWatchDeps) {
    this.#server = server;
    this.#deps = deps;
    this.#mixed = new MixedWatch(server, deps);
    this.#repeat(deps.intervalMs, () => this.#compareNow());
    this.#repeat(deps.compactionIntervalMs, () => this.#compareCompactions());
  }

  stop(): void {
    this.#mixed.stop();
    for (const timer of this.#timers) clearInterval(timer);
  }

  #repeat(intervalMs: number, check: () => Promise<void>): void {
    if (intervalMs > 0) this.#timers.push(setInterval(() => void this.#tick(check), intervalMs));
  }

  async #tick(check: () => Promise<void>): Promise<void> {
    if (this.#isChecking || !this.#isInCharge) return;
    this.#isChecking = true;
    try {
      await check();
    } catch (error) {
      this.#deps.logger.warn("the check for corruption failed", { error: messageOf(error) });
    } finally {
      this.#isChecking = false;
    }
  }

  /** A leader of etcd's own may have been told to compare nothing. */
  get #isInCharge(): boolean {
    return this.#mixed.isMixed ? this.#mixed.isOnDuty : this.#server.raft.isLeader;
  }

  async #compareNow(): Promise<void> {
    const answer = await this.#hash();
    if (answer.kind === "hashed") await this.#compare({ ...answer, revision: answer.hashRevision });
  }

  /**
   * The newest first, until one was compared on all members. Who was slower with a compaction is asked once more in the next check, and then no more:
   * one that has forgotten its hashes in a restart would read all its data each time.
   */
  async #compareCompactions(): Promise<void> {
    const { compactionHashes } = this.#server.machine.parts.store;
    const unchecked = compactionHashes.filter(({ revision }) => revision > this.#comparedRevision).reverse();
    const [newest] = unchecked;
    if (newest === undefined) return;
    this.#comparedRevision = this.#newestRevision;
    this.#newestRevision = newest.revision;
    let checked = 0;
    for (const own of unchecked) {
      checked++;
      if (!(await this.#compare(own))) continue;
      this.#comparedRevision = Math.max(this.#comparedRevision, own.revision);
      break;
    }
    this.#deps.logger.info("finished compaction hash check", { "number-of-hashes-checked": checked });
  }

  /** Compares a hash of this member with the others', and raises the alarm where one is wrong. True where all members had one to compare. */
  async #compare(own: HashResult): Promise<boolean> {
    // Where no key is left, the hash says how far a member has compacted.
    if (!own.isComparable) return false;
    const { client, logger } = this.#deps;
    const { revision } = own;
    const { hashes, isWhole } = await compareHashes(this.#server, own, { client, answerMs: ANSWER_MS });
    const corrupt = corruptMembers(hashes, this.#server.machine.parts.cluster.members.size);
    if (corrupt.length === 0) {
      if (isWhole && hashes.size > 1) logger.info("successfully checked hash on whole cluster", { revision });
    } else if (!this.#mixed.areOurs(hashes.keys())) {
      // Some versions of etcd remember wrong hashes of compactions that a restart had cut short.
      this.#mixed.hurry();
      return false;
    } else if (corrupt.includes(WHOLE_CLUSTER) && !isWhole) {
      logger.error("found hash mismatch, and too few members answer to say whose data is wrong", { revision });
    } else if (this.#server.raft.isLeader) {
      await raiseCorrupt(this.#server, logger, { corrupt, revision, hashes });
    }
    return isWhole;
  }

  /** Fails where the store has moved on too fast to be hashed. */
  #hash(): Promise<HashKvAnswer> {
    return new Promise((resolve, reject) => hashKv(this.#server, 0, resolve, reject));
  }
}
