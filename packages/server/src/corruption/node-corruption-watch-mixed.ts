/**
 * Compares the members' data while some of them are of etcd and some of ours: whoever leads, for etcd's own checks are off by default, and soon, for a
 * difference must not grow. One member of ours does it at a time. A false alarm would close a healthy cluster to writes, so only rows are compared
 * that all count alike: of a revision above every compaction, hashed by each member now, and a difference counts when it was found twice.
 */
import { setTimeout as after } from "node:timers/promises";
import { type HashKvAnswer, hashKv } from "@quorate/api";
import { messageOf } from "@quorate/base";
import type { FailureCode } from "@quorate/member";
import { AlarmType } from "@quorate/proto";
import type { LogFields, StructuredLogger } from "@quorate/telemetry";
import type { MemberServer } from "../member/node-member-server.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import { areSame, confirmedHashes, corruptMembers, type MemberHashes, WHOLE_CLUSTER } from "./corruption-verdict.ts";
import { describeHashes, raiseCorrupt } from "./node-corruption-watch-alarm.ts";
import { compareHashes } from "./node-corruption-watch-hashes.ts";
import { PeerKinds } from "./node-corruption-watch-kinds.ts";

export type MixedPace = {
  /** Between two looks at who is in the cluster. */
  readonly lookMs: number;
  /** The shortest time between two comparisons. */
  readonly restMs: number;
  /** How much longer than the slowest hash took the members have peace afterwards: an etcd serves nobody while it reads all its data. */
  readonly restFactor: number;
};

export type MixedWatchDeps = {
  readonly client: PeerClient;
  readonly logger: StructuredLogger;
  readonly pace?: MixedPace;
};

const PACE: MixedPace = { lookMs: 1_000, restMs: 2_000, restFactor: 100 };
/** What every member reads in a millisecond at the least: an answer that took longer waited for something else. */
const BYTES_PER_MS = 20 * 1024;
/** Longer than any member reads a database of the largest size. */
const ANSWER_MS = 60_000;
/** Comparisons in a row, once one has found a difference. */
const MAX_TRIES = 10;
const BETWEEN_TRIES_MS = 100;

type Found = { readonly revision: number; readonly hashes: MemberHashes };

export class MixedWatch {
  readonly #server: MemberServer;
  readonly #deps: MixedWatchDeps;
  readonly #pace: MixedPace;
  readonly #kinds: PeerKinds;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  /** Before this moment nothing is compared. */
  #dueMs = 0;
  /**
   * What is compared next: the newest revision at the last comparison, which everybody has by now who keeps up, and also who has missed a write
   * and counts fewer of them. It stays while a difference is looked into.
   */
  #revision = -1;
  /** The cluster is mixed, or was when all members were last found to have the same data. */
  #isOwed = false;

  constructor(server: MemberServer, deps: MixedWatchDeps) {
    this.#server = server;
    this.#deps = deps;
    this.#pace = deps.pace ?? PACE;
    this.#kinds = new PeerKinds(server, deps.client);
    this.#lookLater();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  get isMixed(): boolean {
    return this.#kinds.isMixed;
  }

  /** Of all members of ours this is the one that compares. */
  get isOnDuty(): boolean {
    return this.#kinds.isFirst;
  }

  /** False for members of which it is not known yet. */
  areOurs(ids: Iterable<bigint>): boolean {
    return [...ids].every((id) => this.#kinds.kindOf(id) === "quorate");
  }

  /** Compares with the next look: somebody else has seen a difference, or somebody new is there. */
  hurry(): void {
    this.#dueMs = 0;
  }

  #lookLater(): void {
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#look(), this.#pace.lookMs);
  }

