/**
 * Connects an HTTP/2 `Connection` to its socket. It passes received chunks to the connection, and writes the output
 * once per event loop turn. When the socket is slow, it pauses both sending and reading. It owns the socket, and
 * contains no HTTP/2 logic.
 */
import type { Socket } from "node:net";
import { type Backlog, ChunkQueue, type ConnectionBudget, readDirectly } from "@quorate/base";
import { tlsReason } from "@quorate/tls";
import type { CloseReason, Connection } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Limits } from "./http2/limits.ts";
import type { Flushable, Turn } from "./node-turn.ts";
import type { Reader } from "./read-scheduler.ts";

export type LinkOptions = {
  readonly limits: Limits;
  /** Set on a server, whose peers must not hold up the event loop with one chunk of input. */
  readonly isPaced?: boolean;
  /** Set on a client, whose last frames matter to nobody, and whose process may be waiting to exit. */
  readonly closesSoon?: boolean;
  /** Counts the output that waits in the socket. */
  readonly budget?: ConnectionBudget | undefined;
  /** Called once, when the socket has closed and the connection is no longer in use. */
  readonly onClosed: (reason: CloseReason) => void;
};

/** How long the peer has to close the socket after it has received our last frames. */
const LINGER_MS = 1_000;
/** How long the peer has to read our last frames: etcd's --grpc-keepalive-timeout. */
const CLOSE_TIMEOUT_MS = 20_000;
/** The idle time before TCP keepalive probes, which detect a vanished host, but not a stopped process. */
const TCP_KEEPALIVE_MS = 30_000;
/**
 * Each pending write keeps a buffer of at least 16 KiB. So while writes are queued in the socket, output below this
 * size stays in the connection's buffer, where later frames join it.
 */
const MIN_QUEUED_WRITE_BYTES = 8 * 1024;

export class Link<C, H> implements Flushable, Reader {
  readonly socket: Socket;
  readonly #turn: Turn;
  readonly #options: LinkOptions;
  #connection: Connection<C, H> | undefined;
  #isScheduled = false;
  #isEnded = false;
  #isClosed = false;
  #linger: NodeJS.Timeout | undefined;
  /**
   * Received chunks that wait because this event loop turn has used up its time for reading. The socket is paused while
   * two or more chunks wait.
   */
  readonly #unread = new ChunkQueue();
  /** Buffers that were passed to the socket, and cannot return to the pool until the kernel has copied them. */
  readonly #unsentBuffers: Uint8Array[] = [];
  /** It is set from when the socket's buffer is full until it has drained. */
  #backlog: Backlog | undefined;
  /** The incomplete writes that were made while an earlier write was pending. */
  #queuedWrites = 0;
  /**
   * The write callback of a TLS socket. TLS writes always complete asynchronously, so the callback is needed to return
   * their buffers to the pool. A plain socket gets no callback, because a callback costs an extra tick.
   */
  readonly #onWritten: (() => void) | undefined;

