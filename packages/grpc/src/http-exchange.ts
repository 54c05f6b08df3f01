/**
 * A buffered plain HTTP request on an HTTP/2 connection, for the endpoints that share the port with gRPC. The body must
 * fit the receive limit, and must arrive within a timeout.
 */

import { ChunkQueue } from "@quorate/base";
import type { CallContext, Exchange } from "./call-context.ts";
import { type Deadline, newDeadline } from "./deadlines.ts";
import { HeaderField, Kind } from "./hpack/header-field.ts";
import { HttpWork } from "./http-work.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import type { Metadata } from "./metadata.ts";
import { areTrailersLegal, type RequestHead } from "./request-head.ts";
import type { ServerMethod } from "./router.ts";

export type HttpRequest = {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly authority: string;
  readonly headers: Metadata;
  readonly body: Uint8Array;
};

export type HttpResponse = {
  readonly status: number;
  /** Lower-case names; content-length is added. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: Uint8Array;
};

/** Calls `respond` exactly once, synchronously or later. */
export type HttpHandler = (request: HttpRequest, respond: (response: HttpResponse) => void) => void;

const TOO_LARGE: HttpResponse = { status: 413, headers: [], body: new Uint8Array(0) };

export class HttpExchange implements Exchange {
  readonly extraBytes = 0;
  readonly #head: RequestHead<ServerMethod>;
  readonly #stream: Stream<Exchange>;
  readonly #context: CallContext;
  readonly #handler: HttpHandler;
  readonly #body = new ChunkQueue();
  /** The bytes of the body that count as held by the connection. */
  #length = 0;
  readonly #deadline: Deadline;
  #work: HttpWork | undefined = undefined;
  #isAnswered = false;

  constructor(head: RequestHead<ServerMethod>, stream: Stream<Exchange>, context: CallContext, handler: HttpHandler) {
    this.#head = head;
    this.#stream = stream;
    this.#context = context;
    this.#handler = handler;
    this.#deadline = newDeadline(context.now() + context.httpRequestTimeoutMs, () => this.#expire());
    context.deadlines.add(this.#deadline);
  }

  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (this.#isAnswered) return;
    const { connection, workload, maxReceiveBytes } = this.#context;
    if (end > start && !workload.admitsMore()) return this.drop();
    const length = this.#length + end - start;
    if (length > maxReceiveBytes) {
      this.#release();
      return this.#respond(TOO_LARGE);
    }
    connection.intake.hold(end - start);
    this.#body.push(bytes.slice(start, end));
    this.#length = length;
    if (end > start) connection.consume(this.#stream, end - start);
    if (isEnd) this.#dispatch();
  }

  onTrailers(fields: readonly HeaderField[]): void {
    if (areTrailersLegal(fields)) this.#dispatch();
    else this.#context.connection.fault(this.#stream, ErrorCode.ProtocolError);
  }

  onReset(): void {
    this.#release();
    this.#isAnswered = true;
    this.#work?.cancel();
  }

  onDrained(): void {}

  drop(): void {
    this.#context.connection.cancel(this.#stream, ErrorCode.Cancel);
    this.onReset();
  }

  /** Aborts a request whose body has stalled. */
  #expire(): void {
    if (this.#work === undefined && !this.#isAnswered) this.drop();
  }

  #dispatch(): void {
    if (this.#work !== undefined) return;
    const { httpMethod: method, path, authority, metadata: headers } = this.#head;
    const body = this.#body.takeAll();
    this.#work = new HttpWork(this.#context, body.length, (work) => {
      this.#handler({ method, path, authority, headers, body }, (response) => {
        work.finish();
        this.#respond(response);
      });
    });
    this.#release();
    this.#work.start(this.#stream);
  }

  /** Drops the buffered body and its deadline. */
  #release(): void {
    this.#context.deadlines.remove(this.#deadline);
    this.#context.connection.intake.hold(-this.#length);
    this.#length = 0;
    this.#body.clear();
  }

  #respond(response: HttpResponse): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    const { sender } = this.#context.connection;
    const fields = [
      new HeaderField(":status", String(response.status)),
      ...response.headers
        .map(([name, value]) => new HeaderField(name, value))
        .filter(({ kind }) => kind !== Kind.Forbidden),
      new HeaderField("content-length", String(response.body.length)),
    ];
    const isBodiless = this.#head.httpMethod === "HEAD" || response.body.length === 0;
    sender.headers(this.#stream, fields, isBodiless);
    if (!isBodiless) sender.data(this.#stream, response.body, true);
  }
}
