/**
 * One watch stream of one system, with a comparable log per watcher: creation, every event in order, cancellation. The
 * server may spread events over responses as it likes, within rules that are checked here.
 */
import type { ClientCall } from "@quorate/grpc";
import type { LabClient } from "@quorate/harness";
import {
  type Event,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { until } from "@quorate/testkit";
import type { Falsifier } from "../../common/falsifier.ts";
import { forgetIdentities } from "./permitted.ts";
import { describe } from "./wire.ts";

/** The watch id of responses that belong to no watcher. */
export const NONE = -1;
const ANSWER_MS = 15_000;
/** A progress request is dropped while a watcher is behind, so it is repeated. */
const ASK_AGAIN_MS = 25;

export class WatchLane {
  /** What each watcher received since the last comparison. */
  readonly logs: Map<number, string[]> = new Map();
  /** Watchers that were created and not cancelled. */
  readonly active: Set<number> = new Set();
  readonly #call: ClientCall<WatchRequest, WatchResponse>;
  readonly #falsifier: Falsifier | undefined;
  readonly #lastRevision = new Map<number, number>();
  #created = 0;
  #progress = 0;
  #ended: string | undefined;
  /** The numbers of events and of fragments received. */
  events = 0;
  fragments = 0;

  constructor(client: LabClient, falsifier: Falsifier | undefined) {
    this.#falsifier = falsifier;
    this.#call = client.listen(WatchService.watch, {
      onMessage: (response) => this.#take(response),
      onStatus: ({ code, message }) => {
        this.#ended = `${code} ${message}`;
        this.#log(NONE, `the stream ended: ${this.#ended}`);
      },
    });
  }

  /** Creates a watcher; resolves when the server has answered. */
  async create(request: WatchCreateRequest): Promise<void> {
    const before = this.#created;
    this.#call.write({ requestUnion: { kind: "createRequest", value: request } });
    await this.until(() => this.#created > before, "an answer to a create request");
  }

  /** Cancels a watcher and waits for the confirmation. Resolves at once for an unknown id, which gets no response. */
  async cancel(watchId: number): Promise<void> {
    this.#call.write({ requestUnion: { kind: "cancelRequest", value: { watchId } } });
    await this.until(() => !this.active.has(watchId), `the cancellation of watcher ${watchId}`);
  }

  /** Resolves when every watcher has received all events up to `revision`. None may start after it. */
  async synced(revision: number): Promise<void> {
    if (this.active.size === 0) return;
    const ask = (): void => void this.#call.write({ requestUnion: { kind: "progressRequest", value: {} } });
    const timer = setInterval(ask, ASK_AGAIN_MS);
    ask();
    try {
      await this.until(() => this.#progress >= revision, `progress to revision ${revision}, beyond ${this.#progress}`);
    } finally {
      clearInterval(timer);
    }
  }

  close(): void {
    this.#call.cancel();
  }

  #take(response: WatchResponse): void {
    const { watchId, created, canceled, events } = response;
    forgetIdentities(response);
    if (created) {
      this.#created++;
      if (!canceled) this.active.add(watchId);
    }
    if (canceled) this.active.delete(watchId);
    const revision = response.header?.revision ?? 0;
    if (watchId === NONE && !created && !canceled) this.#progress = Math.max(this.#progress, revision);
    else if (created || canceled) this.#control(response);
    else if (events.length === 0) this.#log(watchId, "a response without events");
    else this.#events(response);
  }

  #control(response: WatchResponse): void {
    this.#falsifier?.message(response);
    this.#log(response.watchId, describe(response));
    if (response.created) this.#lastRevision.delete(response.watchId);
  }

  #events(response: WatchResponse): void {
    const { watchId, events, fragment, header } = response;
    const first = events[0]?.kv?.modRevision ?? 0;
    const last = events.at(-1)?.kv?.modRevision ?? 0;
    if ((header?.revision ?? 0) < last) this.#log(watchId, `revision ${header?.revision} with an event of ${last}`);
    const before = this.#lastRevision.get(watchId) ?? 0;
    if (first <= before) this.#log(watchId, `revision ${first} in two responses, the first of which was no fragment`);
    this.#lastRevision.set(watchId, fragment ? first - 1 : last);
    this.events += events.length;
    if (fragment) this.fragments++;
    for (const event of events) {
      this.#falsifier?.message(event);
      this.#log(watchId, describeEvent(event));
    }
  }

  #log(watchId: number, line: string): void {
    this.logs.getOrInsert(watchId, []).push(line);
  }

  /** Resolves once the condition holds, which only the server's responses can change. */
  async until(isMet: () => boolean, what: string): Promise<void> {
    await until(() => isMet() || this.#ended !== undefined, what, ANSWER_MS);
    if (!isMet()) throw new Error(`the watch stream ended: ${this.#ended}`);
  }
}

function describeEvent({ type, kv, prevKv }: Event): string {
  return describe({ type, kv, prevKv });
}