  constructor(socket: Socket, turn: Turn, options: LinkOptions) {
    this.socket = socket;
    this.#turn = turn;
    this.#options = options;
    this.#onWritten = "encrypted" in socket ? () => this.#reclaim() : undefined;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, TCP_KEEPALIVE_MS);
    readDirectly(socket, (chunk: Buffer) => this.#arrived(chunk));
    socket.on("drain", () => this.#onDrain());
    socket.on("end", () => {
      this.resumeRead();
      this.#lost("the other end closed the connection");
    });
    socket.on("error", (error) => this.#lost(error.message || tlsReason(error)));
    socket.on("close", () => this.#onClose());
  }

  /** Attaches the connection. Call it once, right after creating the link and the connection. */
  start(connection: Connection<C, H>): void {
    this.#connection = connection;
    this.schedule();
  }

  /** Schedules a write of the connection's output for the end of this event loop turn. */
  readonly schedule = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#turn.schedule(this);
  };

  /** Processes the received chunks that had to wait for a later event loop turn. */
  resumeRead(): void {
    const { socket } = this;
    if (socket.destroyed) return;
    while (this.#unread.byteLength > 0) if (!this.receive(this.#unread.shift()!)) return;
    if (socket.isPaused() && socket.writableLength <= this.#options.limits.maxWriteBufferBytes) socket.resume();
  }

  /** Returns false if a part of the chunk has to wait for a later turn. */
  receive(chunk: Uint8Array): boolean {
    const { reads } = this.#turn;
    // Pass a plain Uint8Array view, because slicing a Buffer is slower.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    const used = this.#connection?.receive(bytes, this.#options.isPaced ? reads.isOverdue : undefined) ?? bytes.length;
    this.schedule();
    if (used === bytes.length) return true;
    if (!reads.enqueue(this, bytes.length - used)) return this.receive(bytes.subarray(used));
    this.#unread.unshift(bytes.subarray(used));
    return false;
  }

  flush(): void {
    this.#isScheduled = false;
    const { socket } = this;
    const connection = this.#connection;
    if (connection === undefined || socket.destroyed) return;
    const hasMore = connection.flush();
    const { out } = connection.sender;
    const minBytes = this.#queuedWrites > 0 && !connection.isDone ? MIN_QUEUED_WRITE_BYTES : 1;
    if (out.length >= minBytes && !this.#isEnded) this.#write(out.length, out.take());
    const unsent = socket.writableLength;
    const { maxWriteBufferBytes } = this.#options.limits;
    connection.sender.isBlocked = unsent * 2 > maxWriteBufferBytes;
    if (unsent > maxWriteBufferBytes) socket.pause();
    this.#countUnsent("waiting");
    if (connection.isDone) this.#end(connection);
    else if (hasMore && !connection.sender.isBlocked) this.schedule();
  }

  /** Closes the connection and destroys the socket at once. */
  destroy(why: string): void {
    this.#lost(why);
    this.socket.destroy();
  }

  #arrived(chunk: Buffer): void {
    const isWaiting = this.#unread.byteLength > 0;
    if (this.#isEnded || (!isWaiting && this.#turn.reads.admits(this, chunk.length))) return void this.receive(chunk);
    this.#unread.push(chunk);
    if (isWaiting) this.socket.pause();
  }

  #countUnsent(state: "waiting" | "progressed"): void {
    const { budget } = this.#options;
    const { writableLength, writableNeedDrain, destroyed } = this.socket;
    if (writableLength > 0 && writableNeedDrain && !destroyed) {
      this.#backlog ??= budget?.openBacklog(() => budget.close());
      // The buffers of the pool are, on average, only half full.
      return this.#backlog?.update(2 * writableLength + (this.#connection?.sender.out.length ?? 0), state);
    }
    this.#backlog?.release();
    this.#backlog = undefined;
  }

  #write(length: number, buffer: Uint8Array): void {
    if (this.socket.writableLength > 0) return this.#queueWrite(length, buffer);
    this.#reclaim();
    this.socket.write(buffer.subarray(0, length), this.#onWritten);
    this.#unsentBuffers.push(buffer);
    this.#reclaim();
  }

  #queueWrite(length: number, buffer: Uint8Array): void {
    this.#queuedWrites++;
    this.socket.write(buffer.subarray(0, length), () => {
      if (!this.socket.destroyed) this.#turn.pool.give(buffer);
      this.#countUnsent("progressed");
      if (--this.#queuedWrites > 0) return;
      this.#reclaim();
      this.schedule();
    });
  }

  /** Returns the written buffers to the pool. It does nothing while a write is pending and may still need them. */
  #reclaim(): void {
    if (this.socket.writableLength > 0) return;
    for (let buffer = this.#unsentBuffers.pop(); buffer !== undefined; buffer = this.#unsentBuffers.pop()) {
      this.#turn.pool.give(buffer);
    }
  }

  #onDrain(): void {
    this.#reclaim();
    this.#countUnsent("progressed");
    if (this.#connection === undefined) return;
    this.#connection.sender.isBlocked = false;
    if (this.socket.isPaused() && this.#unread.byteLength === 0) this.socket.resume();
    this.schedule();
  }

  /** Closes the socket after the last frames were written, and gives the peer some time to read them. */
  #end(connection: Connection<C, H>): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    connection.close({ code: ErrorCode.NoError, message: "drained" });
    this.#unread.clear();
    this.socket.resume();
    this.socket.end(() => this.#destroyIn(LINGER_MS));
    this.#destroyIn(this.#options.closesSoon ? LINGER_MS : CLOSE_TIMEOUT_MS);
  }

  #destroyIn(ms: number): void {
    clearTimeout(this.#linger);
    this.#linger = setTimeout(() => this.socket.destroy(), ms).unref();
  }

  #lost(message: string): void {
    this.#connection?.close({ code: ErrorCode.NoError, message });
    this.schedule();
  }

  #onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#linger);
    this.#lost("the socket was closed");
    this.#countUnsent("progressed");
    this.#options.onClosed(this.#connection?.reason ?? { code: ErrorCode.NoError, message: "the socket was closed" });
  }
}
