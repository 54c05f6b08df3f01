/**
 * One recorded watch stream of one client. It joins fragments, routes responses to their watches, and reports when a
 * watch ends. Reconnecting is left to the caller.
 *
 * A watch's record is created with the server's response, which has its id, but `created` is the time of the request. A
 * rejected watch has a single delivery, "canceled".
 */
import { assert } from "@quorate/base";
import {
  type Event,
  newWatchRequest,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchRequestRequestUnion,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import type { Moment, WatchDelivery, WatchRecord } from "../history/history.ts";
import type { ClientWorld, Connection, SimStream } from "./client-world.ts";

/** The limit of create requests without a response. */
const MAX_PENDING_CREATES = 64;
/** The watch id in responses for the whole stream, and in rejections. */
const NO_WATCH = -1;

export type WatchEnd =
  | { readonly why: "canceled"; readonly compactRevision: number }
  /** The stream has ended. */
  | { readonly why: "lost" };

/** The callbacks of one watch. `onEnd` is called once, unless the client closes the stream. */
export type WatchHandlers = {
  /** @param index the index of its record in the history. */
  readonly onCreated?: (index: number, watchId: number) => void;
  readonly onEvents?: (events: readonly Event[]) => void;
  readonly onEnd: (end: WatchEnd) => void;
};

export type WatchPlace = {
  /** The number of the client, and its lane. */
  readonly client: number;
  readonly lane: string;
  /** Unique within the history. */
  readonly stream: number;
};

type Pending = {
  readonly request: WatchCreateRequest;
  readonly resumes: number | undefined;
  readonly asked: Moment;
  readonly position: WatchPosition;
  readonly handlers: WatchHandlers;
};

type Live = { readonly record: WatchRecord; readonly pending: Pending; fragments: Event[] };

/** The progress of a watch. */
export type WatchPosition = {
  /** The start revision for resuming it; 0, which means the current revision, until that is known. */
  next: number;
};

export class RecordedStream {
  readonly #world: ClientWorld;
  readonly #place: WatchPlace;
  readonly #member: bigint;
  readonly #stream: SimStream<WatchRequest>;
  readonly #pending: Pending[] = [];
  readonly #live = new Map<number, Live>();
  #isOver = false;

  constructor(world: ClientWorld, connection: Connection, place: WatchPlace) {
    this.#world = world;
    this.#place = place;
    this.#member = connection.member;
    this.#stream = connection.stream(WatchService.watch, {
      onMessage: (response) => this.#take(response),
      onEnd: () => this.#lose(),
    });
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get member(): bigint {
    return this.#member;
  }

  /** The number of create requests without a response. */
  get pending(): number {
    return this.#pending.length;
  }

  /** @param position is kept up to date. */
  create(
    request: WatchCreateRequest,
    { resumes, position }: { readonly resumes: number | undefined; readonly position: WatchPosition },
    handlers: WatchHandlers,
  ): void {
    assert(this.#pending.length < MAX_PENDING_CREATES, "a stream stays below MAX_PENDING_CREATES");
    this.#pending.push({ request, resumes, asked: this.#world.history.now(), position, handlers });
    this.#send({ kind: "createRequest", value: request });
  }

  cancel(watchId: number): void {
    this.#send({ kind: "cancelRequest", value: { watchId } });
  }

  requestProgress(): void {
    this.#send({ kind: "progressRequest", value: {} });
  }

  /** Closes the stream. Its watches are recorded as lost, and their handlers are not called again. */
  close(): void {
    if (this.#isOver) return;
    this.#stream.cancel();
    this.#end();
  }

  #send(requestUnion: WatchRequestRequestUnion): void {
    if (!this.#isOver) this.#stream.send(newWatchRequest({ requestUnion }));
  }

  #lose(): void {
    if (this.#isOver) return;
    for (const { handlers } of this.#end()) handlers.onEnd({ why: "lost" });
  }

  #end(): readonly Pending[] {
    this.#isOver = true;
    const live = [...this.#live.values()];
    for (const watch of live) this.#deliver(watch, { kind: "lost", at: this.#world.history.now() });
    const all = [...live.map(({ pending }) => pending), ...this.#pending];
    this.#live.clear();
    this.#pending.length = 0;
    return all;
  }

  #take(response: WatchResponse): void {
    if (this.#isOver) return;
    if (response.created) return this.#created(response);
    if (response.watchId === NO_WATCH) {
      for (const watch of this.#live.values()) this.#progressed(watch, response);
      return;
    }
    const watch = this.#live.get(response.watchId);
    if (watch === undefined) return;
    if (response.canceled) this.#canceled(watch, response);
    else if (response.events.length > 0) this.#events(watch, response);
    else this.#progressed(watch, response);
  }

  /** Create requests are answered in order. */
  #created(response: WatchResponse): void {
    const pending = this.#pending.shift();
    if (pending === undefined) return;
    const { request, resumes, asked: created, position, handlers } = pending;
    const { watchId } = response;
    const { client, stream } = this.#place;
    const member = this.#member;
    const record: WatchRecord = { client, member, stream, watchId, request, created, resumes, deliveries: [] };
    const watch: Live = { record, pending, fragments: [] };
    const index = this.#world.history.watch(record);
    if (response.canceled) return this.#canceled(watch, response);
    this.#live.set(watchId, watch);
    const revision = revisionIn(response);
    this.#deliver(watch, { kind: "created", at: this.#world.history.now(), revision });
    position.next = request.startRevision === 0 ? revision + 1 : request.startRevision;
    handlers.onCreated?.(index, watchId);
  }

  #events(watch: Live, response: WatchResponse): void {
    watch.fragments.push(...response.events);
    if (response.fragment) return;
    const events = watch.fragments;
    watch.fragments = [];
    this.#deliver(watch, { kind: "events", at: this.#world.history.now(), revision: revisionIn(response), events });
    const { position, handlers } = watch.pending;
    position.next = Math.max(position.next, (events.at(-1)?.kv?.modRevision ?? 0) + 1);
    handlers.onEvents?.(events);
  }

  #progressed(watch: Live, response: WatchResponse): void {
    const revision = revisionIn(response);
    this.#deliver(watch, { kind: "progress", at: this.#world.history.now(), revision });
    watch.pending.position.next = Math.max(watch.pending.position.next, revision + 1);
  }

  #canceled(watch: Live, { compactRevision, cancelReason: reason }: WatchResponse): void {
    this.#live.delete(watch.record.watchId);
    this.#deliver(watch, { kind: "canceled", at: this.#world.history.now(), compactRevision, reason });
    watch.pending.handlers.onEnd({ why: "canceled", compactRevision });
  }

  #deliver({ record }: Live, delivery: WatchDelivery): void {
    record.deliveries.push(delivery);
    const { trace, nowMs: ms } = this.#world;
    if (!trace.active) return;
    const what = delivery.kind;
    const text = `watch ${record.stream}/${record.watchId} ${what}${details(delivery)}`;
    trace.emit({ ms, lane: this.#place.lane, kind: "watch", text, what });
  }
}

function revisionIn({ header }: WatchResponse): number {
  return header?.revision ?? 0;
}

function details(delivery: WatchDelivery): string {
  if (delivery.kind === "lost") return "";
  if (delivery.kind === "canceled") return ` compacted at ${delivery.compactRevision}`;
  const events = delivery.kind === "events" ? ` ${delivery.events.length} events` : "";
  return `${events} at ${delivery.revision}`;
}
