/**
 * A follower saves the cluster's changes for the lifetime of one watch stream. It appends the watch events to the log,
 * along with periodic readings of the cluster's revision.
 *
 * After any interruption, a new follower resumes from the end of the saved log. The cluster may have been compacted,
 * restored or replaced in the meantime, so each follower checks the cluster first.
 *
 * Without a history ID, as with etcd, one case cannot be recognized: a restored cluster with the old cluster ID that
 * has passed the log's end and compacted it. That looks like a gap, which is safe because no restore crosses a gap.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, messageOf } from "@quorate/base";
import type { Client, ClientError, WatchBatch, WatchEvent } from "@quorate/client";
import { newKeyValue } from "@quorate/proto";
import { type Change, type ChangeEvent, NO_FINGERPRINT, sizeOfChange } from "../folder/block.ts";
import type { Span } from "../folder/names.ts";
import { StallError } from "./failures.ts";
import { LeaseTtls } from "./lease-ttls.ts";
import { MarkQueue } from "./marks.ts";
import type { FolderWriter } from "./node-folder-writer.ts";
import {
  checkHistoryId,
  checkProbe,
  grantedTtl,
  isCompacted,
  otherHistory,
  type Probe,
  peerUrlsOf,
  probe,
} from "./probe.ts";

export type FollowerDeps = {
  readonly client: Client;
  readonly folder: FolderWriter;
  /** How long changes are batched. Looking up their leases' TTLs and writing them take additional time. */
  readonly flushIntervalMs: number;
  /** The follower fails if the watch delivers nothing for this long while the cluster has newer revisions. */
  readonly stallTimeoutMs: number;
  readonly onGap: (span: Span, cause: string) => void;
  /**
   * Called when the log has advanced. `mark`, if given, is a reading of the cluster's revision that the log has now
   * caught up with.
   */
  readonly onSaved: (mark: Probe | undefined) => void;
  readonly onBehind: (revision: number, clusterRevision: number) => void;
};

/** The first flush comes sooner than later ones, because after an interruption the backup is already behind. */
const FIRST_FLUSH_MS = 200;
const PROBE_INTERVAL_MS = 500;
const HISTORY_ID_INTERVAL_MS = 10_000;
/**
 * A block is written as soon as the pending changes reach this size. Blocks are compressed one at a time. On Node.js
 * 24, with two cores that it shared with the member, the backup caught up at about 70 MB/s. Memory does not grow with
 * the database (up to 200 MB for a million values of 10 kB), but each watch response of etcd is held whole.
 */
const BLOCK_BYTES = 4 * 1024 * 1024;

const COMPACTED = "the cluster was compacted past the backup";

/** Why a watch ended. `isGap` means that a new watch would fail in the same way, so revisions must be skipped. */
type Ending = { readonly cause: string; readonly isGap: boolean };

/**
 * Saves changes until the watch ends or `signal` is aborted. Resolves to the cause of the interruption, or to undefined
 * after recording a gap.
 */
export async function follow(deps: FollowerDeps, signal: AbortSignal): Promise<string | undefined> {
  const { client, folder } = deps;
  const first = await probe(client, signal);
  const saved = folder.end?.revision;
  checkProbe(first, { dir: folder.dir, clusterId: folder.clusterId, revision: saved ?? 0 });
  const historyId = await checkHistoryId(client, folder, signal);
  const peerUrls = await peerUrlsOf(client, signal);
  if (saved === undefined) await folder.begin({ clusterId: first.clusterId, historyId, peerUrls }, first.revision);
  // Record a gap even if the compaction is only one revision past the saved revision. A watch could still start at the
  // compacted revision, but etcd before 3.5.16 would omit that revision's deletions.
  else if (await isCompacted(client, saved, signal)) return skipGap(deps, COMPACTED, signal);
  await folder.describeCluster(peerUrls === undefined ? {} : { peerUrls });
  const { cause, isGap } = await new Follower(deps, first).run(signal);
  return isGap ? skipGap(deps, cause, signal) : cause;
}

