/**
 * One connection for tests that assert what a member sends: each call is one attempt, with its exact status. It never
 * retries, reconnects or logs in; tests that want that use `@quorate/client`.
 */
import { CodedError } from "@quorate/base";
import { GrpcChannel } from "@quorate/client";
import {
  type CallListener,
  type ClientCall,
  type GrpcClientOptions,
  type Metadata,
  type MethodDescriptor,
  NO_METADATA,
  type Status,
} from "@quorate/grpc";
import { WatchedAnswers } from "@quorate/testkit";

export type Answered<Res> = { readonly status: Status; readonly response: Res | undefined };

export type LabCallOptions = { readonly metadata?: Metadata; readonly timeoutMs?: number };

/** An open stream. */
export type OpenStream<Req, Res> = WatchedAnswers<Res, Status> & { readonly call: ClientCall<Req, Res> };

/** A call whose status is not OK. */
export class CallError extends CodedError<{ readonly code: "CallFailed"; readonly status: Status }> {
  override readonly name = "CallError";

  constructor(path: string, status: Status) {
    super(`${path}: ${status.code} ${status.message}`, { code: "CallFailed", status });
  }
}

export class LabClient {
  /** The channel's own calls take no metadata, and reword some statuses. */
  readonly #client: GrpcChannel["client"];

  constructor(port: number, options: Pick<GrpcClientOptions, "tls"> = {}) {
    this.#client = new GrpcChannel({ ...options, host: "127.0.0.1", port }, () => {}).client;
  }

  /** Runs `work` on a new connection, and closes it. */
  static async with<T>(port: number, work: (client: LabClient) => Promise<T>): Promise<T> {
    const client = new LabClient(port);
    try {
      return await work(client);
    } finally {
      client.close();
    }
  }

  /** The connection is lost or refused, so a new client is needed. */
  get isClosing(): boolean {
    return this.#client.isClosing;
  }

  close(): void {
    this.#client.close();
  }

  /** A unary call with any outcome. */
  call<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    { metadata = NO_METADATA, timeoutMs }: LabCallOptions = {},
  ): Promise<Answered<Res>> {
    const options = timeoutMs === undefined ? { metadata } : { metadata, timeoutMs };
    return new Promise((resolve) => {
      this.#client.unary(method, request, options, (status, response) => resolve({ status, response }));
    });
  }

  /**
   * A unary call that must succeed.
   * @throws CallError
   */
  async ok<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, options?: LabCallOptions): Promise<Res> {
    const { status, response } = await this.call(method, request, options);
    if (response === undefined) throw new CallError(method.path, status);
    return response;
  }

  /** A unary call that must fail. Returns "code message". */
  async failure<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    metadata: Metadata = NO_METADATA,
  ): Promise<string> {
    const { status } = await this.call(method, request, { metadata });
    return `${status.code} ${status.message}`;
  }

  stream<Req, Res>(method: MethodDescriptor<Req, Res>, metadata: Metadata = NO_METADATA): OpenStream<Req, Res> {
    const answers = new WatchedAnswers<Res, Status>();
    const listener = {
      onMessage: (message: Res) => answers.add(message),
      onStatus: (status: Status) => answers.end(status),
    };
    return Object.assign(answers, { call: this.listen(method, listener, metadata) });
  }

  /** A stream whose responses go to a listener and are not kept. */
  listen<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    listener: CallListener<Res>,
    metadata: Metadata = NO_METADATA,
  ): ClientCall<Req, Res> {
    return this.#client.stream(method, { metadata }, listener);
  }
}
