/**
 * Follows the cluster for as long as one watch stream lasts: receives its changes, asks for its revision, and appends
 * both to the log. Whatever interrupts that, the next follower starts from what is on disk and checks the cluster
 * again, because it may have been compacted, restored or replaced meanwhile.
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
  /** A change waits at most for this, for the TTLs of its leases, and for the write. */
  readonly flushIntervalMs: number;
  /** The follower fails if the watch delivers nothing for this long, although the cluster has more. */
  readonly stallTimeoutMs: number;
  readonly onGap: (span: Span, cause: string) => void;
  /** The log has advanced. With a mark, it has everything that the cluster had then. */
  readonly onSaved: (mark: Probe | undefined) => void;
  readonly onBehind: (revision: number, clusterRevision: number) => void;
};

/** After an interruption the backup is behind already. */
const FIRST_FLUSH_MS = 200;
const PROBE_INTERVAL_MS = 500;
const HISTORY_ID_INTERVAL_MS = 10_000;
/** A block ends with the revision that reaches this size. */
const BLOCK_BYTES = 4 * 1024 * 1024;

const COMPACTED = "the cluster was compacted past the backup";

/** Why a watch has ended. With `isGap`, another one would end in the same way. */
type Ending = { readonly cause: string; readonly isGap: boolean };

/**
 * Resolves when another follower should take over, or `signal` has fired: to what has interrupted the watch, or to
 * undefined if it has recorded a gap.
 */
export async function follow(deps: FollowerDeps, signal: AbortSignal): Promise<string | undefined> {
  const { client, folder } = deps;
  const first = await probe(client, signal);
  const saved = folder.end?.revision;
  checkProbe(first, { dir: folder.dir, clusterId: folder.clusterId, revision: saved ?? 0 });
  const historyId = await checkHistoryId(client, folder, signal);
  const peerUrls = await peerUrlsOf(client, signal);
  if (saved === undefined) await folder.begin({ clusterId: first.clusterId, historyId, peerUrls }, first.revision);
  // Also if the next revision is exactly the compacted one: etcd before 3.5.16 has lost its deletions.
  else if (await isCompacted(client, saved, signal)) return skipGap(deps, COMPACTED, signal);
  if (peerUrls !== undefined) await folder.describeCluster({ peerUrls });
  const { cause, isGap } = await new Follower(deps, first).run(signal);
  return isGap ? skipGap(deps, cause, signal) : cause;
}

/** The changes between the lost ones and now are skipped too: no snapshot leads to them. */
async function skipGap(
  { client, folder, onGap }: FollowerDeps,
  cause: string,
  signal: AbortSignal,
): Promise<undefined> {
  const after = folder.end!.revision;
  const { revision, raftIndex } = await client.maintenance.status({ signal });
  // Each revision takes an entry of the raft log, except those of `snapshot restore --bump-revision`.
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
  /** Holds the fingerprint of the last revision that was written. */
  #fingerprint: number;
  /** The watch starts with the last saved revision. Nothing is written until that has been compared. */
  #isCompared = false;
  /** The cluster had this revision some time ago, so the watch reads it from the history. */
  #historyEnd: number;
  #pending: Change[] = [];
  #pendingBytes = 0;
  #flushed: Promise<void> = Promise.resolve();
  /** The last reason for which the watch has lost its stream. */
  #interruption: ClientError | undefined;
  /** How long the watch has owed a response. Undefined while one is being processed. */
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
      // Quorate cancels a watch as compacted to the next revision if the events of one do not fit in its memory.
      const refused = ((error as ClientError).compactRevision ?? 0) - 1;
      if (refused !== from || from !== this.#position)
        return { cause: `revision ${this.#position + 1} has more events than a member can send`, isGap: true };
      // The log has that revision or starts after it. It was requested only for the comparison.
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

  /** Resolves if a compaction has removed events, or the follower stops, as it does when the stream is replaced. */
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

  /** The new ones of the changes. Undefined if a compaction has removed some events. */
  async #accept(received: readonly Change[]): Promise<readonly Change[] | undefined> {
    const [first] = received;
    if (first === undefined) return [];
    if (!this.#isCompared) await this.#compare(first);
    const changes = received.filter(({ revision }) => revision > this.#position);
    if (changes.some(({ revision }, i) => revision !== this.#position + 1 + i)) return this.#expectCompaction();
    // etcd reads its history in batches, and one that starts at the compacted revision may lack deletions.
    const isHistory = first === changes[0] && first.revision <= this.#historyEnd;
    if (isHistory && (await this.#isCompacted(this.#position)) && !(await this.#isCompacted(first.revision)))
      return undefined;
    return changes;
  }

  /** A cluster that was restored has the same id, and may have passed the saved revision again. */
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

  /** Revision 1 has no events, and those of the compacted revision may be incomplete. */
  async #skipImpossibleComparison(): Promise<void> {
    if (this.#position === 1 || (await this.#isCompacted(this.#position - 1))) this.#isCompared = true;
  }

  /** Every revision has an event, so the watch has skipped one only if that was compacted. */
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
    for (let previous = this.#historyEnd; ; ) {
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

  /** A cluster gets its ID at the end of an upgrade. The folder takes it only while the watch continues its log. */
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

  /** Counts probes instead of time, so that a pause of this process is no stall. */
  #checkStall(isOwed: boolean): void {
    if (this.#stalledMs === undefined) return;
    this.#stalledMs = isOwed ? this.#stalledMs + PROBE_INTERVAL_MS : 0;
    if (this.#stalledMs < this.#deps.stallTimeoutMs) return;
    const cause = this.#interruption === undefined ? "" : `: ${this.#interruption.message}`;
    throw new StallError(`the watch has delivered nothing for ${this.#stalledMs / 1000} s${cause}`);
  }

  async #flushRegularly(): Promise<never> {
    const { flushIntervalMs } = this.#deps;
    for (let waitMs = Math.min(FIRST_FLUSH_MS, flushIntervalMs); ; ) {
      await sleep(waitMs, undefined, { signal: this.#stop.signal });
      if (this.#isCompared) waitMs = flushIntervalMs;
      await this.#flush(false);
    }
  }

  /** After a failed write, all later ones fail too: their blocks would not continue the log. */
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

/** A batch has whole revisions. */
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