  async #look(): Promise<void> {
    try {
      await this.#lookWhoIsThere();
      const isClosed = this.#server.machine.parts.alarms.has(AlarmType.CORRUPT);
      if (this.#isOwed && this.isOnDuty && !isClosed && this.#server.now() >= this.#dueMs) await this.#watch();
    } catch (error) {
      if (!this.#isStopped) this.#deps.logger.warn("comparing data failed", { error: messageOf(error) });
    }
    this.#lookLater();
  }

  async #lookWhoIsThere(): Promise<void> {
    const wasMixed = this.isMixed;
    if (await this.#kinds.look()) this.hurry();
    if (this.isMixed) this.#isOwed = true;
    if (this.isMixed && !wasMixed)
      this.#deps.logger.info("members of etcd are in this cluster: their data is compared with ours");
    if (!this.isMixed && wasMixed) this.#deps.logger.info("no member of etcd is left in this cluster");
  }

  /** Compares; where there is a difference again and at once, until it is confirmed or gone. */
  async #watch(): Promise<void> {
    const { currentRev } = this.#server.machine.parts.store;
    const first = await this.#compare();
    if (first === undefined || areSame(first.hashes)) {
      this.#revision = currentRev;
      return;
    }
    const { logger } = this.#deps;
    logger.warn("found different data, comparing again", this.#describe(first));
    let last = first.hashes;
    for (let tries = 2; tries <= MAX_TRIES && !this.#isStopped; tries++) {
      if (tries > 2) await after(BETWEEN_TRIES_MS);
      const found = await this.#compare();
      const hashes = found && confirmedHashes(last, found.hashes, this.#server.memberId);
      if (found === undefined || hashes === undefined) continue;
      if (areSame(hashes)) return logger.warn("found the same data now", this.#describe(found));
      const corrupt = corruptMembers(hashes, this.#server.machine.parts.cluster.members.size);
      // Who is there and had nothing to compare may decide whose data is right.
      const isOpen = corrupt.includes(WHOLE_CLUSTER) && hashes.size < this.#upCount && tries < MAX_TRIES;
      if (!isOpen) return this.#raise(corrupt, { ...found, hashes });
      last = found.hashes;
    }
    this.hurry();
  }

  async #raise(corrupt: readonly bigint[], found: Found): Promise<void> {
    const kindOf = (id: bigint): string | undefined => this.#kinds.kindOf(id);
    if (!(await raiseCorrupt(this.#server, this.#deps.logger, { ...found, corrupt, kindOf }))) this.hurry();
  }

  /** The hashes that members have of the same rows. Undefined where there are no such rows, or where that is not certain. */
  async #compare(): Promise<Found | undefined> {
    const { restMs, restFactor } = this.#pace;
    const { currentRev, compactRev } = this.#server.machine.parts.store;
    const revision = this.#revision > compactRev ? this.#revision : currentRev;
    const startedMs = this.#server.now();
    this.#dueMs = startedMs + restMs;
    this.#revision = revision;
    // Of a compacted revision a member may remember a hash instead of reading its data.
    if (revision <= compactRev) return undefined;
    const own = await this.#hash(revision);
    // Where no key is left, the hash says how far a member has compacted.
    if (own.kind === "failed" || !own.isComparable) return undefined;
    const ownMs = this.#server.now() - startedMs;
    const options = { client: this.#deps.client, answerMs: ANSWER_MS };
    const { hashes, isWhole, slowestMs } = await compareHashes(this.#server, { ...own, revision }, options);
    const readingMs = Math.min(Math.max(ownMs, slowestMs), this.#server.backendSize.sizeInUseBytes / BYTES_PER_MS);
    this.#dueMs = this.#server.now() + Math.max(restMs, restFactor * readingMs);
    if (areSame(hashes)) {
      this.#deps.logger.debug("members have the same data", { revision, members: hashes.size });
      if (isWhole) this.#isOwed = this.isMixed;
      return { revision, hashes };
    }
    // Another member may have applied a compaction of this revision before this one did.
    const failure = await new Promise<FailureCode | undefined>((done) => this.#server.confirmRead(done));
    const isCertain = failure === undefined && this.#server.machine.parts.store.compactRev === own.compactRevision;
    return isCertain ? { revision, hashes } : undefined;
  }

  #hash(revision: number): Promise<HashKvAnswer> {
    return new Promise((resolve, reject) => hashKv(this.#server, revision, resolve, reject));
  }

  /** Members that can be asked, this one among them. */
  get #upCount(): number {
    const { memberId, machine } = this.#server;
    const ids = [...machine.parts.cluster.members.keys()];
    return ids.filter((id) => id === memberId || this.#server.activeSince(id) !== undefined).length;
  }

  #describe({ revision, hashes }: Found): LogFields {
    return { revision, hashes: describeHashes(this.#server, { hashes, kindOf: (id) => this.#kinds.kindOf(id) }) };
  }
}
