/** Maps paths to gRPC methods. Paths must match exactly, so an unregistered path never reaches a handler. */
import { assert } from "@quorate/base";
import type { MethodDescriptor } from "./method.ts";
import type { ServerCall } from "./server-call.ts";
import type { MethodObserver, MethodOf } from "./server-method.ts";
import { type Status, StatusCode } from "./status.ts";

/**
 * Handles the single request of a call, and responds through `call`, now or later. It must not throw, because the
 * server does not catch exceptions. Byte fields of the request may be views of the socket's buffer, so copy any that
 * you keep.
 */
export type RequestHandler<Req, Res> = (request: Req, call: ServerCall<Req, Res>) => void;
/** Handles a client-streaming call. It must set `onMessage`, `onEnd` and `onCancel` before it returns. */
export type CallHandler<Req, Res> = (call: ServerCall<Req, Res>) => void;

/** A registered method. */
export type ServerMethod = MethodOf<ServerCall>;

export class Router {
  readonly #methods = new Map<string, ServerMethod>();
  readonly #services = new Set<string>();

  /** Registers a method whose clients send one request. */
  handle<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    onRequest: RequestHandler<Req, Res>,
    observer?: MethodObserver,
  ): this {
    assert(!descriptor.isClientStreaming, `${descriptor.path} takes a stream`);
    return this.#add(descriptor, { onRequest, onCall: undefined, observer });
  }

  /** Registers a method whose clients stream. */
  handleStream<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    onCall: CallHandler<Req, Res>,
    observer?: MethodObserver,
  ): this {
    assert(descriptor.isClientStreaming, `${descriptor.path} takes one request`);
    return this.#add(descriptor, { onRequest: undefined, onCall, observer });
  }

  /** The method of `path`, or the error status with grpc-go's message. */
  find(path: string): { readonly method: ServerMethod } | { readonly status: Status } {
    const method = this.#methods.get(path);
    return method === undefined ? { status: this.#unknown(path) } : { method };
  }

  #add<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    handlers: {
      readonly onRequest: RequestHandler<Req, Res> | undefined;
      readonly onCall: CallHandler<Req, Res> | undefined;
      readonly observer: MethodObserver | undefined;
    },
  ): this {
    const { path } = descriptor;
    assert(/^\/[^/]+\/[^/]+$/.test(path), `${path} is not the path of a method`);
    assert(!this.#methods.has(path), `${path} is registered already`);
    // Erasing the types is safe: the descriptor and the handlers match, and are only ever used together.
    this.#methods.set(path, { descriptor, ...handlers } as unknown as ServerMethod);
    this.#services.add(path.slice(1, path.lastIndexOf("/")));
    return this;
  }

  #unknown(path: string): Status {
    const inner = path.startsWith("/") ? path.slice(1) : path;
    const slash = inner.lastIndexOf("/");
    if (slash < 0) return unimplemented(`malformed method name: ${JSON.stringify(path)}`);
    const service = inner.slice(0, slash);
    if (!this.#services.has(service)) return unimplemented(`unknown service ${service}`);
    return unimplemented(`unknown method ${inner.slice(slash + 1)} for service ${service}`);
  }
}

function unimplemented(message: string): Status {
  return { code: StatusCode.Unimplemented, message };
}
