/**
 * Forwards a client's call to a member, as raw bytes and with backpressure. This handles every method that has a single
 * request. A failed call is retried on another member only if it is a read or certainly had no effect. Otherwise the
 * client gets the member's status.
 */
import type { Cancel } from "@quorate/base";
import { classify, type GrpcChannel, type Host, ignore } from "@quorate/client";
import {
  type ClientCall,
  type Metadata,
  type MethodDescriptor,
  NO_METADATA,
  type ServerCall,
  SMALL_RESPONSE_BYTES,
  type Status,
  StatusCode,
} from "@quorate/grpc";
import { kindOf, type RequestKind } from "@quorate/proto";
import { NOT_SENT } from "./caller.ts";
import type { Member, MemberNeeds, MemberPicker } from "./member-picker.ts";
import { RelayedResponse } from "./relayed-response.ts";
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
  /** Whether `upstream` rewrites the keys of a response. */
  readonly isRewritten: boolean;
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
  /** It is undefined if the method streams its responses. */
  readonly #response: RelayedResponse | undefined;
  #upstream: ClientCall<Uint8Array, Uint8Array> | undefined;
  #hasResponded = false;
  #hasLeft = false;
  /** True from when a read's response had to wait until the read is sent again. */
  #isDeferred = false;
  #stopWaiting: Cancel = ignore;
  #stall: Stall | undefined;

  constructor(method: ForwardedMethod, call: BytesCall, request: Uint8Array, deps: ProxiedCallDeps) {
    this.#method = method;
    this.#call = call;
    this.#request = request;
    this.#deps = deps;
    this.#response = method.upstream.isServerStreaming ? undefined : new RelayedResponse(call);
  }

  readonly acceptsLearner = (): boolean => ON_LEARNER.test(this.#method.upstream.path) && this.#kind() === "local";

  begin(): void {
    this.#call.onCancel = () => {
      this.#stopWaiting();
      this.#stall?.end();
      this.#upstream?.cancel();
    };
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
    this.#hasLeft = this.#isDeferred = false;
    this.#upstream = connection.channel.client.stream(this.#method.upstream, options, {
      onHead: (head) => {
        this.#hasResponded = true;
        if (!call.isHeadSent) call.sendHead(head.own);
      },
      onLength: (byteLength) => this.#onLength(byteLength),
      onMessage: (message) => {
        connection.responded();
        if (this.#response === undefined) call.keep(0);
        if (!(this.#response?.take(message) ?? call.write(message))) this.#pause();
      },
      onStatus: (status, trailers) => {
        untrack();
        offLeave();
        if (this.#isDeferred) return;
        if (this.#hasLeft) this.#onUnavailable(member, LEFT, NO_METADATA);
        else if (status.code === StatusCode.Unavailable) this.#onUnavailable(member, status, trailers);
        else this.#end(status, trailers);
      },
    });
    this.#upstream.send(this.#request);
  }

  /** Counts a message that has begun to arrive. Returns true if it is passed on in slices. */
  #onLength(byteLength: number): boolean {
    if (byteLength <= SMALL_RESPONSE_BYTES) return false;
    if (this.#response === undefined) {
      this.#call.keep(byteLength);
      return false;
    }
    const traits = { isRead: this.#kind() !== "write", isRewritten: this.#method.isRewritten };
    const way = this.#response.begin(byteLength, traits, () => this.#sendOrWait());
    this.#isDeferred = way === "deferred";
    if (this.#isDeferred) {
      this.#hasResponded = false;
      this.#upstream?.cancel();
    }
    return way === "sliced";
  }

  #pause(): void {
    this.#upstream?.pause();
    this.#stall ??= new Stall(this.#call, this.#deps.client.host, () => this.#upstream?.heldBytes ?? 0);
    this.#stall.begin();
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
      return kindOf(this.#method.upstream.path, this.#method.decodeRequest(this.#request));
    } catch {
      // Treat a malformed request as a write, which is the safe choice. The member will reject it.
      return "write";
    }
  }

  #end(status: Status, trailers: Metadata = NO_METADATA): void {
    this.#stall?.end();
    this.#call.setTrailers(trailers.own);
    if (this.#response !== undefined) this.#response.end(status);
    else if (status.code === StatusCode.OK) this.#call.end();
    else this.#call.fail(status.code, status.message);
  }
}
