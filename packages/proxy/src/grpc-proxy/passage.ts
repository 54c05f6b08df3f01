/**
 * One call on its way through the proxy: what the client sends goes to a member, and what that answers comes back, as bytes. Each side is held up
 * while the other one takes no more. A call that no member has seen is made again at the next one; every other ends as the member, or the loss of
 * its connection, ends it.
 */
import {
  type ClientCall,
  type GrpcClient,
  type MethodDescriptor,
  type ServerCall,
  type Status,
  StatusCode,
} from "@quorate/grpc";

/** Who takes calls. */
export type Takers = {
  /** @returns gives up. */
  readonly next: (tried: ReadonlySet<GrpcClient>, receive: (client: GrpcClient | undefined) => void) => () => void;
};

export type PassageDeps = { readonly members: Takers; readonly now: () => number };

type BytesMethod = MethodDescriptor<Uint8Array, Uint8Array>;
type BytesCall = ServerCall<Uint8Array, Uint8Array>;

/** clientv3 makes even a write again when it reads this: nothing was done. */
const NOT_MADE: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export class Passage {
  readonly #method: BytesMethod;
  readonly #call: BytesCall;
  readonly #deps: PassageDeps;
  /** Of a client that sends one message. */
  readonly #request: Uint8Array | undefined;
  readonly #tried = new Set<GrpcClient>();
  /** Of a member that sends one message. */
  #response: Uint8Array | undefined;
  #onward: ClientCall<Uint8Array, Uint8Array> | undefined;
  #stopWaiting: (() => void) | undefined;

  /** @param request undefined where the client streams. */
  constructor(method: BytesMethod, call: BytesCall, request: Uint8Array | undefined, deps: PassageDeps) {
    this.#method = method;
    this.#call = call;
    this.#request = request;
    this.#deps = deps;
  }

  begin(): void {
    const call = this.#call;
    call.onCancel = () => {
      this.#stopWaiting?.();
      this.#onward?.cancel();
    };
    call.onDrain = () => this.#onward?.resume();
    if (this.#request === undefined) {
      // Until there is somebody to tell.
      call.pause();
      call.onMessage = (message) => {
        if (this.#onward?.write(message) === false) call.pause();
      };
      call.onEnd = () => this.#onward?.end();
    }
    this.#goOn();
  }

  #goOn(): void {
    this.#stopWaiting = this.#deps.members.next(this.#tried, (client) => {
      if (client === undefined) this.#call.fail(NOT_MADE.code, NOT_MADE.message);
      else this.#make(client);
    });
  }

  #make(client: GrpcClient): void {
    const call = this.#call;
    const { deadlineMs } = call;
    const metadata = call.metadata.own;
    const timeoutMs = Math.max(1, deadlineMs - this.#deps.now());
    const onward = client.stream(this.#method, Number.isFinite(deadlineMs) ? { metadata, timeoutMs } : { metadata }, {
      onHead: (head) => call.sendHead(head.own),
      onMessage: (message) => this.#answer(message),
      onDrain: () => call.resume(),
      onStatus: (status, trailers) => {
        if (status.code === StatusCode.Unavailable && this.#onward?.isUnseen === true && this.#request !== undefined) {
          this.#tried.add(client);
          this.#goOn();
          return;
        }
        call.setTrailers(trailers.own);
        this.#end(status);
      },
    });
    this.#onward = onward;
    if (this.#request === undefined) call.resume();
    else onward.send(this.#request);
  }

  #answer(message: Uint8Array): void {
    if (!this.#method.isServerStreaming) this.#response = message;
    else if (!this.#call.write(message)) this.#onward?.pause();
  }

  #end({ code, message }: Status): void {
    if (code !== StatusCode.OK) this.#call.fail(code, message);
    else if (this.#method.isServerStreaming) this.#call.end();
    else if (this.#response !== undefined) this.#call.respond(this.#response);
    else this.#call.fail(StatusCode.Internal, "cardinality violation: no response");
  }
}
