/**
 * Sends the response of a server's call: its headers, its messages or slices, and its status. `ServerCall` extends this
 * class instead of holding an instance, so that a call stays one object. That class decides when the call has ended.
 */
import { assert, concatBytes } from "@quorate/base";
import type { CallContext, Exchange } from "./call-context.ts";
import { GZIP, GzipResponses } from "./gzip.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Stream } from "./http2/stream.ts";
import { type Metadata, NO_METADATA } from "./metadata.ts";
import type { RequestHead } from "./request-head.ts";
import { GZIP_RESPONSE_HEAD, RESPONSE_HEAD, trailersOf, trailersOnly } from "./response-fields.ts";
import type { MethodOf } from "./server-method.ts";
import { OK, type Status, StatusCode } from "./status.ts";

const NO_FIELDS: readonly HeaderField[] = [];

/** `Call` is the type that the method's handler receives. */
export abstract class CallResponse<Res, Call> {
  /** What the call counts in a budget. The handler sets it, and it is released when the stream closes. */
  holding: { release(): void } | undefined = undefined;
  isHeadSent = false;
  protected readonly head: RequestHead<unknown>;
  protected readonly method: MethodOf<Call>;
  protected readonly stream: Stream<Exchange>;
  protected readonly context: CallContext;
  /** True once the call has ended. Later output is dropped. */
  protected finished = false;
  /** The bytes that `writeSlice` must still supply to complete a sliced response. */
  protected sliceBytesLeft = 0;
  /** What the handler has set with `keep`. */
  protected keptBytes = 0;
  /** The queued bytes that other calls may share, and that the handler counts. */
  protected sharedBytes = 0;
  /** Compresses the responses to compressed requests. */
  protected gzipResponses: GzipResponses<Exchange> | undefined = undefined;
  #trailers: readonly HeaderField[] = NO_FIELDS;
  #slicedStatus: Status = OK;

  constructor(head: RequestHead<unknown>, method: MethodOf<Call>, stream: Stream<Exchange>, context: CallContext) {
    this.head = head;
    this.method = method;
    this.stream = stream;
    this.context = context;
  }

  /** Exempts the call from the limit on running calls. */
  abstract settle(): void;

  /** Marks the call as finished, and returns whether the handler's response should still be sent. */
  protected abstract mayFinish(code: StatusCode): boolean;

  /** Bytes that wait to be sent on this call. */
  get queuedBytes(): number {
    return this.stream.queuedBytes + (this.gzipResponses?.queuedBytes ?? 0);
  }

  /** @internal */
  get extraBytes(): number {
    return this.keptBytes + (this.gzipResponses?.queuedBytes ?? 0) - this.sharedBytes;
  }

  /**
   * Sets how much memory the handler keeps for responses that it has not yet written. It counts as unread until the
   * call ends.
   */
  keep(byteLength: number): void {
    if (this.finished || byteLength === this.keptBytes) return;
    this.keptBytes = byteLength;
    this.context.responses.update(this.stream);
  }

  /** Sends the single response of a call. It is never deferred for a slow client, because the work is already done. */
  respond(response: Res): void {
    assert(!this.method.descriptor.isServerStreaming, "respond needs a unary response");
    if (this.finished) return this.settle();
    const bytes = this.method.descriptor.encodeResponse(response);
    this.method.observer?.sent(bytes.length);
    this.#sendHead();
    this.mayFinish(StatusCode.OK);
    this.#put(bytes);
    this.#end(trailersOf(OK, this.#trailers));
  }

  /**
   * Begins an encoded response of `byteLength` bytes that is built in slices, over several turns. `writeSlice` adds
   * them in order. The last slice ends the call. Until then, `fail` can still end the call with an error. The handler
   * must set `onDrain` to write more, and `onCancel` to drop the rest. The response is never compressed.
   * @param ownsSlices the call owns the slices, and frees each when it is sent.
   */
  respondSliced(byteLength: number, ownsSlices = false): void {
    assert(!this.method.descriptor.isServerStreaming, "respondSliced needs a unary response");
    assert(this.sliceBytesLeft === 0 && byteLength > 0, "a sliced response begins once, and is not empty");
    if (this.finished) return this.settle();
    this.sliceBytesLeft = byteLength;
    this.method.observer?.sent(byteLength);
    this.#sendHead();
    this.context.connection.sender.sliced(this.stream, byteLength, ownsSlices);
    this.context.responses.unreserve(this.stream);
  }

