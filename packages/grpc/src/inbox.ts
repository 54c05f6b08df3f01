/**
 * Buffers the request messages of a call when they cannot be delivered at once. That happens if a message spans several
 * frames, if it is compressed, if the handler has paused, or if the turn's time is over. Most calls need no inbox.
 */
import { ChunkQueue, isBytes } from "@quorate/base";
import type { DropJob, GzipQueue } from "./gzip-queue.ts";
import { MessageReader, type MessageReaderOptions } from "./message-reader.ts";
import type { Pace } from "./read-scheduler.ts";
import { type Status, StatusCode } from "./status.ts";

/** The call to which an inbox delivers its messages. */
export interface Recipient {
  readonly isFinished: boolean;
  takeMessage(bytes: Uint8Array, isCompressed: boolean): void;
  takeEnd(): void;
  refuse(status: Status): void;
  /** Returns `count` bytes to the stream's window. */
  used(count: number): void;
  /** Reports that the number of bytes buffered in the inbox has changed by `change`. */
  held(change: number): void;
}

export type InboxOptions = MessageReaderOptions & {
  /** If set, the inbox inflates compressed messages, one at a time. Otherwise it delivers them compressed. */
  readonly gzip: GzipQueue | undefined;
  readonly pace: Pace;
};

export class Inbox {
  readonly #recipient: Recipient;
  readonly #options: InboxOptions;
  readonly #reader: MessageReader;
  /** Unread bytes, in order. The window of the stream bounds them. */
  readonly #unread = new ChunkQueue();
  #heldBytes = 0;
  #isPaused = false;
  #isBlocked = false;
  #isInflating = false;
  #dropInflation: DropJob | undefined;
  /** True while the next message waits for a later turn of the event loop. One frame can have thousands. */
  #isPostponed = false;
  #isReading = false;
  #hasEnd = false;

  constructor(recipient: Recipient, options: InboxOptions) {
    this.#recipient = recipient;
    this.#options = options;
    this.#reader = new MessageReader(options);
  }

  push(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (isEnd) this.#hasEnd = true;
    // Keep a copy, because the handler may be slow and the socket's chunk also holds the data of other calls.
    if (this.#isSuspended || this.#unread.byteLength > 0) this.#keep(bytes.slice(start, end));
    else this.#read(bytes, start, end, false);
    this.#deliverEnd();
  }

  /** Stops delivery while the client is not reading its responses. This is independent of `pause` and `resume`. */
  block(isBlocked: boolean): void {
    this.#isBlocked = isBlocked;
    if (!isBlocked) this.#deliverUnread();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliverUnread();
  }

  /** Drops all unread data, because the call has ended. */
  close(): void {
    this.#unread.clear();
    this.#dropInflation?.();
    this.#account(-this.#heldBytes);
  }

  get #isSuspended(): boolean {
    return this.#isPaused || this.#isBlocked || this.#isInflating || this.#isPostponed;
  }

  #deliverUnread(): void {
    if (this.#isReading) return;
    while (!this.#isSuspended && this.#unread.byteLength > 0) {
      const bytes = this.#unread.shift()!;
      this.#account(-bytes.length);
      this.#read(bytes, 0, bytes.length, true);
    }
    this.#deliverEnd();
  }

  /** Delivers the messages in [start, end). If `isOurs`, the inbox owns `bytes` and can keep them without a copy. */
  #read(bytes: Uint8Array, start: number, end: number, isOurs: boolean): void {
    const recipient = this.#recipient;
    const before = this.#reader.heldBytes;
    let at = start;
    this.#isReading = true;
    while (!recipient.isFinished && !this.#isSuspended) {
      const next = this.#reader.next(bytes, at, end);
      if (next.kind === "more") {
        at = end;
        break;
      }
      if (next.kind === "error") recipient.refuse(next.status);
      else {
        at = next.at;
        this.#take(next.bytes, next.isCompressed);
        if (!this.#isSuspended && (at < end || this.#unread.byteLength > 0)) this.#postponeIfOverdue();
      }
    }
    this.#isReading = false;
    if (recipient.isFinished) return;
    this.#account(this.#reader.heldBytes - before);
    if (at > start) recipient.used(at - start);
    if (at === end) return;
    // Delivery stopped within this chunk, so put the rest at the front of the queue.
    const rest = isOurs ? bytes.subarray(at, end) : bytes.slice(at, end);
    this.#unread.unshift(rest);
    this.#account(rest.length);
  }

  #postponeIfOverdue(): void {
    const { pace } = this.#options;
    if (!pace.isOverdue()) return;
    this.#isPostponed = true;
    pace.later(() => {
      this.#isPostponed = false;
      this.#deliverUnread();
    });
  }

  #take(bytes: Uint8Array, isCompressed: boolean): void {
    const { gzip, maxMessageBytes } = this.#options;
    if (!isCompressed || gzip === undefined) return this.#recipient.takeMessage(bytes, isCompressed);
    this.#isInflating = true;
    this.#account(bytes.length);
    this.#dropInflation = gzip.inflate(bytes, maxMessageBytes, (result) => {
      this.#isInflating = false;
      this.#dropInflation = undefined;
      if (this.#recipient.isFinished) return;
      this.#account(-bytes.length);
      if (isBytes(result)) this.#recipient.takeMessage(result, false);
      else this.#recipient.refuse(result);
      this.#deliverUnread();
    });
  }

  #deliverEnd(): void {
    if (!this.#hasEnd || this.#isSuspended || this.#unread.byteLength > 0 || this.#recipient.isFinished) return;
    this.#hasEnd = false;
    if (this.#reader.isBetween) this.#recipient.takeEnd();
    else this.#recipient.refuse({ code: StatusCode.Internal, message: "unexpected EOF" });
  }

  #keep(bytes: Uint8Array): void {
    this.#unread.push(bytes);
    this.#account(bytes.length);
  }

  #account(change: number): void {
    if (change === 0) return;
    this.#heldBytes += change;
    this.#recipient.held(change);
  }
}
