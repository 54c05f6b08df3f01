/**
 * Forwards a call with one request between a client and a member as bytes, with backpressure. It is sent to another
 * member only if that is safe: it had no effect, or is a read. Otherwise it ends with the member's status.
 */
import type { Cancel } from "@quorate/base";
import { classify, type GrpcChannel, ignore } from "@quorate/client";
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
import type { Member, MemberNeeds, MemberPicker } from "./member-picker.ts";

export type ProxiedCallDeps = { readonly members: MemberPicker; readonly now: () => number };

export type ForwardedMethod = {
  readonly upstream: MethodDescriptor<Uint8Array, Uint8Array>;
  /** Used only after a failure. */
  readonly decodeRequest: (bytes: Uint8Array) => unknown;
};

type BytesCall = ServerCall<Uint8Array, Uint8Array>;

const MAX_ATTEMPTS = 5;
/** What a learner serves: of the ranges only serializable ones. */
const ON_LEARNER = /\/(Range|Status|Snapshot)$/;
/** Streams without an end, which would never notice that their member is frozen. */
const ENDLESS = /\/(Observe|Watch)$/;
const LEFT: Status = { code: StatusCode.Unavailable, message: "the member does not respond, or is no longer used" };

export class ProxiedCall implements MemberNeeds {
  readonly tried: GrpcChannel[] = [];
  readonly #method: ForwardedMethod;
  readonly #call: BytesCall;
  readonly #request: Uint8Array;
  readonly #deps: ProxiedCallDeps;
  /** Set if the member sends a single message. */
  #response: Uint8Array | undefined;
  #upstream: ClientCall<Uint8Array, Uint8Array> | undefined;
  #hasResponded = false;
  #hasLeft = false;
  #stopWaiting: Cancel = ignore;

  constructor(method: ForwardedMethod, call: BytesCall, request: Uint8Array, deps: ProxiedCallDeps) {
    this.#method = method;
    this.#call = call;
    this.#request = request;
    this.#deps = deps;
  }

  readonly acceptsLearner = (): boolean => ON_LEARNER.test(this.#method.upstream.path) && this.#kind() === "local";

  begin(): void {
    this.#call.onCancel = () => {
      this.#stopWaiting();
      this.#upstream?.cancel();
    };
    this.#call.onDrain = () => this.#upstream?.resume();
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
    const stay = connection.onLeave(() => this.#leave());
    this.#hasLeft = false;
    this.#upstream = connection.channel.client.stream(this.#method.upstream, options, {
      onHead: (head) => {
        this.#hasResponded = true;
        call.sendHead(head.own);
      },
      onMessage: (message) => {
        connection.responded();
        if (!this.#method.upstream.isServerStreaming) this.#response = message;
        else if (!call.write(message)) this.#upstream?.pause();
      },
      onStatus: (status, trailers) => {
        untrack();
        stay();
        if (this.#hasLeft) this.#onUnavailable(member, LEFT, NO_METADATA);
        else if (status.code === StatusCode.Unavailable) this.#onUnavailable(member, status, trailers);
        else this.#end(status, trailers);
      },
    });
    this.#upstream.send(this.#request);
  }

  /** The member has left the rotation. Writes and downloads stay, because they may still complete. */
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
      return kindOf(this.#method.upstream.path, this.#method.decodeRequest(this.#request));
    } catch {
      // A malformed request is for the member to reject.
      return "write";
    }
  }

  #end({ code, message }: Status, trailers: Metadata = NO_METADATA): void {
    this.#call.setTrailers(trailers.own);
    if (code !== StatusCode.OK) this.#call.fail(code, message);
    else if (this.#method.upstream.isServerStreaming) this.#call.end();
    else if (this.#response !== undefined) this.#call.respond(this.#response);
    else this.#call.fail(StatusCode.Internal, "cardinality violation: no response");
  }
}
