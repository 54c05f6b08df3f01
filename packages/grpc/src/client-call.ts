/**
 * The client side of one call. It ends exactly once, with the server's status or with one of ours: for a deadline, a
 * cancellation, a lost connection, or a malformed response.
 *
 *     waiting (no free stream) --> open --> status
 */
import { assert, ChunkQueue } from "@quorate/base";
import { type Deadline, type Deadlines, newDeadline } from "./deadlines.ts";
import type { HeaderList } from "./hpack/decoder.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Connection } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import { MessageReader } from "./message-reader.ts";
import { type Metadata, NO_METADATA } from "./metadata.ts";
import type { MethodDescriptor } from "./method.ts";
import { parseResponseHead, type ResponseHead, statusOfHttp } from "./response-head.ts";
import { codeOfReset, EXPIRED, type Status, StatusCode } from "./status.ts";

export type ClientConnectionCore = Connection<ClientCall<never, unknown>, ResponseHead>;

/** The events of a call, in this order. `onStatus` is always called, and always last. */
export type CallListener<Res> = {
  readonly onHead?: (metadata: Metadata) => void;
  /**
   * Receives the length of each message before its bytes. If it returns true, `onMessage` gets the message in slices,
   * which makes sense only for a method whose responses are raw bytes.
   */
  readonly onLength?: (byteLength: number) => boolean;
  readonly onMessage: (response: Res) => void;
  /** Called when all messages that `write` queued have been sent. */
  readonly onDrain?: () => void;
  readonly onStatus: (status: Status, trailers: Metadata) => void;
};

export type ClientCallContext = {
  readonly connection: ClientConnectionCore;
  readonly deadlines: Deadlines;
  readonly maxReceiveBytes: number;
};

const MAX_HTTP_INFORMATIONAL = 199;
/** The limit on messages that are buffered before the stream opens. `write` returns false for each of them. */
const MAX_EARLY_MESSAGES = 1_000;

export class ClientCall<Req = unknown, Res = unknown> {
  readonly #descriptor: MethodDescriptor<Req, Res>;
  readonly #listener: CallListener<Res>;
  #context: ClientCallContext;
  readonly #fields: readonly HeaderField[];
  #stream: Stream<ClientCall<never, unknown>> | undefined;
  #deadline: Deadline | undefined;
  /** Messages that wait for the stream to be opened. */
  #early: Uint8Array[] | undefined;
  #writeEnded = false;
  #reader: MessageReader | undefined;
  /** Whether `onLength` has seen the current message, and how many of its bytes are still to come as slices. */
  #isAnnounced = false;
  #sliceBytesLeft = 0;
  #head: ResponseHead | undefined;
  #isSettled = false;
  #isRefused = false;
  #isPaused = false;
  /** True while `resume` delivers messages, whose listener may call it again. */
  #isResuming = false;
  /** The bytes that arrived during a pause. The window of the stream bounds them. */
  readonly #held = new ChunkQueue();
  #heldEnd: (() => void) | undefined;

  constructor(
    descriptor: MethodDescriptor<Req, Res>,
    fields: readonly HeaderField[],
    listener: CallListener<Res>,
    context: ClientCallContext,
  ) {
    this.#descriptor = descriptor;
    this.#fields = fields;
    this.#listener = listener;
    this.#context = context;
  }

  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** True if the server has not processed the call and never will, so that it is safe to retry elsewhere. */
  get isUnseen(): boolean {
    return this.#stream === undefined || this.#isRefused;
  }

  /** Bytes that wait to be sent. */
  get queuedBytes(): number {
    return this.#stream?.queuedBytes ?? 0;
  }

  /** Bytes that have arrived during a pause, and wait for `resume`. */
  get heldBytes(): number {
    return this.#held.byteLength;
  }

