/**
 * Forwards a client's call to a member, as raw bytes and with backpressure. This handles every method that has a single
 * request. A failed call is retried on another member only if it is a read or certainly had no effect. Otherwise the
 * client gets the member's status.
 */
import { type Holding, statusOf } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import { classify, type GrpcChannel, type Host, ignore } from "@quorate/client";
import {
  type ClientCall,
  type Metadata,
  type MethodDescriptor,
  NO_METADATA,
  type ServerCall,
  type Status,
  StatusCode,
} from "@quorate/grpc";
import { kindOf, type RequestKind } from "@quorate/proto";
import { NOT_SENT } from "./caller.ts";
import { isLongRequest } from "./long-request.ts";
import type { Member, MemberNeeds, MemberPicker } from "./member-picker.ts";
import { Stall } from "./stall.ts";

export type ProxiedCallDeps = {
  readonly members: MemberPicker;
  readonly now: () => number;
  readonly client: { readonly host: Host };
};

export type ForwardedMethod = {
  readonly upstream: MethodDescriptor<Uint8Array, Uint8Array>;
  /** Decodes the request, to decide whether it can be retried on another member or sent to a learner. */
  readonly decodeRequest: (bytes: Uint8Array) => unknown;
};

type BytesCall = ServerCall<Uint8Array, Uint8Array>;

const MAX_ATTEMPTS = 5;
/** The methods that a learner serves. It serves a Range only if the request is serializable. */
const ON_LEARNER = /\/(Range|Status|Snapshot)$/;
/** These streams never end by themselves, so they are cancelled if their member stops responding. */
const ENDLESS = /\/(Observe|Watch)$/;
const LEFT: Status = { code: StatusCode.Unavailable, message: "the member does not respond, or is no longer used" };

export class ProxiedCall implements MemberNeeds {
  readonly tried: GrpcChannel[] = [];
  readonly #method: ForwardedMethod;
  readonly #call: BytesCall;
  readonly #request: Uint8Array;
  readonly #deps: ProxiedCallDeps;
  /** The response of a unary call, which is held until the member's status arrives. */
  #response: Uint8Array | undefined;
  #upstream: ClientCall<Uint8Array, Uint8Array> | undefined;
  #hasResponded = false;
  #hasLeft = false;
  #stopWaiting: Cancel = ignore;
  #stall: Stall | undefined;

  constructor(method: ForwardedMethod, call: BytesCall, request: Uint8Array, deps: ProxiedCallDeps) {
    this.#method = method;
    this.#call = call;
    this.#request = request;
    this.#deps = deps;
  }

  readonly acceptsLearner = (): boolean => ON_LEARNER.test(this.#method.upstream.path) && this.#kind() === "local";

  /** @param holding is set if the call counts in the budget of its client. */
  begin(holding?: Holding): void {
    const cancel = (): void => {
      this.#stopWaiting();
      this.#stall?.end();
      this.#upstream?.cancel();
    };
    const heldBytes = (): number => this.#upstream?.heldBytes ?? 0;
    const onTooMuch = (): void => {
      this.#end(statusOf("ClientHoldsTooMuch"));
      cancel();
    };
    this.#stall = holding && new Stall(holding, this.#deps.client.host, { heldBytes, onTooMuch });
    this.#call.onCancel = cancel;
    this.#call.onDrain = () => {
      this.#stall?.end();
      this.#upstream?.resume();
    };
    this.#sendOrWait();
  }

  #sendOrWait(): void {
    const { members } = this.#deps;
    const member = members.pick(this);
    if (member !== undefined) return this.#send(member);
    this.#stopWaiting = members.wait(this, (late) => (late === undefined ? this.#end(NOT_SENT) : this.#send(late)));
  }

  #send(member: Member): void {
    const { connection } = member;
    const call = this.#call;
    const { deadlineMs } = call;
    const metadata = call.metadata.own;
    const timeoutMs = Math.max(1, deadlineMs - this.#deps.now());
    const options = Number.isFinite(deadlineMs) ? { metadata, timeoutMs } : { metadata };
    const untrack = this.#method.upstream.isServerStreaming ? ignore : connection.trackCall();
    const offLeave = connection.onLeave(() => this.#leave());
    this.#hasLeft = false;
    this.#upstream = connection.channel.client.stream(this.#method.upstream, options, {
      onHead: (head) => {
        this.#hasResponded = true;
        call.sendHead(head.own);
      },
      onMessage: (message) => {
        connection.responded();
        if (!this.#method.upstream.isServerStreaming) this.#response = message;
        else if (!call.write(message)) this.#pause();
      },
      onStatus: (status, trailers) => {
        untrack();
        offLeave();
        if (this.#hasLeft) this.#onUnavailable(member, LEFT, NO_METADATA);
        else if (status.code === StatusCode.Unavailable) this.#onUnavailable(member, status, trailers);
        else this.#end(status, trailers);
      },
    });
    this.#upstream.send(this.#request);
  }

  #pause(): void {
    this.#upstream?.pause();
    this.#stall?.begin();
  }

  /**
   * Cancels the call to the member, because the proxy has stopped using that member's connection. Two kinds of call
   * keep running, because they may still complete: a write, and a call that has begun to receive a finite response,
   * such as a snapshot.
   */
  #leave(): void {
    if (!ENDLESS.test(this.#method.upstream.path) && (this.#hasResponded || this.#kind() === "write")) return;
    this.#hasLeft = true;
    this.#upstream?.cancel();
  }

  #onUnavailable({ connection }: Member, status: Status, trailers: Metadata): void {
    const { remedy, mayHaveApplied } = classify(this.#method.upstream.path, status);
    if (remedy === "otherMember") connection.avoid();
    if (this.tried.push(connection.channel) >= MAX_ATTEMPTS || this.#hasResponded || remedy === "later")
      return this.#end(status, trailers);
    if (this.#upstream?.isUnseen === true) return this.#sendOrWait();
    const other = mayHaveApplied && this.#kind() === "write" ? undefined : this.#deps.members.pick(this);
    if (other === undefined) this.#end(status, trailers);
    else this.#send(other);
  }

  #kind(): RequestKind {
    try {
      if (isLongRequest(this.#method.upstream.path, this.#request)) return "write";
      return kindOf(this.#method.upstream.path, this.#method.decodeRequest(this.#request));
    } catch {
      // Treat a malformed request as a write, which is the safe choice. The member will reject it.
      return "write";
    }
  }

  #end({ code, message }: Status, trailers: Metadata = NO_METADATA): void {
    this.#stall?.end();
    this.#call.setTrailers(trailers.own);
    if (code !== StatusCode.OK) this.#call.fail(code, message);
    else if (this.#method.upstream.isServerStreaming) this.#call.end();
    else if (this.#response !== undefined) this.#call.respond(this.#response);
    else this.#call.fail(StatusCode.Internal, "cardinality violation: no response");
  }
}
