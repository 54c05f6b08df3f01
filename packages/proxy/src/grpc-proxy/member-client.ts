/** Makes the proxy's own requests, to any available member. */
import { CodedError } from "@quorate/base";
import { type GrpcClient, type Metadata, type MethodDescriptor, NO_METADATA, StatusCode } from "@quorate/grpc";
import type { EndpointPicker } from "./proxied-call.ts";

/** A failed call, with the member's error message. */
export class CallFailed extends CodedError<{ readonly code: "CallFailed"; readonly status: StatusCode }> {
  override readonly name = "CallFailed";

  constructor(status: StatusCode, message: string) {
    super(message, { code: "CallFailed", status });
  }
}

export type CallOptions = { readonly timeoutMs: number; readonly metadata?: Metadata };

const NO_MEMBER = "no member is available";

export class MemberClient {
  readonly #members: EndpointPicker;

  constructor(members: EndpointPicker) {
    this.#members = members;
  }

  /** @throws CallFailed */
  async call<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, options: CallOptions): Promise<Res> {
    const { timeoutMs, metadata = NO_METADATA } = options;
    const client = await this.#next(timeoutMs);
    return new Promise((resolve, reject) => {
      client.unary(method, request, { timeoutMs, metadata }, ({ code, message }, response) => {
        if (response === undefined) reject(new CallFailed(code, message));
        else resolve(response);
      });
    });
  }

  /** Opens a stream and returns its first response. @throws CallFailed */
  async firstResponse<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, timeoutMs: number): Promise<Res> {
    const client = await this.#next(timeoutMs);
    return new Promise((resolve, reject) => {
      const call = client.stream(
        method,
        { timeoutMs },
        {
          onMessage: (response) => {
            resolve(response);
            call.cancel();
          },
          onStatus: ({ code, message }) => reject(new CallFailed(code, message)),
        },
      );
      call.write(request);
    });
  }

  #next(timeoutMs: number): Promise<GrpcClient> {
    return new Promise((resolve, reject) => {
      const failed = (): void => reject(new CallFailed(StatusCode.Unavailable, NO_MEMBER));
      const timer = setTimeout(() => {
        stop();
        failed();
      }, timeoutMs);
      const stop = this.#members.next(new Set(), (client) => {
        clearTimeout(timer);
        if (client === undefined) failed();
        else resolve(client);
      });
    });
  }
}
