/**
 * The store with its watchers. A turn's changes go to the synced watchers together at its end. Unsynced watchers read
 * history in slices that the host steps; those with a full queue wait as victims. A watcher receives every change of
 * its keys once and in order, or is notified that its history has been compacted.
 */
import { assert, type Slab } from "@quorate/base";
import type { Change, ChangeFilter } from "./change.ts";
import { type EventBatch, type PreviousRows, WatchEvent } from "./event.ts";
import { newRowSlab } from "./row.ts";
import { readRowHead } from "./row-head.ts";
import type { Store } from "./store.ts";
import type { CommitListener } from "./store-state.ts";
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

/** Changes of several transactions that are published together. */
const MAX_JOINED_CHANGES = 1_000;

export class WatchableStore implements ChangeFilter, CommitListener, PreviousRows, WatchedStore {
  /**
   * The events of a revision are all in memory at once. Watchers that need more than about this many, at least 1,000,
   * are cancelled as if the revision were compacted, and their clients list again. The host sets it from its memory
   * limit.
   */
  maxRevisionEvents: number = Number.POSITIVE_INFINITY;
  #store: Store;
  readonly #synced: WatcherGroup = new WatcherGroup();
  readonly #unsynced: Set<Watcher> = new Set<Watcher>();
  readonly #victims: Set<Watcher> = new Set<Watcher>();
  /** Committed, and not yet published to the synced watchers: whole transactions, in order. */
  #unpublished: Change[] = [];
  #unpublishedBytes = 0;
  /** Watchers that became synced after the open transaction omitted a change; undefined while it has omitted none. */
  #latecomers: Set<Watcher> | undefined = undefined;
  /** Changes of the open transaction that `omits` let pass, and the watchers of those beyond the limit. */
  #listed = 0;
  readonly #overrun: Set<Watcher> = new Set<Watcher>();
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

  /** Changes are listed only if there are watchers. */
  get listening(): boolean {
    return this.#synced.size > 0;
  }

  /** Watchers by state, for metrics. */
  get counts(): { readonly synced: number; readonly unsynced: number; readonly victims: number } {
    return { synced: this.#synced.size, unsynced: this.#unsynced.size, victims: this.#victims.size };
  }

  /** Whether a watcher is behind: then `retryVictims` and `syncUnsynced` have something to do. */
  get isBehind(): boolean {
    return this.#unsynced.size > 0 || this.#victims.size > 0;
  }

  openStream(options: WatchStreamOptions = DEFAULT_WATCH_STREAM_OPTIONS): WatchStream {
    return new WatchStream(this, options);
  }

  /** A new watcher: one that begins in the past reads history first. For WatchStream. */
  add(watcher: Watcher): void {
    this.publish();
    this.#place(watcher);
  }

  /** A watcher ends. For WatchStream. */
  remove(watcher: Watcher): void {
    this.#latecomers?.delete(watcher);
    this.#overrun.delete(watcher);
    if (watcher.state === "synced") this.#synced.delete(watcher);
    else if (watcher.state === "unsynced") this.#unsynced.delete(watcher);
    else this.#victims.delete(watcher);
    if (this.#unsynced.size === 0) this.#catchUp.forget();
  }

  /** Whether no synced watcher needs this change of the open transaction. For WriteTxn. */
  omits(key: string): boolean {
    let isWatched = false;
    this.#synced.visit(key, (watchers) => {
      if (this.#listed < this.maxRevisionEvents) isWatched = true;
      else for (const watcher of watchers) this.#overrun.add(watcher);
    });
    if (isWatched) this.#listed++;
    else this.#latecomers ??= new Set();
    return !isWatched;
  }

  committed(changes: readonly Change[] | undefined): void {
    if (changes === undefined) return this.#readUnlisted(this.#synced);
    if (this.#latecomers !== undefined) this.#readUnlisted([...this.#latecomers, ...this.#overrun]);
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
   * Sends the synced watchers what was committed since the last call, joining short changes. The host calls it after a
   * turn's transactions; methods that depend on what watchers have received call it first.
   */
  publish(): void {
    if (this.#unpublished.length === 0) return;
    const changes = this.#unpublished;
    this.#unpublished = [];
    this.#unpublishedBytes = 0;
    const revision = changes[changes.length - 1]!.main;
    const events = changes.map((change) => new WatchEvent(change, this.#slab, this));
    const overtaken: Watcher[] = [];
    distribute(this.#synced, events, (watcher, batches) => {
      watcher.minRev = revision + 1;
      if (!deliver(watcher, batches, revision)) overtaken.push(watcher);
    });
    this.#makeVictims(overtaken);
  }

  /**
   * Runs one slice of catching up. True if only watchers with a full stream are behind. The host calls it each turn
   * while it returns false, and otherwise when streams have been drained (etcd: every 100 ms).
   */
  syncUnsynced(limits: CatchUpLimits = DEFAULT_CATCH_UP_LIMITS): boolean {
    this.publish();
    if (this.#unsynced.size === 0) return true;
    for (const watcher of this.#unsynced) if (watcher.minRev < this.#store.compactRev) this.#compacted(watcher);
    const tooLarge = this.#catchUp.step(this.#store, this.#unsynced, limits, this.maxRevisionEvents);
    if (tooLarge !== undefined)
      for (const watcher of this.#unsynced) if (watcher.minRev === tooLarge) this.#compacted(watcher, tooLarge + 1);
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

  /** Delivers the victims' pending events where they fit now (etcd: every 10 ms). True when no victim is left. */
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
   * Switches to the store of an installed snapshot, whose history may be ahead of what this member saw. Every watcher
   * continues after the last revision that it received.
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

  /** The row that a change replaced; undefined for a creation, and where the revision before is compacted. */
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
    if (this.#overrun.size > 0) this.#overrun.clear();
  }

  /** The last transaction did not list all its changes for these watchers. They read it from history. */
  #readUnlisted(watchers: Iterable<Watcher>): void {
    this.publish();
    for (const watcher of [...watchers]) {
      if (watcher.state !== "synced" || watcher.minRev > this.#store.currentRev) continue;
      watcher.minRev = this.#store.currentRev;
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

  #makeVictims(overtaken: readonly Watcher[]): void {
    for (const watcher of overtaken) {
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

/** Queues live events up to `revision`. False if not all fit; the rest waits with the watcher. */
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
