/** What the proxy asks the members itself, at whichever answers. */
import { CodedError } from "@quorate/base";
import { type GrpcClient, type Metadata, type MethodDescriptor, NO_METADATA, StatusCode } from "@quorate/grpc";
import type { Takers } from "./passage.ts";

/** How a call ended that did not go well; the text is the member's. */
export class CallFailed extends CodedError<{ readonly code: "CallFailed"; readonly status: StatusCode }> {
  override readonly name = "CallFailed";

  constructor(status: StatusCode, message: string) {
    super(message, { code: "CallFailed", status });
  }
}

export type AskOptions = { readonly timeoutMs: number; readonly metadata?: Metadata };

const NO_MEMBER = "no member answers";

export class MemberClient {
  readonly #members: Takers;

  constructor(members: Takers) {
    this.#members = members;
  }

  /** @throws CallFailed */
  async ask<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, options: AskOptions): Promise<Res> {
    const { timeoutMs, metadata = NO_METADATA } = options;
    const client = await this.#next(timeoutMs);
    return new Promise((resolve, reject) => {
      client.unary(method, request, { timeoutMs, metadata }, ({ code, message }, response) => {
        if (response === undefined) reject(new CallFailed(code, message));
        else resolve(response);
      });
    });
  }

  /** The first answer on a stream of its own. @throws CallFailed */
  async askStream<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, timeoutMs: number): Promise<Res> {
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