  /**
   * Appends bytes to the response that `respondSliced` began. The bytes are not copied and must not change. Returns
   * false if the next slice should wait for `onDrain`. Also returns false once the call has finished.
   */
  writeSlice(bytes: Uint8Array): boolean {
    if (this.finished) {
      this.settle();
      return false;
    }
    assert(bytes.length <= this.sliceBytesLeft, "slices are as long as respondSliced promised");
    const { sender } = this.context.connection;
    const hasCapacity = sender.slice(this.stream, bytes);
    this.sliceBytesLeft -= bytes.length;
    if (this.sliceBytesLeft > 0) return hasCapacity;
    this.mayFinish(this.#slicedStatus.code);
    this.#end(trailersOf(this.#slicedStatus, this.#trailers));
    return false;
  }

  /**
   * Makes the last slice end the call with an error. Returns true unless the call has finished. `fail` would end it at
   * once, but after half a message, clients report a broken stream instead of the status.
   */
  failSliced(code: StatusCode, message: string): boolean {
    this.#slicedStatus = { code, message };
    return !this.finished;
  }

  /**
   * Sends one message of a response stream.
   * @returns false if further messages should wait for `onDrain`. This message is sent in any case.
   */
  write(response: Res): boolean {
    return this.writeBytes(this.method.descriptor.encodeResponse(response));
  }

  /** Like `write`, for an encoded message that many calls may share. `bytes` is not copied and must not change. */
  writeBytes(bytes: Uint8Array): boolean {
    assert(this.method.descriptor.isServerStreaming, "write belongs to a server that streams");
    if (this.finished) return false;
    this.#sendHead();
    this.method.observer?.sent(bytes.length);
    const hasCapacity = this.#put(bytes);
    this.context.responses.unreserve(this.stream);
    return hasCapacity;
  }

  /**
   * Like `writeBytes`, for a message that consists of the first `headBytes` bytes of `head`, followed by `body`. `head`
   * is copied. `body` is not copied, and may be shared by many calls, so the handler must count it while it is queued.
   */
  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array): boolean {
    assert(this.method.descriptor.isServerStreaming, "write belongs to a server that streams");
    if (this.finished) return false;
    this.#sendHead();
    this.method.observer?.sent(headBytes + body.length);
    if (this.gzipResponses !== undefined) return this.#put(concatBytes([head.subarray(0, headBytes), body]));
    this.sharedBytes += body.length;
    const hasCapacity = this.context.connection.sender.messageParts(this.stream, head, headBytes, body);
    if (hasCapacity) this.sharedBytes = 0;
    return hasCapacity;
  }

  /** Ends a stream of responses with status OK. */
  end(): void {
    assert(this.method.descriptor.isServerStreaming, "end belongs to a server that streams");
    if (!this.finished) this.#sendHead();
    if (this.mayFinish(StatusCode.OK)) this.#end(trailersOf(OK, this.#trailers));
  }

  /** Sends the response headers now, with metadata. By default they are sent with the first message. */
  sendHead(metadata: Metadata = NO_METADATA): void {
    if (this.finished) return;
    assert(!this.isHeadSent, "the head is sent once");
    this.#putHead(metadata.fields);
  }

  /** Sets the metadata that is sent in the trailers, whether the call succeeds or fails. */
  setTrailers(metadata: Metadata): void {
    this.#trailers = metadata.fields;
  }

  protected sendStatus(status: Status): void {
    if (this.stream.isClosed || this.stream.isLocalClosed) return;
    if (this.isHeadSent) this.#end(trailersOf(status, this.#trailers));
    else this.context.connection.sender.headers(this.stream, trailersOnly(200, status, this.#trailers), true);
  }

  /** Like `sendStatus`, but ahead of the queued responses, which are discarded. */
  protected sendStatusInstead(status: Status): void {
    if (this.stream.isClosed) return;
    const { sender } = this.context.connection;
    sender.queue.forget(this.stream);
    sender.headers(this.stream, trailersOf(status, NO_FIELDS), true);
  }

  #sendHead(): void {
    if (!this.isHeadSent) this.#putHead(NO_FIELDS);
  }

  #putHead(more: readonly HeaderField[]): void {
    const { connection, gzip } = this.context;
    this.isHeadSent = true;
    const isGzip = this.head.encoding === GZIP;
    if (isGzip) this.gzipResponses = new GzipResponses(gzip, connection.sender, this.stream);
    const fields = isGzip ? GZIP_RESPONSE_HEAD : RESPONSE_HEAD;
    connection.sender.headers(this.stream, more.length === 0 ? fields : [...fields, ...more], false);
  }

  /** Sends one message. Returns false if further messages should wait for `onDrain`. */
  #put(bytes: Uint8Array): boolean {
    if (this.gzipResponses === undefined) return this.context.connection.sender.message(this.stream, bytes, false);
    this.gzipResponses.put(bytes);
    this.context.responses.update(this.stream);
    return false;
  }

  #end(trailers: readonly HeaderField[]): void {
    if (this.gzipResponses === undefined) this.context.connection.sender.end(this.stream, trailers);
    else this.gzipResponses.put(trailers);
  }
}