  /** Sends one message. Returns false if the caller should wait for `onDrain` before it writes more. */
  write(request: Req): boolean {
    assert(!this.#writeEnded, "write comes before end");
    if (this.#isSettled) return false;
    const bytes = this.#descriptor.encodeRequest(request);
    if (this.#stream !== undefined) return this.#context.connection.sender.message(this.#stream, bytes, false);
    this.#early ??= [];
    if (this.#early.push(bytes) > MAX_EARLY_MESSAGES)
      this.#giveUp({ code: StatusCode.ResourceExhausted, message: "grpc: too many messages wait for the connection" });
    return false;
  }

  /** Ends the stream of requests. */
  end(): void {
    if (this.#writeEnded) return;
    this.#writeEnded = true;
    if (this.#stream !== undefined && !this.#isSettled) this.#context.connection.sender.end(this.#stream, []);
  }

  /** Sends the single request of a call without client streaming. */
  send(request: Req): void {
    if (this.#isSettled) return;
    const bytes = this.#descriptor.encodeRequest(request);
    this.#writeEnded = true;
    if (this.#stream !== undefined) this.#context.connection.sender.message(this.#stream, bytes, true);
    else this.#early = [bytes];
  }

  /** Cancels the call: it ends with Canceled. */
  cancel(message = "context canceled"): void {
    this.#giveUp({ code: StatusCode.Canceled, message });
  }

  /** Delivers no messages until `resume`. The server blocks once its window is used up. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (this.#isResuming) return;
    this.#isResuming = true;
    try {
      while (!this.#isPaused && this.#held.byteLength > 0) {
        const bytes = this.#held.shift()!;
        this.#read(bytes, 0, bytes.length);
      }
    } finally {
      this.#isResuming = false;
    }
    if (this.#isPaused) return;
    const end = this.#heldEnd;
    this.#heldEnd = undefined;
    end?.();
  }

  /** @internal Starts the call on `stream`. The stream need not belong to the connection that created the call. */
  open(stream: Stream<ClientCall<never, unknown>>, context: ClientCallContext): void {
    this.#stream = stream;
    this.#context = context;
    const { sender } = context.connection;
    sender.headers(stream, this.#fields, false);
    const early = this.#early ?? [];
    this.#early = undefined;
    early.forEach((bytes, i) => void sender.message(stream, bytes, this.#writeEnded && i === early.length - 1));
    if (this.#writeEnded && early.length === 0) sender.end(stream, []);
    if (early.length > 0 && stream.queuedBytes === 0) this.#listener.onDrain?.();
  }

  /** @internal */
  expireAt(dueAtMs: number): void {
    const expire = (): void => this.#giveUp(EXPIRED);
    this.#deadline = newDeadline(dueAtMs, expire);
    this.#context.deadlines.add(this.#deadline);
  }

  /** @internal */
  onHeaders(list: HeaderList<ResponseHead>, isEnd: boolean): void {
    const head = list.parsed ?? parseResponseHead(list);
    list.parsed = head;
    const isTrailers = this.#head !== undefined;
    const isInformational = !isTrailers && Number(head.httpStatus) <= MAX_HTTP_INFORMATIONAL;
    if (head.isMalformed || isTrailers !== (head.httpStatus === undefined) || (isTrailers && !isEnd)) {
      this.#giveUp({ code: StatusCode.Internal, message: "malformed response headers" }, ErrorCode.ProtocolError);
      return;
    }
    if (isInformational && !isEnd) return;
    if (isEnd) {
      this.#whenRead(() => this.#onEnd(head));
      return;
    }
    this.#head = head;
    if (head.httpStatus !== "200" || !head.isGrpc) this.#giveUp(statusOfHttp(head));
    else this.#listener.onHead?.(head.metadata);
  }

  /** @internal */
  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (this.#head === undefined) {
      this.#giveUp({ code: StatusCode.Internal, message: "response without headers" }, ErrorCode.ProtocolError);
      return;
    }
    if (this.#isPaused && end > start) this.#held.push(bytes.slice(start, end));
    else if (end > start) this.#read(bytes, start, end);
    const head = this.#head;
    if (isEnd) this.#whenRead(() => this.#onEnd(head));
  }

  /** @internal Handles a reset of the stream. If the whole connection was lost, `lost` is the error message. */
  onReset(code: ErrorCode, lost: string | undefined): void {
    if (lost !== undefined) {
      this.settle({ code: StatusCode.Unavailable, message: lost }, NO_METADATA);
      return;
    }
    this.#isRefused = code === ErrorCode.RefusedStream;
    const message = `stream terminated by RST_STREAM with error code: ${nameOf(code)}`;
    this.settle({ code: codeOfReset(code), message }, NO_METADATA);
  }

  /** @internal The server accepts no more calls, and has not processed this one. */
  onRefused(lost: string): void {
    this.#isRefused = true;
    this.settle({ code: StatusCode.Unavailable, message: lost }, NO_METADATA);
  }

  /** @internal */
  onDrained(): void {
    if (!this.#isSettled) this.#listener.onDrain?.();
  }

  /** @internal Ends the call and reports its status to the listener, without notifying the server. */
  settle(status: Status, trailers: Metadata): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#held.clear();
    this.#heldEnd = undefined;
    this.#early = undefined;
    if (this.#deadline !== undefined) this.#context.deadlines.remove(this.#deadline);
    this.#listener.onStatus(status, trailers);
  }

  #giveUp(status: Status, code: ErrorCode = ErrorCode.Cancel): void {
    if (this.#isSettled) return;
    if (this.#stream !== undefined) this.#context.connection.cancel(this.#stream, code);
    this.settle(status, NO_METADATA);
  }

  /** Handles the trailers, or a Trailers-Only response. */
  #onEnd(head: ResponseHead): void {
    if (this.#isSettled) return;
    // A server may give up in the middle of a message, and its error then says why.
    const isCut = this.#reader !== undefined && (head.status?.code ?? StatusCode.OK) === StatusCode.OK;
    const status =
      head.status !== undefined && !isCut
        ? head.status
        : isCut
          ? { code: StatusCode.Internal, message: "unexpected EOF" }
          : statusOfHttp(this.#head ?? head);
    // The server has ended the call and needs no further requests, so reset the stream if we are still sending.
    if (this.#stream !== undefined && !this.#stream.isLocalClosed)
      this.#context.connection.cancel(this.#stream, ErrorCode.NoError);
    this.settle(status, head.metadata);
  }

  /** Calls `end` once all data that was buffered during a pause has been delivered. */
  #whenRead(end: () => void): void {
    if (this.#isPaused && this.#held.byteLength > 0) this.#heldEnd = end;
    else end();
  }

  #read(bytes: Uint8Array, start: number, end: number): void {
    const options = {
      maxMessageBytes: this.#context.maxReceiveBytes,
      encoding: this.#head?.encoding,
      acceptsGzip: false,
    };
    this.#reader ??= new MessageReader(options);
    let at = start;
    let stop = end;
    while (!this.#isSettled) {
      if (this.#isPaused) {
        // Held bytes are our own copy already. Copying their rest after each message would take quadratic time.
        this.#held.unshift(this.#isResuming ? bytes.subarray(at, end) : bytes.slice(at, end));
        stop = at;
        break;
      }
      if (this.#sliceBytesLeft > 0 || (this.#listener.onLength !== undefined && !this.#isAnnounced)) {
        if (at === end) break;
        at = this.#readInSlices(this.#reader, bytes, at, end);
        continue;
      }
      const next = this.#reader.next(bytes, at, end);
      if (next.kind === "message") {
        at = next.at;
        this.#isAnnounced = false;
        this.#onMessage(next.bytes);
        continue;
      }
      if (next.kind === "error") this.#giveUp(next.status);
      break;
    }
    if (this.#reader.isBetween) this.#reader = undefined;
    if (this.#stream !== undefined && !this.#isSettled && stop > start)
      this.#context.connection.consume(this.#stream, stop - start);
  }

  /** Announces the next message, or delivers its next slice. Returns the position after the bytes that it has used. */
  #readInSlices(reader: MessageReader, bytes: Uint8Array, at: number, end: number): number {
    if (this.#sliceBytesLeft === 0) {
      const after = reader.readPrefix(bytes, at, end);
      const { announcedBytes } = reader;
      this.#isAnnounced = reader.hasPrefix;
      if (announcedBytes && this.#listener.onLength?.(announcedBytes) === true) this.#sliceBytesLeft = announcedBytes;
      return after;
    }
    const length = Math.min(this.#sliceBytesLeft, end - at);
    this.#sliceBytesLeft -= length;
    if (this.#sliceBytesLeft === 0) {
      reader.skip();
      this.#isAnnounced = false;
    }
    this.#onMessage(bytes.slice(at, at + length));
    return at + length;
  }

  #onMessage(bytes: Uint8Array): void {
    let response: Res;
    try {
      response = this.#descriptor.decodeResponse(bytes);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      this.#giveUp({ code: StatusCode.Internal, message: `grpc: failed to unmarshal the received message: ${why}` });
      return;
    }
    this.#listener.onMessage(response);
  }
}

/** The name of an HTTP/2 error code as grpc-go prints it: "PROTOCOL_ERROR". */
function nameOf(code: ErrorCode): string {
  const entry = Object.entries(ErrorCode).find(([, value]) => value === code);
  return entry === undefined ? `unknown error code ${code}` : entry[0].replace(/(?!^)([A-Z])/g, "_$1").toUpperCase();
}
