/**
 * The store together with its watchers, which have the same three states as in etcd. Synced watchers receive all
 * changes of one turn of the event loop at the end of that turn. Unsynced watchers catch up from history, in steps that
 * the server runs. Victims are watchers whose events did not fit in their stream's queue, and wait for space.
 *
 * A watcher receives every change of its keys once and in order, or is notified that its history has been compacted.
 */
import { assert, type Slab } from "@quorate/base";
import { type Change, type ChangeFilter, eventWeight } from "../change.ts";
import { contains, type KeyRange } from "../key-range.ts";
import { newRowSlab } from "../rows/row.ts";
import { readRowHead } from "../rows/row-head.ts";
import type { Store } from "../store.ts";
import type { CommitListener } from "../store-state.ts";
import { type EventBatch, type PreviousRows, WatchEvent } from "./event.ts";
import { CatchUp, type CatchUpLimits, DEFAULT_CATCH_UP_LIMITS } from "./watch-catch-up.ts";
import { distribute } from "./watch-distribution.ts";
import { MAX_JOINED_BYTES } from "./watch-responses.ts";
import {
  DEFAULT_WATCH_STREAM_OPTIONS,
  type WatchedStore,
  WatchStream,
  type WatchStreamOptions,
} from "./watch-stream.ts";
import type { Watcher } from "./watcher.ts";
import { WatcherGroup } from "./watcher-group.ts";

/**
 * Changes are normally published at the end of each turn of the event loop. Once this many changes are waiting, they
 * are published immediately.
 */
const MAX_JOINED_CHANGES = 1_000;

export class WatchableStore implements ChangeFilter, CommitListener, PreviousRows, WatchedStore {
  /**
   * An approximate limit on the number of events in one revision. The limit exists because all events of a revision
   * must be in memory at once. The server derives the value from its memory limit, with a minimum of 1,000. The
   * event of a long key counts as several (`eventWeight`).
   *
   * A watcher that needs more events is cancelled as if the revision were compacted. Its client then lists the keys
   * again.
   */
  maxRevisionEvents: number = Number.POSITIVE_INFINITY;
  /** The same for the previous values of one revision. It concerns only watchers with `prev_kv`. */
  maxPreviousBytes: number = Number.POSITIVE_INFINITY;
  #store: Store;
  readonly #synced: WatcherGroup = new WatcherGroup();
  readonly #unsynced: Set<Watcher> = new Set<Watcher>();
  readonly #victims: Set<Watcher> = new Set<Watcher>();
  /**
   * Committed changes that are not yet delivered to the synced (up-to-date) watchers. They are whole transactions, in
   * order.
   */
  #unpublished: Change[] = [];
  #unpublishedBytes = 0;
  /**
   * The watchers that became synced after the open transaction omitted a change. A large transaction omits the changes
   * that no synced watcher needs, but these watchers may need them. They will read the revision from the backend
   * instead. The set is undefined until the transaction omits a change.
   */
  #latecomers: Set<Watcher> | undefined = undefined;
  /**
   * The weight of the changes that `omits` has kept in the open transaction. Once it reaches `maxRevisionEvents`, all
   * further changes are omitted.
   */
  #listed = 0;
  /**
   * The watchers of each range that `omits` has met in the open transaction. The value is true if they are overrun,
   * which means that no further changes are kept for them.
   */
  readonly #isOverrun = new Map<ReadonlySet<Watcher>, boolean>();
  readonly #slab: Slab = newRowSlab();
  readonly #catchUp: CatchUp = new CatchUp(this.#slab, this);

  constructor(store: Store) {
    this.#store = store;
    store.listen(this, this);
  }

  get store(): Store {
    return this.#store;
  }

  get currentRev(): number {
    return this.#store.currentRev;
  }

  /** True if transactions must report their changes. Only synced (up-to-date) watchers get their events that way. */
  get listening(): boolean {
    return this.#synced.size > 0;
  }

