/**
 * The writing end of one stream to one peer (step 25 of the path of a write). Messages wait in a bounded queue. A loop
 * encodes the queued messages into one buffer, and sends the buffer in a single write.
 *
 * The writer uses a connection that the peer dialled. If the peer dials again, the new connection replaces the old
 * connection and gets a new encoder.
 */
import type { ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { type Cancel, RingQueue, type Timers, type TracePoints } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import type { StreamEncoder } from "./message-codec.ts";
import type { Limits, PeerStats } from "./options.ts";
import { OutputBuffer } from "./output-buffer.ts";

export type StreamWriterDeps = {
  readonly localId: bigint;
  readonly limits: Limits;
  readonly stats: PeerStats;
  readonly timers: Pick<Timers, "every">;
  readonly trace: TracePoints;
  readonly createEncoder: () => StreamEncoder;
  readonly onAttached: () => void;
  /** Called when a connection is closed with messages that were not sent yet. */
  readonly onLost: () => void;
  /** Called when the connection closes and no new connection has replaced it. */
  readonly onDetached: () => void;
};

/** If the socket is blocked and more messages than this are queued, repeated MsgApps without entries are dropped. */
const MAX_QUEUED_REPEATS = 256;

export class StreamWriter {
  readonly #deps: StreamWriterDeps;
  readonly #queue: RingQueue<Message>;
  readonly #out = new OutputBuffer();
  #response: ServerResponse | undefined;
  #encoder: StreamEncoder;
  #cancelHeartbeats: Cancel | undefined;
  #scheduled = false;
  /**
   * When the socket became blocked, or undefined while it accepts data. The time is moved forward whenever the peer
   * shows that it is alive, which restarts the write timeout.
   */
  #blockedAt: number | undefined;
  /** The total bytes received from the peer, as of the last heartbeat. A higher total means that the peer is alive. */
  #receivedBytes = 0;
  #endsInEmptyAppend = false;

  constructor(deps: StreamWriterDeps) {
    this.#deps = deps;
    this.#queue = new RingQueue(deps.limits.streamQueue);
    this.#encoder = deps.createEncoder();
  }

  /** True while a connection is attached. */
  get isWorking(): boolean {
    return this.#response !== undefined;
  }

  /** Starts writing to a response whose headers are already sent. Any previous connection is closed. */
  attach(response: ServerResponse): void {
    this.#drop();
    this.#response = response;
    this.#encoder = this.#deps.createEncoder();
    const gone = (): void => {
      if (this.#response === response) this.#detach();
    };
    response.on("close", gone);
    response.on("error", gone);
    bodyOf(response).on("drain", () => this.#unblock(response));
    this.#cancelHeartbeats = this.#deps.timers.every(this.#deps.limits.linkHeartbeatMs, () => this.#beat());
    this.#deps.onAttached();
  }

  /** Queues a message. Returns false if there is no connection or the queue is full. */
  send(m: Message): boolean {
    // Raft sends a lagging peer an empty append after each heartbeat. On a slow link those appends would fill the
    // queue, so drop the repeats.
    const isEmptyAppend = m.type === MessageType.MsgApp && m.entries.length === 0;
    const isBacklogged = this.#blockedAt !== undefined && this.#queue.length > MAX_QUEUED_REPEATS;
    if (isEmptyAppend && this.#endsInEmptyAppend && isBacklogged) return true;
    if (this.#response === undefined || !this.#queue.push(m)) return false;
    this.#endsInEmptyAppend = isEmptyAppend;
    this.#wake();
    return true;
  }

  close(): void {
    this.#detach();
  }

  #wake(): void {
    if (this.#scheduled || this.#blockedAt !== undefined) return;
    this.#scheduled = true;
    // A resolved promise is cheaper than `queueMicrotask`, for which Node creates an AsyncResource.
    void Promise.resolve().then(() => {
      this.#scheduled = false;
      this.#run();
    });
  }

  /** Encodes and writes the queued messages in batches. If the socket blocks, the remaining messages stay queued. */
  #run(): void {
    const { flushMessages, flushBytes } = this.#deps.limits;
    while (this.#response !== undefined && this.#blockedAt === undefined && this.#queue.length > 0) {
      this.#reclaim();
      for (let n = 0; n < flushMessages && this.#out.length < flushBytes; n++) {
        const m = this.#queue.shift();
        if (m === undefined) break;
        this.#encoder.encode(this.#out, m);
        this.#deps.stats.sentMessages++;
        if (this.#deps.trace.active) this.#trace(m);
      }
      this.#flush();
    }
  }

  /**
   * Reuses the output buffer's memory if all earlier writes are complete. A TLS write never completes synchronously, so
   * a check right after a write would always fail. The writer therefore checks just before the next write.
   */
  #reclaim(): void {
    if (this.#response !== undefined && bodyOf(this.#response).writableLength === 0) this.#out.reclaim();
  }

  #flush(): void {
    this.#deps.stats.sentBytes += this.#out.length;
    const pieces = this.#out.pieces();
    if (this.#response === undefined) return;
    const body = bodyOf(this.#response);
    let hasRoom = true;
    // Cork the socket rather than the response. The response's `uncork` can emit "drain" synchronously,
    // before `#blockedAt` is set below, and the stream would then stay blocked.
    const corked = pieces.length > 1 ? this.#response.socket : null;
    corked?.cork();
    for (const piece of pieces) hasRoom = body.write(piece) && hasRoom;
    corked?.uncork();
    if (!hasRoom) this.#blockedAt = performance.now();
  }

  #unblock(response: ServerResponse): void {
    if (this.#response !== response) return;
    this.#blockedAt = undefined;
    this.#wake();
  }

  /**
   * Sends a keep-alive message, or closes a connection that has been blocked for too long.
   *
   * A blocked socket does not reveal whether it is slow or dead, so any bytes received from the peer restart the write
   * timeout. If the peer is alive but this connection is dead, the peer's reader times out and dials again.
   */
  #beat(): void {
    const { receivedBytes } = this.#deps.stats;
    const isPeerAlive = receivedBytes !== this.#receivedBytes;
    this.#receivedBytes = receivedBytes;
    if (this.#blockedAt !== undefined) {
      if (isPeerAlive) this.#blockedAt = performance.now();
      if (performance.now() - this.#blockedAt > this.#deps.limits.writeTimeoutMs) this.#detach();
      return;
    }
    this.#reclaim();
    this.#encoder.encode(this.#out, undefined);
    this.#flush();
  }

  #detach(): void {
    if (this.#response === undefined) return;
    this.#drop();
    this.#deps.onDetached();
  }

  /** Closes the connection, if there is one. Queued messages and the socket's unsent bytes are lost. */
  #drop(): void {
    const response = this.#response;
    if (response === undefined) return;
    this.#response = undefined;
    this.#cancelHeartbeats?.();
    const lost = this.#queue.drain().length;
    this.#deps.stats.dropped += lost;
    const wasBlocked = this.#blockedAt !== undefined;
    this.#blockedAt = undefined;
    response.destroy();
    if (lost > 0 || wasBlocked) this.#deps.onLost();
  }

  #trace(m: Message): void {
    if (m.type !== MessageType.MsgApp || m.entries.length === 0) return;
    const index = m.index + m.entries.length;
    this.#deps.trace.emit("streamWriter.run", this.#deps.localId, { to: m.to, term: m.term, index });
  }
}

/** Returns the stream to which the body is written. Without chunked encoding, that is the socket itself. */
function bodyOf(response: ServerResponse): Writable {
  return !response.chunkedEncoding && response.socket?.writable ? response.socket : response;
}