/**
 * Records a gap up to the current revision. Changes after the lost revisions are skipped too, because they could not be
 * restored without a snapshot.
 */
async function skipGap(
  { client, folder, onGap }: FollowerDeps,
  cause: string,
  signal: AbortSignal,
): Promise<undefined> {
  const after = folder.end!.revision;
  const { revision, raftIndex } = await client.maintenance.status({ signal });
  // Every revision needs a raft entry. If the revision has grown by more than the number of entries, the cluster must
  // have been restored with --bump-revision.
  if (revision - after > raftIndex)
    throw otherHistory(folder.dir, `its revision has jumped from ${after} to ${revision}`);
  const now = await probe(client, signal);
  checkProbe(now, { dir: folder.dir, clusterId: folder.clusterId, revision: after + 1 });
  await checkHistoryId(client, folder, signal);
  const span = { after, last: now.revision };
  await folder.addGap(span, now.receivedMs, cause);
  onGap(span, cause);
  return undefined;
}

class Follower {
  readonly #deps: FollowerDeps;
  readonly #stop = new AbortController();
  readonly #marks = new MarkQueue<Probe>();
  readonly #leases: LeaseTtls;
  /** The last revision that was received. */
  #position: number;
  /** The checksum of the events of the last revision that was written to the log. */
  #fingerprint: number;
  /**
   * True once the last saved revision has been compared with the same revision in the cluster, or that comparison has
   * proved impossible. Nothing is written until then.
   */
  #isCompared = false;
  /** A recent revision of the cluster. Watch events up to this revision are replayed from storage, not sent live. */
  #historyEnd: number;
  #pending: Change[] = [];
  #pendingBytes = 0;
  #flushed: Promise<void> = Promise.resolve();
  /** The last reason for which the watch has lost its stream. */
  #interruption: ClientError | undefined;
  /** How long the watch has been silent although events are due. Undefined while a response is being processed. */
  #stalledMs: number | undefined = 0;