  /** Watchers by state, for metrics. */
  get counts(): { readonly synced: number; readonly unsynced: number; readonly victims: number } {
    return { synced: this.#synced.size, unsynced: this.#unsynced.size, victims: this.#victims.size };
  }

  /** True if any watcher lags behind, so that `retryVictims` or `syncUnsynced` has work to do. */
  get isBehind(): boolean {
    return this.#unsynced.size > 0 || this.#victims.size > 0;
  }

  openStream(options: WatchStreamOptions = DEFAULT_WATCH_STREAM_OPTIONS): WatchStream {
    return new WatchStream(this, options);
  }

  /** Called by WatchStream to add a watcher. If it starts at a past revision, it catches up from history first. */
  add(watcher: Watcher): void {
    this.publish();
    this.#place(watcher);
  }

  /** Called by WatchStream to remove a watcher whose watch has ended. */
  remove(watcher: Watcher): void {
    this.#latecomers?.delete(watcher);
    if (watcher.state === "synced") this.#synced.delete(watcher);
    else if (watcher.state === "unsynced") this.#unsynced.delete(watcher);
    else this.#victims.delete(watcher);
    if (this.#unsynced.size === 0) this.#catchUp.forget();
  }

  /**
   * Returns true if a large transaction should not keep its change of `key` in memory for the watchers. That is the
   * case if no up-to-date watcher covers the key, or if those watchers would need more than `maxRevisionEvents`.
   */
  omits(key: string, deleting: KeyRange | undefined): boolean {
    const listed = this.#listed + eventWeight(key);
    let isWatched = false;
    this.#synced.visit(key, (watchers) => {
      const wasOverrun = this.#isOverrun.get(watchers);
      const isOverrun = listed > this.maxRevisionEvents || (wasOverrun ?? this.#deletesTooMany(deleting, watchers));
      if (isOverrun !== wasOverrun) this.#isOverrun.set(watchers, isOverrun);
      isWatched ||= !isOverrun;
    });
    if (isWatched) this.#listed = listed;
    else this.#latecomers ??= new Set();
    return !isWatched;
  }

  committed(changes: readonly Change[] | undefined): void {
    if (changes === undefined) return this.#readUnlisted(this.#synced);
    if (this.#latecomers !== undefined) this.#readUnlisted([...this.#latecomers, ...this.#overrunWatchers()]);
    this.#forgetOmissions();
    for (const change of changes) {
      this.#unpublished.push(change);
      this.#unpublishedBytes += change.row.length;
    }
    if (this.#unpublished.length >= MAX_JOINED_CHANGES || this.#unpublishedBytes >= MAX_JOINED_BYTES) this.publish();
  }

  compacting(): void {
    this.publish();
    this.#catchUp.forget();
  }

  /**
   * Sends the synced watchers the changes committed since the last call. Small revisions share a response. The server
   * calls this after the transactions of each turn of the event loop. Any method that needs the watchers to be up to
   * date calls it too.
   */
  publish(): void {
    if (this.#unpublished.length === 0) return;
    const changes = this.#unpublished;
    this.#unpublished = [];
    this.#unpublishedBytes = 0;
    const revision = changes[changes.length - 1]!.main;
    const events = changes.map((change) => new WatchEvent(change, this.#slab, this));
    const blocked: Watcher[] = [];
    const postponed: Watcher[] = [];
    distribute(this.#synced, events, (watcher, batches) => {
      if (batches === "postponed") return void postponed.push(watcher);
      watcher.minRev = revision + 1;
      if (!deliver(watcher, batches, revision)) blocked.push(watcher);
    });
    this.#makeVictims(blocked);
    this.#readFrom(changes[0]!.main, postponed);
  }

  /**
   * Sends the unsynced watchers some of the events that they have missed.
   * @returns False if more can be sent, in which case the server calls again in the next turn of the event loop. True
   *   if every watcher is synced or has a full stream. The server then waits for a stream to drain, whereas etcd polls
   *   every 100 ms.
   */
  syncUnsynced(limits: CatchUpLimits = DEFAULT_CATCH_UP_LIMITS): boolean {
    this.publish();
    if (this.#unsynced.size === 0) return true;
    for (const watcher of this.#unsynced) if (watcher.minRev < this.#store.compactRev) this.#compacted(watcher);
    const { maxRevisionEvents: maxEvents, maxPreviousBytes } = this;
    const overrun = this.#catchUp.step(this.#store, this.#unsynced, { ...limits, maxEvents, maxPreviousBytes });
    for (const watcher of overrun) this.#compacted(watcher, watcher.minRev + 1);
    let isDone = true;
    for (const watcher of this.#unsynced) {
      if (watcher.minRev <= this.#store.currentRev) {
        if (watcher.stream.hasRoomForHistory) isDone = false;
        else watcher.stream.starved = true;
        continue;
      }
      this.#unsynced.delete(watcher);
      this.#place(watcher);
    }
    if (this.#unsynced.size === 0) this.#catchUp.forget();
    return isDone;
  }

  /**
   * Tries again to queue the events of the victims, which are the watchers whose stream was full. etcd does so every 10
   * ms. Returns true if no victim is left.
   */
  retryVictims(): boolean {
    this.publish();
    for (const watcher of this.#victims) {
      const { batches, revision } = watcher.waiting!;
      if (!deliver(watcher, batches, revision)) continue;
      this.#victims.delete(watcher);
      this.#place(watcher);
    }
    return this.#victims.size === 0;
  }

  /**
   * Switches to the store of an installed snapshot, which may have revisions that this member never applied. Every
   * watcher continues after the last revision that it received.
   */
  replaceStore(store: Store): void {
    assert(store.currentRev >= this.#store.currentRev, "a snapshot is newer than what it replaces");
    this.publish();
    const synced = [...this.#synced];
    const lastRev = this.#store.currentRev;
    this.#forgetOmissions();
    this.#store = store;
    this.#catchUp.forget();
    store.listen(this, this);
    for (const watcher of synced) {
      this.#synced.delete(watcher);
      watcher.minRev = Math.max(watcher.minRev, lastRev + 1);
      this.#place(watcher);
    }
  }

  /**
   * Returns the KeyValue that a change replaced. Returns undefined for a new key, or if the previous revision is
   * compacted.
   */
  previousRow(change: Change): Uint8Array | undefined {
    const before = change.main - 1;
    if (before < this.#store.compactRev) return undefined;
    if (change.replaced !== undefined) return this.#store.rows.get(change.replaced.main, change.replaced.sub);
    if (!change.tombstone && readRowHead(change.row).created === change.main) return undefined;
    const index = this.#store.index.get(change.key);
    const at = index === undefined ? -1 : index.find(before);
    return at < 0 ? undefined : this.#store.rows.get(index!.mainAt(at), index!.subAt(at));
  }

  #forgetOmissions(): void {
    this.#latecomers = undefined;
    this.#listed = 0;
    if (this.#isOverrun.size > 0) this.#isOverrun.clear();
  }

  /**
   * Returns true if the rest of a deletion has more events for the watchers of one range than the limit allows. Keeping
   * events until the limit is reached would waste memory just when the deletion itself needs the most.
   */
  #deletesTooMany(deleting: KeyRange | undefined, [watcher]: ReadonlySet<Watcher>): boolean {
    if (deleting === undefined || deleting.single) return false;
    const { range } = watcher!;
    const from = contains(deleting, range.from) ? range.from : deleting.from;
    const to = contains(deleting, range.to) ? range.to : deleting.to;
    const keys = this.#store.index.countNow({ from, to, single: range.single }, Number.POSITIVE_INFINITY);
    return (keys ?? 0) > this.maxRevisionEvents;
  }

  *#overrunWatchers(): Generator<Watcher, void> {
    for (const [watchers, isOverrun] of this.#isOverrun) if (isOverrun) yield* watchers;
  }

  /**
   * Makes these watchers read the last revision from the backend, because its transaction may not have reported all
   * changes that they need.
   */
  #readUnlisted(watchers: Iterable<Watcher>): void {
    this.publish();
    this.#readFrom(this.#store.currentRev, [...watchers]);
  }

  /** Makes synced watchers read the backend, from `revision` on. */
  #readFrom(revision: number, watchers: readonly Watcher[]): void {
    for (const watcher of watchers) {
      if (watcher.state !== "synced" || watcher.minRev > this.#store.currentRev) continue;
      watcher.minRev = Math.max(watcher.minRev, revision);
      this.#synced.delete(watcher);
      this.#place(watcher);
    }
  }

  #place(watcher: Watcher): void {
    if (watcher.minRev > this.#store.currentRev) {
      watcher.state = "synced";
      this.#synced.add(watcher);
      this.#latecomers?.add(watcher);
    } else {
      watcher.state = "unsynced";
      this.#unsynced.add(watcher);
    }
  }

  #makeVictims(blocked: readonly Watcher[]): void {
    for (const watcher of blocked) {
      this.#synced.delete(watcher);
      watcher.state = "victim";
      this.#victims.add(watcher);
    }
  }

  #compacted(watcher: Watcher, compactRev: number = this.#store.compactRev): void {
    this.#unsynced.delete(watcher);
    watcher.stream.pushCompacted(watcher, compactRev);
  }
}

/** Queues new events up to `revision`. If some do not fit, keeps them in `watcher.waiting` and returns false. */
function deliver(watcher: Watcher, batches: readonly EventBatch[], revision: number): boolean {
  for (let i = 0; i < batches.length; i++) {
    const batch = batches[i]!;
    const upTo = i === batches.length - 1 ? revision : batch.lastRev;
    if (watcher.stream.pushEvents(watcher, batch, upTo)) continue;
    watcher.waiting = { batches: batches.slice(i), revision };
    return false;
  }
  watcher.waiting = undefined;
  return true;
}
