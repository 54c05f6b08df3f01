/**
 * A local copy of a range of keys: a list, and a watch from its revision on. If the watch falls behind a compaction, or
 * the cluster is restored, the range is listed again and the differences are reported as events.
 */
import { equalBytes, latin1FromBytes } from "@quorate/base";
import {
  type Event,
  EventType,
  type KeyValue,
  newKeyValue,
  newRangeRequest,
  newWatchCreateRequest,
} from "@quorate/proto";
import { ClientError } from "./errors.ts";
import type { History } from "./history-tracker.ts";
import { Pages } from "./pages.ts";
import { persist, type Rpc } from "./rpc.ts";
import { attempt, delay, type Operation, operationOf, perform, type Task } from "./task.ts";

export type MirrorRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined };

/** Receives changes after they were applied to the copy. */
export type OnChanges = (events: readonly Event[], revision: number) => void;

/** The pause between attempts while the endpoints are of two clusters, as in the middle of a restore. */
const MISMATCH_PAUSE_MS = 500;

export class Mirror {
  readonly #rpc: Rpc;
  readonly #range: MirrorRange;
  /** By the key as a latin1 string. */
  #rows = new Map<string, KeyValue>();
  #revision = 0;
  #history: History | undefined;

  constructor(rpc: Rpc, range: MirrorRange) {
    this.#rpc = rpc;
    this.#range = range;
  }

  /** The copy equals the range at this revision. */
  get revision(): number {
    return this.#revision;
  }

  get size(): number {
    return this.#rows.size;
  }

  get(key: Uint8Array): KeyValue | undefined {
    return this.#rows.get(latin1FromBytes(key));
  }

  /** In the order of their keys. */
  rows(): KeyValue[] {
    return [...this.#rows.keys()].sort().map((key) => this.#rows.get(key)!);
  }

  /** Replaces the copy with the current state. Returns the changes. */
  *load(timeoutMs?: number): Task<Event[]> {
    for (;;) {
      const pages = new Pages(this.#rpc, newRangeRequest(this.#range), { timeoutMs });
      const rows = new Map<string, KeyValue>();
      try {
        while (!pages.isDone) for (const row of yield* pages.next()) rows.set(latin1FromBytes(row.key), copyOf(row));
        this.#history = pages.history;
        return this.#replace(rows, pages.revision);
      } catch (error) {
        if (!(error instanceof ClientError && needsNewList(error))) throw error;
      }
    }
  }

  /** Keeps a loaded copy up to date. Ends only with an error that a new list cannot fix. */
  *follow(onChanges: OnChanges): Task<never> {
    for (;;) {
      const { error } = yield* attempt(this.#watch(onChanges));
      if (error === undefined || !(needsNewList(error) || error.code === "ClusterMismatch")) throw error;
      yield* this.#reload(onChanges);
    }
  }

  *#reload(onChanges: OnChanges): Task<void> {
    const { host } = this.#rpc;
    for (;;) {
      const result = yield* attempt(operationOf(persist(host, () => this.load())));
      if (result.error === undefined) return onChanges(result.value, this.#revision);
      if (result.error.code !== "ClusterMismatch") throw result.error;
      yield* perform(delay(host, MISMATCH_PAUSE_MS));
    }
  }

  #watch(onChanges: OnChanges): Operation<never> {
    const { key, rangeEnd = new Uint8Array(0) } = this.#range;
    return (done) => {
      const watch = this.#rpc.watch(newWatchCreateRequest({ key, rangeEnd, startRevision: this.#revision + 1 }), {
        after: this.#history && { history: this.#history, revision: this.#revision },
        onEvents: (events, revision) => {
          const applied = events.map((event) => this.#apply(event));
          this.#revision = revision;
          onChanges(applied, revision);
        },
        onError: (error) => done({ error }),
      });
      return () => watch.close();
    };
  }

  #apply({ type, kv = newKeyValue() }: Event): Event {
    const key = latin1FromBytes(kv.key);
    const event = { type, kv: copyOf(kv), prevKv: this.#rows.get(key) };
    if (type === EventType.DELETE) this.#rows.delete(key);
    else this.#rows.set(key, event.kv);
    return event;
  }

  #replace(rows: Map<string, KeyValue>, revision: number): Event[] {
    const events: Event[] = [];
    for (const [key, kv] of rows) {
      const prevKv = this.#rows.get(key);
      // Revisions of another cluster, or from before a restore, say nothing.
      if (prevKv?.modRevision !== kv.modRevision || !equalBytes(prevKv.value, kv.value))
        events.push({ type: EventType.PUT, kv, prevKv });
    }
    for (const [key, prevKv] of this.#rows) {
      if (!rows.has(key))
        events.push({ type: EventType.DELETE, kv: newKeyValue({ key: prevKv.key, modRevision: revision }), prevKv });
    }
    this.#rows = rows;
    this.#revision = revision;
    return events;
  }
}

function needsNewList({ code }: ClientError): boolean {
  return code === "Compacted" || code === "ClusterChanged";
}

/** A decoded row is a view of its response, which it would keep in memory. */
function copyOf(row: KeyValue): KeyValue {
  return { ...row, key: row.key.slice(), value: row.value.slice() };
}
