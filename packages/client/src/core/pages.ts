/**
 * Reads a range of keys in pages, all at the revision of the first page. A restore between two pages causes an error.
 */

import { concatBytes } from "@quorate/base";
import {
  type KeyValue,
  KVService,
  newRangeRequest,
  type RangeRequest,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import { ZERO } from "../bytes.ts";
import type { History } from "./endpoints/history-tracker.ts";
import { ClientError, clusterChanged } from "./errors.ts";
import type { Interval } from "./requests.ts";
import { type Rpc, refreshHistory } from "./rpc.ts";
import { attempt, perform, type Task } from "./task.ts";

/**
 * Pages start at this size and then grow, unless the values are large. Large pages are cheaper overall, because etcd
 * counts all remaining keys of the range for each page.
 */
const FIRST_PAGE_KEYS = 100;
const MAX_PAGE_KEYS = 20_000;
const MAX_GROWTH = 8;
const PAGE_BYTES = 4 * 1024 * 1024;
/** On a slow link, pages stop growing once reading a page takes this fraction of the timeout. */
const MAX_TIME_SHARE = 1 / 3;
const MAX_DOUBLINGS = 8;

export type PageOptions = {
  readonly pageSize?: number | undefined;
  readonly timeoutMs?: number | undefined;
  readonly isPartOfWrite?: boolean;
};

export class Pages {
  readonly #rpc: Rpc;
  readonly #options: PageOptions;
  /** The part of the range that is left; undefined at the end. */
  #rest: RangeRequest | undefined;
  #pageKeys: number;
  #revision: number;
  #history: History | undefined;

  constructor(rpc: Rpc, request: RangeRequest, options: PageOptions = {}) {
    this.#rpc = rpc;
    this.#options = options;
    this.#rest = request;
    this.#revision = request.revision;
    // Only an ascending range can be continued cheaply: the member sorts all keys for any other order.
    const isPaged = request.sortTarget === SortTarget.KEY && request.sortOrder !== SortOrder.DESCEND;
    this.#pageKeys = isPaged ? (options.pageSize ?? FIRST_PAGE_KEYS) : Number.POSITIVE_INFINITY;
  }

  get isDone(): boolean {
    return this.#rest === undefined;
  }

  /** The revision of all pages, once the first has been read. */
  get revision(): number {
    return this.#revision;
  }

  /** The cluster ID and history ID under which all pages are read. It is undefined until the first page is read. */
  get history(): History | undefined {
    return this.#history;
  }

  /**
   * Reads the next page.
   * @param keys the maximum number of keys in the page.
   * @throws `ClusterChanged` if the cluster was restored or replaced since the earlier pages were read.
   */
  *next(keys: number = this.#pageKeys): Task<readonly KeyValue[]> {
    const rest = this.#rest;
    if (rest === undefined) return [];
    const isLast = keys >= (rest.limit || Number.POSITIVE_INFINITY);
    const request = { ...rest, revision: this.#revision, limit: isLast ? rest.limit : keys };
    const { host } = this.#rpc;
    const { timeoutMs = this.#rpc.timeoutMs } = this.#options;
    const sentMs = host.now();
    const { kvs, more, header } = yield* this.#history === undefined ? this.#first(request) : this.#later(request);
    this.#revision ||= header?.revision ?? 0;
    const last = kvs.at(-1);
    if (isLast || !more || last === undefined) this.#rest = undefined;
    else this.#rest = { ...rest, key: after(last.key), limit: rest.limit && rest.limit - kvs.length };
    this.#pageKeys = this.#options.pageSize ?? nextPageKeys(kvs, (host.now() - sentMs) / timeoutMs);
    return kvs;
  }

  /** Reads the first page. If a restore is discovered just afterwards, the page may predate it and is read again. */
  *#first(request: RangeRequest): Task<RangeResponse> {
    const rpc = this.#rpc;
    const { timeoutMs, isPartOfWrite } = this.#options;
    for (;;) {
      const response = yield* perform(rpc.call(KVService.range, request, { timeoutMs, isPartOfWrite }));
      const history = rpc.history.current;
      if (response.more) yield* refreshHistory(rpc, { timeoutMs, serializable: request.serializable });
      if (history !== rpc.history.current) continue;
      this.#history = history;
      return response;
    }
  }

  *#later(request: RangeRequest): Task<RangeResponse> {
    const rpc = this.#rpc;
    const { timeoutMs, isPartOfWrite } = this.#options;
    const result = yield* attempt(rpc.call(KVService.range, request, { timeoutMs, isPartOfWrite }));
    const { error } = result;
    const { serializable } = request;
    if (error?.code === "FutureRevision") {
      // Only a linearizable read shows that the revision is missing because of a restore, and not of a lagging member.
      if (serializable) return yield* this.#later({ ...request, serializable: false });
      throw clusterChanged(`it no longer has revision ${request.revision}`);
    }
    if (error === undefined || error.code === "Compacted") yield* refreshHistory(rpc, { timeoutMs, serializable });
    if (this.#history !== rpc.history.current) throw clusterChanged("the earlier pages are from another history");
    if (error !== undefined) throw error;
    return result.value;
  }
}

/** All keys of a range at one revision. */
export type Listing = { readonly rows: KeyValue[]; readonly revision: number; readonly history: History };

/** Reads a whole range. Starts again if a compaction or a restore comes between two pages. */
export function* listAll(rpc: Rpc, range: Interval, timeoutMs?: number): Task<Listing> {
  for (;;) {
    const pages = new Pages(rpc, newRangeRequest(range), { timeoutMs });
    const rows: KeyValue[] = [];
    try {
      while (!pages.isDone) for (const row of yield* pages.next()) rows.push(copyOf(row));
      return { rows, revision: pages.revision, history: pages.history! };
    } catch (error) {
      if (!(error instanceof ClientError && needsNewList(error))) throw error;
    }
  }
}

/**
 * The timeout for a page of a list that is retried without a deadline. It doubles with each failure, because on a slow
 * link a page may need far longer than the client's default.
 */
export function growingTimeoutMs({ timeoutMs }: Rpc, failures: number): number {
  return timeoutMs * 2 ** Math.min(failures, MAX_DOUBLINGS);
}

export function needsNewList({ code }: ClientError): boolean {
  return code === "Compacted" || code === "ClusterChanged";
}

/** Copies a row. A decoded row points into the buffer of its response, and would keep that whole buffer in memory. */
export function copyOf(row: KeyValue): KeyValue {
  return { ...row, key: new Uint8Array(row.key), value: new Uint8Array(row.value) };
}

function after(key: Uint8Array): Uint8Array {
  return concatBytes([key, ZERO]);
}

/**
 * Returns the number of keys to request for the next page.
 * @param timeShare the fraction of the timeout that reading the last page took.
 */
function nextPageKeys(kvs: readonly KeyValue[], timeShare: number): number {
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 1);
  const growth = Math.min(MAX_GROWTH, PAGE_BYTES / bytes, Math.max(1, MAX_TIME_SHARE / timeShare));
  return Math.max(1, Math.min(MAX_PAGE_KEYS, Math.floor(kvs.length * growth)));
}
