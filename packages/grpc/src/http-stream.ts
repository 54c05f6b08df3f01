/**
 * A plain HTTP request on an HTTP/2 connection whose body and answer come in pieces, for paths that ask for it. Both are held by flow control:
 * a body that nobody reads uses up its window, and who writes is told when the client has taken all. The request and its response count
 * against the same limits of the connection as those of gRPC calls.
 */
import type { CallContext } from "./call-context.ts";
import type { Exchange } from "./exchange.ts";
import { HeaderField, Kind } from "./hpack/header-field.ts";
import type { HttpRequest } from "./http-exchange.ts";
import { HttpWork, type RunningWork } from "./http-work.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import { areTrailersLegal, type RequestHead } from "./request-head.ts";

export type HttpHead = Omit<HttpRequest, "body"> & {
  /** As calls have it. */
  readonly peer: unknown;
};

/** The connection as one of its requests sees it. Handlers report what they hold, so that its limits apply. */
export type SharedConnection = {
  /** The same for all requests of a connection. */
  readonly id: object;
  /** The handler now holds so many bytes of the body. If a connection holds too much, its uploads continue a few at a time. */
  readonly hold: (bytes: number) => void;
  /** The body is a stream of requests that may never end: it does not take turns with uploads. */
  readonly streamBody: () => void;
  /** Calls `handle` when the connection has capacity, and never if the exchange is over before. `requestBytes` replace what `hold` reported. */
  readonly schedule: (requestBytes: number, handle: (work: RunningWork) => void) => void;
};

/** The way back to the client. */
export type HttpAnswer = {
  /** Lower-case names. */
  readonly head: (status: number, headers: readonly (readonly [name: string, value: string])[]) => void;
  /** Octets that must not change any more. */
  readonly write: (bytes: Uint8Array) => void;
  readonly end: () => void;
  readonly abort: () => void;
  readonly queuedBytes: () => number;
  readonly pause: () => void;
  readonly resume: () => void;
  readonly connection: SharedConnection;
};

/** What takes the body; `over` comes last, and always: when the whole response has been sent, or the stream was reset. */
export type HttpBody = {
  readonly data: (chunk: Uint8Array) => void;
  readonly end: () => void;
  readonly drained: () => void;
  readonly over: () => void;
};

export type HttpStreams = {
  /** @param path with the query. */
  readonly owns: (path: string) => boolean;
  readonly serve: (request: HttpHead, answer: HttpAnswer) => HttpBody;
};

export class HttpStream implements Exchange {
  readonly #stream: Stream<Exchange>;
  readonly #context: CallContext;
  #body: HttpBody | undefined = undefined;
  #isPaused = false;
  /** Octets of the body for which the client got no new window yet. */
  #heldBytes = 0;
  /** What the handler holds of a body that is still arriving, or of one that is complete. */
  #partialBytes = 0;
  #wholeBytes = 0;
  #work: HttpWork | undefined = undefined;
  /** The handler has ended the response, which may still wait for the client. */
  #isEnded = false;
  #isOver = false;

  constructor(stream: Stream<Exchange>, context: CallContext) {
    this.#stream = stream;
    this.#context = context;
  }

  /** The exchange is in its stream's hands: its handler gets it. */
  open({ httpMethod, path, authority, metadata }: RequestHead<unknown>, { serve }: HttpStreams): void {
    const { peer } = this.#context;
    this.#stream.isOneRequest = true;
    const body = serve({ method: httpMethod, path, authority, headers: metadata, peer }, this.#answer());
    this.#body = body;
    if (this.#isOver) body.over();
  }

  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (this.#isEnded) return;
    this.#heldBytes += end - start;
    // A copy: the chunk holds the data of other streams.
    if (end > start) this.#body?.data(bytes.slice(start, end));
    if (!this.#isPaused) this.#giveBack();
    if (isEnd) this.#onBodyEnd();
  }

  onTrailers(fields: readonly HeaderField[]): void {
    if (!areTrailersLegal(fields)) this.#context.connection.fault(this.#stream, ErrorCode.ProtocolError);
    else this.#onBodyEnd();
  }

  onReset(): void {
    this.#finish();
  }

  onDrained(): void {
    if (this.#isEnded) this.#finish();
    else this.#body?.drained();
  }

  #onBodyEnd(): void {
    if (this.#isEnded) return;
    this.#hold(this.#partialBytes);
    this.#body?.end();
  }

  #answer(): HttpAnswer {
    const { connection } = this.#context;
    const stream = this.#stream;
    return {
      head: (status, headers) => {
        if (this.#isEnded) return;
        const fields = headers.map(([name, value]) => new HeaderField(name, value));
        const legal = fields.filter(({ kind }) => kind !== Kind.Forbidden);
        connection.sender.headers(stream, [new HeaderField(":status", String(status)), ...legal], false);
      },
      write: (bytes) => {
        if (this.#isEnded) return;
        connection.sender.data(stream, bytes, false);
        stream.wantsDrain = true;
      },
      end: () => {
        if (this.#isEnded) return;
        this.#isEnded = true;
        connection.sender.end(stream, []);
        if (stream.queuedBytes === 0) this.#finish();
        else stream.wantsDrain = true;
      },
      abort: () => {
        connection.cancel(stream, ErrorCode.Cancel);
        this.#finish();
      },
      queuedBytes: () => stream.queuedBytes,
      pause: () => {
        this.#isPaused = true;
      },
      resume: () => {
        this.#isPaused = false;
        this.#giveBack();
      },
      connection: {
        id: connection,
        hold: (bytes) => this.#hold(this.#isOver ? 0 : bytes),
        streamBody: () => {
          stream.isOneRequest = false;
        },
        schedule: (requestBytes, handle) => {
          if (this.#isEnded) return;
          this.#work = new HttpWork(this.#context, requestBytes, handle);
          this.#hold(0);
          this.#work.start(stream);
        },
      },
    };
  }

  #hold(bytes: number): void {
    const { intake } = this.#context.connection;
    const whole = this.#stream.isRemoteClosed ? bytes : 0;
    const partial = bytes - whole;
    if (whole !== this.#wholeBytes) intake.holdWhole(whole - this.#wholeBytes);
    if (partial !== this.#partialBytes) intake.hold(partial - this.#partialBytes);
    this.#wholeBytes = whole;
    this.#partialBytes = partial;
  }

  #giveBack(): void {
    const count = this.#heldBytes;
    this.#heldBytes = 0;
    if (count > 0 && !this.#isOver) this.#context.connection.consume(this.#stream, count);
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#isEnded = true;
    this.#hold(0);
    this.#work?.cancel();
    this.#body?.over();
  }
}
