/**
 * One call as its server sees it, from the head of the request to the trailers of the answer. It ends exactly once: by `respond`, `end` or
 * `fail`, by its deadline, or because the client is gone; whatever comes later is dropped.
 *
 *     handler --respond/end/fail--> finished
 *     client RST, deadline, connection lost --> cancelled (onCancel) --> finished
 */
import { assert } from "@quorate/base";
import type { CallContext } from "./call-context.ts";
import { type Deadline, newDeadline } from "./deadlines.ts";
import type { Exchange } from "./exchange.ts";
import { GZIP, GzipAnswers } from "./gzip.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import { Inbox, type Recipient } from "./inbox.ts";
import { type Metadata, NO_METADATA } from "./metadata.ts";
import { areTrailersLegal, type RequestHead } from "./request-head.ts";
import { ANSWER_HEAD, GZIP_ANSWER_HEAD, trailersOf, trailersOnly } from "./response-fields.ts";
import type { MethodOf } from "./server-method.ts";
import { OK, type Status, StatusCode } from "./status.ts";
import { LARGE_ANSWER_BYTES, SMALL_ANSWER_BYTES, type Waiting } from "./workload.ts";

const PREFIX_BYTES = 5;
/** A request up to this is no more than what the call costs anyway. */
const LITTLE_REQUEST_BYTES = 1024;
/** Of answers that a client does not take; it is not listened to until it does. */
const MAX_IGNORED_BYTES = 1024 * 1024;
/** What one answer counts for at most: one of a gigabyte, which goes out in slices, does not keep all others waiting. */
const MAX_RESERVED_BYTES = 4 * 1024 * 1024;
const GO_DEADLINE = "context deadline exceeded";

export class ServerCall<Req = unknown, Res = unknown> implements Exchange, Recipient, Waiting {
  /** A message of a client that streams. Set by the handler; messages wait while the call is paused. */
  onMessage: ((request: Req) => void) | undefined = undefined;
  /** The client sent its last message. */
  onEnd: (() => void) | undefined = undefined;
  /** The client is gone or the deadline passed: stop working. A call without it counts as working until it answers. */
  onCancel: (() => void) | undefined = undefined;
  /** What `write` queued has gone. */
  onDrain: (() => void) | undefined = undefined;
  /** Who calls, as the handler sees it: it is the handler's to set, and nothing here reads it. */
  client: unknown = undefined;
  readonly #head: RequestHead<unknown>;
  readonly #method: MethodOf<ServerCall>;
  readonly #stream: Stream<Exchange>;
  readonly #context: CallContext;
  #deadline: Deadline | undefined = undefined;
  #inbox: Inbox | undefined = undefined;
  /** The one request of a client that does not stream. */
  #request: Uint8Array | undefined = undefined;
  #requestBytes = 0;
  #isCompressed = false;
  /** A handler works on the request, whoever waits for it. */
  #isRunning = false;
  /** The method's observer heard of the call. */
  #observed = false;
  /** What the observer wants to hear again at the end. */
  #started = 0;
  #headSent = false;
  #finished = false;
  #cancelled = false;
  #trailers: readonly HeaderField[] = NO_FIELDS;
  /** Octets of an answer in slices that are still to come. */
  #sliceBytesLeft = 0;
  /** Of an answer that is made, or will be, what counts as waiting for the client. */
  #reservedBytes = 0;
  /** Compresses the answers to compressed requests. */
  #gzipAnswers: GzipAnswers<Exchange> | undefined = undefined;

