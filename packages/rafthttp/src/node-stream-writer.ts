/**
 * The writing end of one stream to one peer (step 25 of the path of a write): a bounded queue, and a run loop that
 * encodes what is queued into one buffer and writes it once. The connection is one that the peer dialled; a newer one
 * replaces it, and the codec starts over.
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
  /** Queued messages were dropped. */
  readonly onLost: () => void;
  /** The connection closed, and was not replaced. */
  readonly onDetached: () => void;
};

/** Beyond this length of the queue, an append without entries is dropped if it follows another. */
const MAX_QUEUED_REPEATS = 256;

export class StreamWriter {
  readonly #deps: StreamWriterDeps;
  readonly #queue: RingQueue<Message>;
  readonly #out = new OutputBuffer();
  #response: ServerResponse | undefined;
  #encoder: StreamEncoder;
  #cancelHeartbeats: Cancel | undefined;
  #scheduled = false;
  /** Since when the socket is blocked and the peer silent; undefined while the socket accepts data. */
  #blockedAt: number | undefined;
  /** The bytes that had come from the peer by the last heartbeat. */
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

  /** Takes over a connection whose headers were sent; an older one is closed. */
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

  /** Queues a message; false if there is no connection or the queue is full. */
  send(m: Message): boolean {
    // Raft sends a lagging peer one of these after each heartbeat. They would fill the queue of a slow link.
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
    // Cheaper than `queueMicrotask`, which makes an async resource.
    void Promise.resolve().then(() => {
      this.#scheduled = false;
      this.#run();
    });
  }

  /** Encodes until the queue is empty or enough is buffered, and flushes. A blocked socket lets the queue fill up. */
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

  /** Reuses the buffer if all earlier writes are complete. Under TLS that is never so right after a write. */
  #reclaim(): void {
    if (this.#response !== undefined && bodyOf(this.#response).writableLength === 0) this.#out.reclaim();
  }

  #flush(): void {
    this.#deps.stats.sentBytes += this.#out.length;
    const pieces = this.#out.pieces();
    if (this.#response === undefined) return;
    const body = bodyOf(this.#response);
    let hasRoom = true;
    // Not the response: on Node 24 its `uncork` can emit "drain" at once, before the stream counts as blocked.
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
   * Sends a heartbeat, or closes a connection that has been blocked for too long. A socket does not show slow progress,
   * so any bytes from the peer count. If only this connection is dead, the peer notices its silence and replaces it.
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

  /** Closes the connection, if any. Its queued messages, and what its socket has not sent, are lost. */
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

/** An unchunked body is written directly to the socket. */
function bodyOf(response: ServerResponse): Writable {
  return !response.chunkedEncoding && response.socket?.writable ? response.socket : response;
}
