/**
 * Forwards one call between a client and a member as bytes, with backpressure in both directions. A call that no member
 * has seen is retried on the next one. Any other call ends with the member's status, or when its connection is lost.
 */
import {
  type ClientCall,
  type GrpcClient,
  type MethodDescriptor,
  type ServerCall,
  type Status,
  StatusCode,
} from "@quorate/grpc";

/** Picks the connection for a call. */
export type EndpointPicker = {
  /** Returns a function that cancels the wait. */
  readonly next: (tried: ReadonlySet<GrpcClient>, receive: (client: GrpcClient | undefined) => void) => () => void;
};

export type ProxiedCallDeps = { readonly members: EndpointPicker; readonly now: () => number };

type BytesMethod = MethodDescriptor<Uint8Array, Uint8Array>;
type BytesCall = ServerCall<Uint8Array, Uint8Array>;

/** clientv3 retries even a write after this message, because it means that nothing was sent. */
const NOT_SENT: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export class ProxiedCall {
  readonly #method: BytesMethod;
  readonly #call: BytesCall;
  readonly #deps: ProxiedCallDeps;
  /** Set if the client sends a single message. */
  readonly #request: Uint8Array | undefined;
  readonly #tried = new Set<GrpcClient>();
  /** Set if the member sends a single message. */
  #response: Uint8Array | undefined;
  #upstream: ClientCall<Uint8Array, Uint8Array> | undefined;
  #stopWaiting: (() => void) | undefined;

  /** `request` is undefined for a client stream. */
  constructor(method: BytesMethod, call: BytesCall, request: Uint8Array | undefined, deps: ProxiedCallDeps) {
    this.#method = method;
    this.#call = call;
    this.#request = request;
    this.#deps = deps;
  }

  begin(): void {
    const call = this.#call;
    call.onCancel = () => {
      this.#stopWaiting?.();
      this.#upstream?.cancel();
    };
    call.onDrain = () => this.#upstream?.resume();
    if (this.#request === undefined) {
      // Paused until a member is picked.
      call.pause();
      call.onMessage = (message) => {
        if (this.#upstream?.write(message) === false) call.pause();
      };
      call.onEnd = () => this.#upstream?.end();
    }
    this.#pickMember();
  }

  #pickMember(): void {
    this.#stopWaiting = this.#deps.members.next(this.#tried, (client) => {
      if (client === undefined) this.#call.fail(NOT_SENT.code, NOT_SENT.message);
      else this.#send(client);
    });
  }

  #send(client: GrpcClient): void {
    const call = this.#call;
    const { deadlineMs } = call;
    const metadata = call.metadata.own;
    const timeoutMs = Math.max(1, deadlineMs - this.#deps.now());
    const upstream = client.stream(this.#method, Number.isFinite(deadlineMs) ? { metadata, timeoutMs } : { metadata }, {
      onHead: (head) => call.sendHead(head.own),
      onMessage: (message) => this.#onResponse(message),
      onDrain: () => call.resume(),
      onStatus: (status, trailers) => {
        if (
          status.code === StatusCode.Unavailable &&
          this.#upstream?.isUnseen === true &&
          this.#request !== undefined
        ) {
          this.#tried.add(client);
          this.#pickMember();
          return;
        }
        call.setTrailers(trailers.own);
        this.#end(status);
      },
    });
    this.#upstream = upstream;
    if (this.#request === undefined) call.resume();
    else upstream.send(this.#request);
  }

  #onResponse(message: Uint8Array): void {
    if (!this.#method.isServerStreaming) this.#response = message;
    else if (!this.#call.write(message)) this.#upstream?.pause();
  }

  #end({ code, message }: Status): void {
    if (code !== StatusCode.OK) this.#call.fail(code, message);
    else if (this.#method.isServerStreaming) this.#call.end();
    else if (this.#response !== undefined) this.#call.respond(this.#response);
    else this.#call.fail(StatusCode.Internal, "cardinality violation: no response");
  }
}
