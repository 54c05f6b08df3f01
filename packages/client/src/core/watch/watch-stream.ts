/** One stream of a watch. Unlike other calls, it stays open when its connection is in doubt; `standby.ts` says why. */
import type { Cancel } from "@quorate/base";
import { type WatchCreateRequest, type WatchRequest, type WatchResponse, WatchService } from "@quorate/proto";
import type { Route } from "../calls/retries.ts";
import { StreamSlot } from "../calls/stream.ts";
import type { Connection } from "../endpoints/connection.ts";
import type { Status } from "../ports.ts";
import { ignore, type Operation, Waiters } from "../task.ts";

const PROGRESS_REQUEST: WatchRequest = { requestUnion: { kind: "progressRequest", value: {} } };

export class WatchStream {
  readonly route: Route;
  readonly slot: StreamSlot<WatchRequest> = new StreamSlot();
  /** The highest revision that the cluster was known to have reached when the stream was opened. */
  readonly knownRevision: number;
  /** The member's revision when it confirmed the watch. Until then it is undefined. */
  createdRevision: number | undefined;
  /** This stream has delivered all events up to this revision. */
  reachedRevision: number;
  /** The revision of the latest progress response, if no event has followed it. */
  progressRevision = 0;
  /** Whether the member is known to be Quorate, because it has reported a history ID. */
  isQuorate = false;
  readonly fragments: WatchResponse[] = [];
  /** The interval of the heartbeats that the member has promised, or 0. */
  heartbeatMs = 0;
  isOpen = true;
  readonly #request: WatchCreateRequest;
  readonly #interruptions = new Waiters<Status>();
  /** The connection whose probes stand for this stream. */
  #connection: Connection;
  /** The value of `#signsOfLife` when the stream was last in doubt. */
  #signsAtDoubt: number | undefined;
  #cancel: Cancel = ignore;
  #offLeave: Cancel = ignore;

  /** Waits until the stream ends, or the watch should look for another one. `isOpen` then tells which. */
  readonly interrupted: Operation<Status> = this.#interruptions.next;

  constructor(route: Route, request: WatchCreateRequest, knownRevision: number) {
    this.route = route;
    this.knownRevision = knownRevision;
    this.reachedRevision = request.startRevision - 1;
    this.#request = request;
    this.#connection = route.connection;
  }

  get isCreated(): boolean {
    return this.createdRevision !== undefined;
  }

  /** True once the member needs no old revisions for this stream, so that no earlier compaction can end it. */
  get hasCaughtUp(): boolean {
    return this.createdRevision !== undefined && this.reachedRevision >= this.createdRevision;
  }

  /** Whether the stream has shown that it works since it was last in doubt. */
  get isAlive(): boolean {
    return this.isOpen && this.#signsOfLife !== this.#signsAtDoubt && !this.#connection.isLeaderless;
  }

  /** A counter. If the stream has its own socket, responses on other sockets say nothing about it. */
  get #signsOfLife(): number {
    const { channel, responses } = this.#connection;
    return (this.slot.progress ?? 0) + (this.heartbeatMs > 0 || channel.hasSocketPerCall ? 0 : responses);
  }

  /**
   * Sends the request, and waits like `interrupted`. Cancelling that wait leaves the stream open.
   * @param onMessage returns a status to end the stream with, or undefined to continue.
   */
  open(onMessage: (response: WatchResponse) => Status | undefined): Operation<Status> {
    const request: WatchRequest = { requestUnion: { kind: "createRequest", value: this.#request } };
    return (done) => {
      const stopWaiting = this.interrupted(done);
      this.#follow(this.#connection);
      const ended = this.slot.open(this.route, { method: WatchService.watch, request, onMessage });
      this.#cancel = ended((result) => {
        this.close();
        this.#interruptions.wake(result);
      });
      return stopWaiting;
    };
  }

  requestProgress(): void {
    if (!this.slot.isPaused) this.slot.write(PROGRESS_REQUEST);
  }

  interrupt(why: Status): void {
    this.#interruptions.wake({ value: why });
  }

  doubt(): void {
    this.#signsAtDoubt = this.#signsOfLife;
  }

  /**
   * Call this when the watch returns to this stream. A `fetch` channel that was replaced has neither probes nor pings.
   * So it must not be closed for its silence, and the probes of its successor stand for the stream.
   */
  reinstate(): void {
    const { connection, endpoint } = this.route;
    if (!connection.channel.hasSocketPerCall || !connection.channel.isClosing) return;
    connection.responded();
    this.#follow(endpoint.connection() ?? this.#connection);
  }

  close(): void {
    this.isOpen = false;
    this.#offLeave();
    this.#cancel();
  }

  #follow(connection: Connection): void {
    this.#offLeave();
    this.#connection = connection;
    this.#offLeave = connection.onLeave((why, departure) => {
      this.doubt();
      if (departure === "final") this.close();
      else this.#follow(connection);
      this.interrupt(why);
    });
  }
}
