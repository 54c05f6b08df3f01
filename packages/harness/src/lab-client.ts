/** A gRPC client for tests, on one real socket: promises, failures as text, and streams that can be awaited. */

import {
  type ClientCall,
  GrpcClient,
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

export class LabClient {
  readonly #client: GrpcClient;

  constructor(port: number) {
    this.#client = new GrpcClient({ host: "127.0.0.1", port });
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

  /** A unary call that must succeed. */
  async ok<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req): Promise<Res> {
    const { status, response } = await this.call(method, request);
    if (response === undefined) throw new Error(`${method.path}: ${status.code} ${status.message}`);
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
    return Object.assign(answers, { call: this.#client.stream(method, { metadata }, listener) });
  }
}