  constructor(deps: FollowerDeps, first: Probe) {
    this.#deps = deps;
    this.#leases = new LeaseTtls((lease) => grantedTtl(deps.client, lease));
    ({ revision: this.#position, fingerprint: this.#fingerprint } = deps.folder.end!);
    this.#historyEnd = first.revision;
    this.#marks.add(first);
  }

  async run(signal: AbortSignal): Promise<Ending> {
    const stop = (): void => this.#stop.abort();
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();
    const loops = [this.#receive(), this.#observe(), this.#flushRegularly(), this.#learnHistoryId()];
    try {
      return await Promise.race(loops);
    } catch (error) {
      if (hasCode(error, "ClusterChanged")) return { cause: messageOf(error), isGap: false };
      if (this.#stop.signal.aborted) return this.#interrupted();
      throw error;
    } finally {
      stop();
      signal.removeEventListener("abort", stop);
      await Promise.allSettled(loops);
      await this.#flush(true);
    }
  }

  async #receive(): Promise<Ending> {
    await this.#skipImpossibleComparison();
    const from = this.#isCompared ? this.#position + 1 : this.#position;
    try {
      await this.#watch(from);
      return this.#interrupted();
    } catch (error) {
      if (!hasCode(error, "Compacted")) throw error;
      if (await this.#isCompacted(this.#position)) return { cause: COMPACTED, isGap: false };
      // If the events of one revision do not fit in memory, Quorate cancels the watch and reports the following
      // revision as compacted.
      const refused = ((error as ClientError).compactRevision ?? 0) - 1;
      if (refused !== from || from !== this.#position)
        return { cause: `revision ${this.#position + 1} has more events than a member can send`, isGap: true };
      // The oversized revision is already saved, and was requested only to compare it with the log. Skip it.
      this.#isCompared = true;
      return this.#receive();
    }
  }

  #interrupted(): Ending {
    // The client reports no error when it leaves a slow member, or when it replaces an expired token.
    const why = this.#interruption?.message ?? "the client has moved it to a new stream";
    const cause = this.#stop.signal.aborted ? `the watch was interrupted: ${why}` : COMPACTED;
    return { cause, isGap: false };
  }

  /**
   * Receives changes until a compaction has removed events or this follower stops. If the watch reconnects, the
   * follower stops, because the new stream may lead to another cluster.
   */
  async #watch(fromRevision: number): Promise<void> {
    let connections = 0;
    const onStatus = (interruption: ClientError | undefined): void => {
      if (interruption !== undefined) this.#interruption = interruption;
      else if (++connections > 1) this.#stop.abort();
    };
    const watch = this.#deps.client.watch({ prefix: "", fromRevision, signal: this.#stop.signal, onStatus });
    for await (const batch of watch.batches()) {
      this.#stalledMs = undefined;
      const changes = await this.#accept(changesOf(batch, Date.now()));
      if (changes === undefined) return;
      for (const change of changes) {
        this.#add(change);
        if (this.#pendingBytes >= BLOCK_BYTES) await this.#flush(false);
      }
      if (batch.revision > this.#position) return this.#expectCompaction();
      this.#stalledMs = 0;
    }
  }

  /** Returns the changes that are newer than `#position`, or undefined if a compaction has removed some events. */
  async #accept(received: readonly Change[]): Promise<readonly Change[] | undefined> {
    const [first] = received;
    if (first === undefined) return [];
    if (!this.#isCompared) await this.#compare(first);
    const changes = received.filter(({ revision }) => revision > this.#position);
    if (changes.some(({ revision }, i) => revision !== this.#position + 1 + i)) return this.#expectCompaction();
    // etcd replays old events in batches. A batch that starts exactly at the compacted revision may lack that
    // revision's deletions, so treat it as compacted.
    const isHistory = first === changes[0] && first.revision <= this.#historyEnd;
    if (isHistory && (await this.#isCompacted(this.#position)) && !(await this.#isCompacted(first.revision)))
      return undefined;
    return changes;
  }

  /**
   * Checks that the cluster and the log have the same events at the last saved revision. A restored cluster can keep
   * its ID, and new writes can take it past the saved revision. Comparing the events still detects such a restore.
   */
  async #compare(first: Change): Promise<void> {
    const fingerprint = first.revision === this.#position ? this.#deps.folder.fingerprintOf(first) : NO_FINGERPRINT;
    const isKnown = this.#fingerprint !== NO_FINGERPRINT;
    if ((!isKnown || fingerprint !== this.#fingerprint) && !(await this.#isCompacted(this.#position - 1))) {
      if (isKnown)
        throw otherHistory(this.#deps.folder.dir, `its revision ${this.#position} differs from the saved one`);
      this.#fingerprint = fingerprint;
    }
    this.#isCompared = true;
  }

  /**
   * Skips comparing the last saved revision with the cluster if the cluster cannot send that revision's events.
   * Revision 1 has no events, and a compacted revision may have lost some.
   */
  async #skipImpossibleComparison(): Promise<void> {
    if (this.#position === 1 || (await this.#isCompacted(this.#position - 1))) this.#isCompared = true;
  }

  /**
   * Called when the watch skips a revision. Every revision has an event, so only a compaction can explain the skip.
   * Throws if there was no compaction.
   */
  async #expectCompaction(): Promise<undefined> {
    if (await this.#isCompacted(this.#position)) return undefined;
    throw new Error(`the watch has skipped a revision after ${this.#position}`);
  }

  #isCompacted(revision: number): Promise<boolean> {
    return isCompacted(this.#deps.client, revision, this.#stop.signal);
  }

  #add(change: Change): void {
    this.#leases.request(change);
    this.#pending.push(change);
    this.#pendingBytes += sizeOfChange(change);
    this.#position = change.revision;
  }

  async #observe(): Promise<never> {
    const { client, folder, onBehind } = this.#deps;
    const { signal } = this.#stop;
    for (let previous = this.#historyEnd; ;) {
      await sleep(PROBE_INTERVAL_MS, undefined, { signal });
      const revision = this.#position;
      const mark = await probe(client, signal);
      checkProbe(mark, { dir: folder.dir, clusterId: folder.clusterId, revision });
      this.#marks.add(mark);
      if (this.#position < previous) onBehind(this.#position, mark.revision);
      this.#checkStall(this.#position < previous || !this.#isCompared);
      [this.#historyEnd, previous] = [previous, mark.revision];
      if (!this.#isCompared) await this.#skipImpossibleComparison();
    }
  }

  /**
   * Polls for the cluster's history ID, which identifies its data. An upgraded cluster gets this ID only once all
   * members support it. The ID is not recorded after an interruption of the watch, because the client may then have
   * reached another cluster.
   */
  async #learnHistoryId(): Promise<never> {
    const { client, folder } = this.#deps;
    const { signal } = this.#stop;
    for (let waitMs = PROBE_INTERVAL_MS; ; waitMs = HISTORY_ID_INTERVAL_MS) {
      await sleep(waitMs, undefined, { signal });
      if (folder.historyId !== undefined || !this.#isCompared) continue;
      const historyId = await checkHistoryId(client, folder, signal);
      if (historyId !== undefined && this.#interruption === undefined) await folder.describeCluster({ historyId });
    }
  }

  /**
   * Throws if expected watch events have not arrived within the stall timeout. Each call counts as `PROBE_INTERVAL_MS`.
   * Reading the clock instead would make a pause of this process look like a stall.
   */
  #checkStall(isOwed: boolean): void {
    if (this.#stalledMs === undefined) return;
    this.#stalledMs = isOwed ? this.#stalledMs + PROBE_INTERVAL_MS : 0;
    if (this.#stalledMs < this.#deps.stallTimeoutMs) return;
    const cause = this.#interruption === undefined ? "" : `: ${this.#interruption.message}`;
    throw new StallError(`the watch has delivered nothing for ${this.#stalledMs / 1000} s${cause}`);
  }

  async #flushRegularly(): Promise<never> {
    const { flushIntervalMs } = this.#deps;
    for (let waitMs = Math.min(FIRST_FLUSH_MS, flushIntervalMs); ;) {
      await sleep(waitMs, undefined, { signal: this.#stop.signal });
      if (this.#isCompared) waitMs = flushIntervalMs;
      await this.#flush(false);
    }
  }

  /** Queues a write of the pending changes. After a failure all later writes fail too, so that the log has no hole. */
  #flush(isFinal: boolean): Promise<void> {
    this.#flushed = this.#flushed.then(() => (this.#isCompared ? this.#write(isFinal) : undefined));
    return this.#flushed;
  }

  async #write(isFinal: boolean): Promise<void> {
    const [pending, after] = [this.#pending, this.#position - this.#pending.length];
    [this.#pending, this.#pendingBytes] = [[], 0];
    const { changes, error } = await this.#leases.addTo(pending);
    const { marks, newest } = this.#marks.take(after + changes.length, isFinal);
    const last = changes.at(-1);
    if (last !== undefined) this.#fingerprint = this.#deps.folder.fingerprintOf(last);
    if (changes.length + marks.length > 0)
      await this.#deps.folder.append({ after, fingerprint: this.#fingerprint, changes, marks });
    if (last !== undefined || newest !== undefined) this.#deps.onSaved(newest);
    if (error !== undefined) throw new Error(`cannot read the TTL of a lease: ${error.message}`, { cause: error });
  }
}

/** Groups a batch's events by revision. A revision is never split across batches. */
export function changesOf({ events }: WatchBatch, receivedMs: number): Change[] {
  const changes: (Change & { readonly events: ChangeEvent[] })[] = [];
  for (const event of events) {
    const last = changes.at(-1);
    if (last?.revision === event.modRevision) last.events.push(eventOf(event));
    else changes.push({ revision: event.modRevision, receivedMs, events: [eventOf(event)] });
  }
  return changes;
}

function eventOf({
  type,
  keyBytes: key,
  value,
  createRevision,
  modRevision,
  version,
  lease = 0n,
}: WatchEvent): ChangeEvent {
  if (type === "delete") return { type, key };
  return { type, kv: newKeyValue({ key, value, createRevision, modRevision, version, lease }), ttl: undefined };
}