  constructor(
    head: RequestHead<unknown>,
    method: MethodOf<ServerCall>,
    stream: Stream<Exchange>,
    context: CallContext,
  ) {
    this.#head = head;
    this.#method = method;
    this.#stream = stream;
    this.#context = context;
    if (head.timeoutMs === Number.POSITIVE_INFINITY) return;
    this.#deadline = newDeadline(context.now() + head.timeoutMs, () => this.#expire());
    context.deadlines.add(this.#deadline);
  }

  get path(): string {
    return this.#head.path;
  }

  get authority(): string {
    return this.#head.authority;
  }

  get metadata(): Metadata {
    return this.#head.metadata;
  }

  /** What the host said of the other end when it made the connection. */
  get peer(): unknown {
    return this.#context.peer;
  }

  /** Monotonic milliseconds; Infinity without a deadline. */
  get deadlineMs(): number {
    return this.#deadline?.dueAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** Nobody waits for the answer any more. */
  get isCancelled(): boolean {
    return this.#cancelled;
  }

  get isFinished(): boolean {
    return this.#finished;
  }

  /** Octets that wait to be sent on this call. */
  get queuedBytes(): number {
    return this.#stream.queuedBytes + (this.#gzipAnswers?.queuedBytes ?? 0);
  }

  /** The call is in its stream's hands: hands it to a handler that takes streams. */
  open(): void {
    const { onCall, observer } = this.#method;
    if (onCall === undefined) return;
    this.#observed = true;
    this.#started = observer?.started() ?? 0;
    onCall(this as unknown as ServerCall);
  }

  /** Answers a call whose server sends one message. However much waits for the client, it is sent: what was done is told. */
  respond(response: Res): void {
    assert(!this.#method.descriptor.isServerStreaming, "respond answers a call with one message");
    if (this.#finished) return this.#settle();
    const bytes = this.#method.descriptor.encodeResponse(response);
    this.#method.observer?.sent(bytes.length);
    this.#sendHead();
    this.#mayFinish(StatusCode.OK);
    this.#put(bytes);
    this.#end(trailersOf(OK, this.#trailers));
  }

  /**
   * For reads, which can be made again: whether an answer of `byteLength` octets has to wait, because much waits for this client already.
   * It is to be dropped then, and `again` is called when there is room. So a client that asks for much at once costs what it takes.
   */
  waitsForRoom(byteLength: number, again: () => void): boolean {
    const { workload } = this.#context;
    if (this.#finished || byteLength <= SMALL_ANSWER_BYTES || this.#reservedBytes > 0) return false;
    if (!workload.defersRead(byteLength)) {
      if (byteLength > LARGE_ANSWER_BYTES) this.#reserve(byteLength);
      return false;
    }
    workload.waitToRead(this, () => {
      this.#reserve(byteLength);
      again();
    });
    return true;
  }

  /**
   * Begins an answer of `byteLength` octets, the encoded response message, that is made in slices so that no turn has to make all of it.
   * `writeSlice` brings them in order; the one that completes the message ends the call, `fail` before it ends it with that error.
   *
   *     const next = () => { if (call.writeSlice(makeSlice())) runNextTurn(next); };
   *     call.onDrain = next;                  // what was written has gone: room for more
   *     call.onCancel = () => dropTheRest();  // nobody waits for it
   *     call.respondSliced(byteLength);
   *     next();
   * @param areGiven nobody looks at a slice again: its memory goes back when it is sent.
   */
  respondSliced(byteLength: number, areGiven = false): void {
    assert(!this.#method.descriptor.isServerStreaming, "respondSliced answers a call with one message");
    assert(this.#sliceBytesLeft === 0 && byteLength > 0, "an answer in slices begins once, and is not empty");
    if (this.#finished) return this.#settle();
    this.#sliceBytesLeft = byteLength;
    this.#method.observer?.sent(byteLength);
    this.#sendHead();
    this.#context.connection.sender.sliced(this.#stream, byteLength, areGiven);
  }

  /**
   * The next octets of the answer that `respondSliced` began. They are not copied and must not change.
   * @returns false when the next slice should wait for `onDrain`, and when no more are wanted: all are there, or `isFinished`.
   */
  writeSlice(bytes: Uint8Array): boolean {
    if (this.#finished) {
      this.#settle();
      return false;
    }
    assert(bytes.length <= this.#sliceBytesLeft, "slices are as long as respondSliced promised");
    const { sender } = this.#context.connection;
    const hasRoom = sender.slice(this.#stream, bytes);
    this.#sliceBytesLeft -= bytes.length;
    if (this.#sliceBytesLeft > 0) return hasRoom;
    this.#mayFinish(StatusCode.OK);
    this.#end(trailersOf(OK, this.#trailers));
    return false;
  }

  /**
   * Sends one message of a server that streams.
   * @returns false when more should wait for `onDrain`; the message is sent all the same.
   */
  write(response: Res): boolean {
    return this.writeBytes(this.#method.descriptor.encodeResponse(response));
  }

  /** `write` of a message that was encoded before, once for many calls. It is not copied and must not change. */
  writeBytes(bytes: Uint8Array): boolean {
    assert(this.#method.descriptor.isServerStreaming, "write belongs to a server that streams");
    if (this.#finished) return false;
    this.#sendHead();
    this.#method.observer?.sent(bytes.length);
    return this.#put(bytes);
  }

  /**
   * `writeBytes` of a message in two parts: the first `headBytes` octets of `head`, which are copied, and `body`, which is not and may be
   * shared by many calls.
   */
  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array): boolean {
    assert(this.#method.descriptor.isServerStreaming, "write belongs to a server that streams");
    if (this.#finished) return false;
    this.#sendHead();
    this.#method.observer?.sent(headBytes + body.length);
    if (this.#gzipAnswers !== undefined) {
      const whole = new Uint8Array(headBytes + body.length);
      whole.set(head.subarray(0, headBytes));
      whole.set(body, headBytes);
      return this.#put(whole);
    }
    return this.#context.connection.sender.messageParts(this.#stream, head, headBytes, body);
  }

  /** Ends a stream of messages well. */
  end(): void {
    assert(this.#method.descriptor.isServerStreaming, "end belongs to a server that streams");
    if (!this.#finished) this.#sendHead();
    if (this.#mayFinish(StatusCode.OK)) this.#end(trailersOf(OK, this.#trailers));
  }

  /** Ends the call with an error. */
  fail(code: StatusCode, message: string): void {
    if (this.#mayFinish(code)) this.#sendStatus({ code, message });
  }

  /** Sends the head now, with metadata; without this it goes out with the first message. */
  sendHead(metadata: Metadata = NO_METADATA): void {
    if (this.#finished) return;
    assert(!this.#headSent, "the head is sent once");
    this.#putHead(metadata.fields);
  }

  /** Metadata that goes with the status, whatever that will be. */
  setTrailers(metadata: Metadata): void {
    this.#trailers = metadata.fields;
  }

  /** Takes no messages until `resume`; the client is held up once its window is used up. */
  pause(): void {
    this.#openInbox().pause();
  }

  resume(): void {
    this.#inbox?.resume();
  }

  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (this.#finished) return;
    if (this.#inbox === undefined) {
      const length = end - start;
      const isWhole =
        length >= PREFIX_BYTES && bytes[start] === 0 && lengthAt(bytes, start + 1) === length - PREFIX_BYTES;
      if (isWhole && length - PREFIX_BYTES <= this.#context.maxReceiveBytes) {
        this.takeMessage(bytes.subarray(start + PREFIX_BYTES, end), false);
        if (!this.#finished) this.used(length);
        if (isEnd) this.#onRemoteEnd();
        return;
      }
      if (length === 0 && isEnd) return this.takeEnd();
    }
    this.#openInbox().push(bytes, start, end, isEnd);
  }

  onTrailers(fields: readonly HeaderField[]): void {
    if (areTrailersLegal(fields)) this.#onRemoteEnd();
    else this.#context.connection.fault(this.#stream, ErrorCode.ProtocolError);
  }

  onReset(_code: ErrorCode, _isByPeer: boolean): void {
    if (!this.#finished) this.#cancel(StatusCode.Canceled);
  }

  onDrained(): void {
    if (this.#finished) return;
    this.#inbox?.block(false);
    this.onDrain?.();
  }

  /** @internal */
  takeMessage(bytes: Uint8Array, isCompressed: boolean): void {
    if (this.#method.onCall !== undefined) {
      const request = this.#decode(bytes);
      if (request === undefined) return;
      this.#method.observer?.received(bytes.length);
      this.onMessage?.(request);
      if (this.#stream.queuedBytes > MAX_IGNORED_BYTES) this.#openInbox().block(true);
      return;
    }
    if (this.#request !== undefined) {
      const message = "cardinality violation: received more than one request of a call that takes one";
      this.refuse({ code: StatusCode.Internal, message });
      return;
    }
    this.#request = bytes;
    this.#isCompressed = isCompressed;
    this.#holdRequest(bytes.length);
  }

  /** @internal The client sent everything. */
  takeEnd(): void {
    if (this.#finished || this.#isRunning) return;
    if (this.#method.onRequest === undefined) {
      this.onEnd?.();
      return;
    }
    const { workload, connection } = this.#context;
    if (this.#request === undefined) this.refuse({ code: StatusCode.Internal, message: "EOF" });
    else if (!workload.isFull) this.run();
    else if (!workload.wait(this)) {
      this.#cancel(StatusCode.Unavailable);
      connection.cancel(this.#stream, ErrorCode.RefusedStream);
    }
  }

  /** @internal Ends the call from our side while its handler may still work on it. */
  refuse(status: Status): void {
    if (this.#finished) return;
    this.#cancel(status.code);
    this.#sendStatus(status);
  }

  /** @internal */
  used(count: number): void {
    this.#context.connection.intake.consume(this.#stream, count);
  }

  /** @internal */
  held(change: number): void {
    this.#context.connection.intake.hold(change);
  }

  /** @internal There is room for the call: its handler gets the request. */
  run(): void {
    const bytes = this.#request;
    if (bytes === undefined || this.#finished) return;
    this.#request = undefined;
    this.#isRunning = true;
    this.#context.workload.begin(this.#isCompressed);
    if (!this.#isCompressed) return this.#handle(bytes);
    const { gzip, maxReceiveBytes } = this.#context;
    gzip.inflate(bytes, maxReceiveBytes, (result) => {
      if (this.#finished) return this.#settle();
      if (!(result instanceof Uint8Array)) return this.fail(result.code, result.message);
      this.#holdRequest(result.length);
      this.#handle(result);
    });
  }

  #handle(bytes: Uint8Array): void {
    const { onRequest, observer } = this.#method;
    const request = this.#decode(bytes);
    if (request === undefined) return this.#settle();
    this.#observed = true;
    this.#started = observer?.started() ?? 0;
    observer?.received(bytes.length);
    onRequest?.(request, this as unknown as ServerCall);
    // It can be told to stop: it costs nothing once nobody waits for it.
    if (this.onCancel !== undefined) this.#settle();
  }

  #openInbox(): Inbox {
    if (this.#inbox !== undefined) return this.#inbox;
    const { maxReceiveBytes: maxMessageBytes, gzip } = this.#context;
    const isStream = this.#method.onCall !== undefined;
    const { encoding } = this.#head;
    this.#inbox = new Inbox(this, { maxMessageBytes, encoding, takesGzip: true, gzip: isStream ? gzip : undefined });
    return this.#inbox;
  }

  #onRemoteEnd(): void {
    if (this.#inbox === undefined) this.takeEnd();
    else this.#inbox.push(NO_BYTES, 0, 0, true);
  }

  /** The request, never undefined; undefined where it cannot be read and the call ended for it. */
  #decode(bytes: Uint8Array): Req | undefined {
    try {
      return this.#method.descriptor.decodeRequest(bytes) as Req;
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      this.refuse({ code: StatusCode.Internal, message: `grpc: error unmarshalling request: ${why}` });
      return undefined;
    }
  }

  /** Whether the handler's answer still counts; from here on the call is finished. */
  #mayFinish(code: StatusCode): boolean {
    const isFirst = !this.#finished;
    if (isFirst) this.#finish(code);
    if (isFirst && this.#gzipAnswers !== undefined) this.#gzipAnswers.onEnded = () => this.#settle();
    else this.#settle();
    return isFirst;
  }

  #finish(code: StatusCode): void {
    this.#finished = true;
    if (this.#observed) this.#method.observer?.handled(code, this.#started);
    if (this.#deadline !== undefined) this.#context.deadlines.remove(this.#deadline);
    this.#inbox?.close();
    if (this.#reservedBytes > 0) this.#reserve(0);
  }

  #reserve(byteLength: number): void {
    const bytes = Math.min(byteLength, MAX_RESERVED_BYTES);
    this.#context.workload.reserve(bytes - this.#reservedBytes);
    this.#reservedBytes = bytes;
  }

  /** Nobody works on the call any more. */
  #settle(): void {
    this.#holdRequest(0);
    if (!this.#isRunning) return;
    this.#isRunning = false;
    this.#context.workload.end(this.#isCompressed);
  }

  #expire(): void {
    this.refuse({ code: StatusCode.DeadlineExceeded, message: GO_DEADLINE });
  }

  #cancel(code: StatusCode): void {
    this.#finish(code);
    this.#cancelled = true;
    const wasToRead = this.#context.workload.forget(this);
    this.onCancel?.();
    // Any other handler works on, and counts until it answers.
    if (wasToRead || !this.#isRunning || this.onCancel !== undefined) this.#settle();
  }

  #sendStatus(status: Status): void {
    if (this.#stream.isClosed || this.#stream.isLocalClosed) return;
    if (this.#headSent) this.#end(trailersOf(status, this.#trailers));
    else this.#context.connection.sender.headers(this.#stream, trailersOnly(200, status, this.#trailers), true);
  }

  #sendHead(): void {
    if (!this.#headSent) this.#putHead(NO_FIELDS);
  }

  #putHead(more: readonly HeaderField[]): void {
    const { connection, gzip } = this.#context;
    this.#headSent = true;
    const isGzip = this.#head.encoding === GZIP;
    if (isGzip) this.#gzipAnswers = new GzipAnswers(gzip, connection.sender, this.#stream);
    const fields = isGzip ? GZIP_ANSWER_HEAD : ANSWER_HEAD;
    connection.sender.headers(this.#stream, more.length === 0 ? fields : [...fields, ...more], false);
  }

  /** One message; false when more should wait. */
  #put(bytes: Uint8Array): boolean {
    if (this.#gzipAnswers === undefined) return this.#context.connection.sender.message(this.#stream, bytes, false);
    this.#gzipAnswers.put(bytes);
    return false;
  }

  #end(trailers: readonly HeaderField[]): void {
    if (this.#gzipAnswers === undefined) this.#context.connection.sender.end(this.#stream, trailers);
    else this.#gzipAnswers.put(trailers);
  }

  /** The request now takes `count` octets. */
  #holdRequest(count: number): void {
    const counted = count > LITTLE_REQUEST_BYTES ? count : 0;
    if (counted === this.#requestBytes) return;
    this.#context.connection.intake.holdWhole(counted - this.#requestBytes);
    this.#requestBytes = counted;
  }
}

const NO_BYTES = new Uint8Array(0);
const NO_FIELDS: readonly HeaderField[] = [];

function lengthAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! * 0x100_0000 + ((bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!);
}
