import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, MemoryBackend, Prng } from "@quorate/base";
import {
  keyRange,
  noLeases,
  openStore,
  type Store,
  WatchableStore,
  type WatchReply,
  type WatchStream,
} from "@quorate/mvcc";
import { FilterType, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import { drawSeed, rerun } from "@quorate/testkit";
import type { Call, LogEntry, Moment, WatchDelivery, WatchRecord } from "../history/history.ts";
import { type Replay, replayLog } from "./replay.ts";
import { compact, del, put, toBody, txn } from "./testing/history-builder.ts";
import { checkWatches } from "./watch/watch-check.ts";

const RUNS = 20;
const STEPS = 300;
const KEYS = ["a", "b", "c", "d"];

/** Drives the real store at random, with watchers on one stream, and records the responses as a client would. */
class LiveStore {
  readonly watches: WatchRecord[] = [];
  readonly #random: Prng;
  readonly #store: Store = openStore(new MemoryBackend(), noLeases);
  readonly #watchable: WatchableStore;
  readonly #stream: WatchStream;
  readonly #asked: WatchRecord[] = [];
  readonly #open = new Map<number, WatchRecord>();
  readonly #log: LogEntry[] = [];
  #values = 0;
  #order = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
    this.#watchable = new WatchableStore(this.#store);
    // With such a small queue, watchers fall behind all the time.
    this.#stream = this.#watchable.openStream({
      maxQueuedEvents: 2,
      maxQueuedBytes: 1_000_000,
      maxQueuedControls: 1_000,
      fragmentBytes: 1_000_000,
    });
  }

  step(): void {
    const dice = this.#random.below(100);
    if (dice < 40) this.#write();
    else if (dice < 45) this.#compact();
    else if (dice < 55) this.#create();
    else if (dice < 58) this.#stream.requestProgress();
    else if (dice < 60) this.#stream.tickProgress();
    else if (dice < 70) this.#watchable.syncUnsynced({ watchers: 2, revisions: 3, rows: 3, bytes: 1_000 });
    else if (dice < 75) this.#watchable.retryVictims();
    else if (dice < 80) this.#store.stepCompaction(3);
    else this.#take();
  }

  settle(): void {
    do {
      while (this.#stream.queued > 0) this.#take();
      this.#watchable.retryVictims();
    } while (!this.#watchable.syncUnsynced() || this.#watchable.isBehind || this.#stream.queued > 0);
  }

  get replay(): Replay {
    return replayLog(this.#log);
  }

  /** Watches that are open. */
  get open(): readonly number[] {
    return [...this.#open.values()].map((record) => this.watches.indexOf(record));
  }

  get revision(): number {
    return this.#store.currentRev;
  }

  #now(): Moment {
    const order = this.#order++;
    return { ms: order, order };
  }

  #commit(call: Call): void {
    const index = this.#log.length + 1;
    const body = toBody(call);
    this.#log.push({ index, term: 1, requestId: 0n, body, proposed: this.#now(), committed: this.#now() });
  }

  #write(): void {
    const keys = KEYS.filter(() => this.#random.chance(0.4));
    if (this.#random.chance(0.5)) keys.reverse();
    const calls = keys.map((key) => (this.#random.chance(0.4) ? del(key) : put(key, `v${this.#values++}`)));
    this.#commit(txn([], calls));
    const write = this.#store.write();
    for (const call of calls) {
      if (call.kind === "put") write.put(call.request);
      else if (call.kind === "deleteRange") write.deleteRange(keyRange(call.request.key));
    }
    write.end();
  }

  #compact(): void {
    const rev = this.#store.currentRev - this.#random.below(4);
    if (rev <= this.#store.compactRev) return;
    this.#commit(compact(rev));
    this.#store.compact(rev);
  }

  #create(): void {
    if (this.#open.size > 6) return this.#end();
    const random = this.#random;
    const rangeEnd = random.pick([new Uint8Array(0), Uint8Array.of(0), bytesFromLatin1("c")]);
    const request: WatchCreateRequest = newWatchCreateRequest({
      key: bytesFromLatin1(random.pick(["a", "b"])),
      rangeEnd,
      startRevision: random.chance(0.3) ? 0 : Math.max(1, this.#store.currentRev - 8 + random.below(12)),
      filters: random.chance(0.3) ? [random.pick([FilterType.NOPUT, FilterType.NODELETE])] : [],
      prevKv: random.chance(0.5),
      progressNotify: true,
    });
    const { filters } = request;
    this.#asked.push({
      client: 1,
      member: 1n,
      stream: 1,
      watchId: 0,
      request,
      created: this.#now(),
      resumes: undefined,
      deliveries: [],
    });
    this.#stream.create({
      ...request,
      rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd,
      noPut: filters.includes(FilterType.NOPUT),
      noDelete: filters.includes(FilterType.NODELETE),
    });
  }

  #end(): void {
    const id = this.#random.pick([...this.#open.keys()]);
    this.#stream.cancel(id);
  }

  #take(): void {
    const reply = this.#stream.take();
    if (reply === undefined) return;
    if (reply.created) {
      const record = { ...this.#asked.shift()!, watchId: reply.watchId };
      this.#open.set(reply.watchId, record);
      this.watches.push(record);
    }
    const actual = reply.watchId === -1 ? [...this.#open.values()] : [this.#open.get(reply.watchId)!];
    for (const record of actual) record.deliveries.push(this.#delivery(reply));
    if (reply.canceled) this.#open.delete(reply.watchId);
  }

  #delivery({ created, canceled, compactRevision, revision, batch }: WatchReply): WatchDelivery {
    const at = this.#now();
    if (created) return { kind: "created", at, revision };
    if (canceled) return { kind: "canceled", at, compactRevision, reason: "" };
    if (batch === undefined) return { kind: "progress", at, revision };
    return { kind: "events", at, revision, events: batch.decoded() };
  }
}

describe("sim/check/watch/watch-check with the real store", () => {
  it("accepts the real store's responses", () => {
    const seed = drawSeed();
    let delivered = 0;
    let compacted = 0;
    for (let i = 0; i < RUNS; i++) {
      const live = new LiveStore(seed + i);
      for (let step = 0; step < STEPS; step++) live.step();
      live.settle();
      const { watches } = live;
      const finished = { watches: live.open, revision: live.revision };
      const violations = checkWatches({ operations: [], watches, holds: [] }, live.replay, { finished });
      assert.deepEqual(violations, [], `run ${i}; ${rerun("watch-check-live", seed)}`);
      for (const { kind, ...rest } of watches.flatMap(({ deliveries }) => deliveries)) {
        if (kind === "events") delivered++;
        if (kind === "canceled" && "compactRevision" in rest && rest.compactRevision > 0) compacted++;
      }
    }
    assert.ok(delivered > RUNS, "events are delivered");
    assert.ok(compacted > 0, "watchers fall behind compactions");
  });
});
