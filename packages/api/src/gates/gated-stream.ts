/**
 * A call whose client streams. Each request passes the admission checks (gates) before the service receives it, and
 * later requests wait meanwhile, so their order is kept.
 */
import type { Cancel, StatusCode } from "@quorate/base";
import type { Call, Client, GatedCall } from "../call/call.ts";
import type { Status } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import { OK } from "../call-record/accounted-call.ts";
import { type CallDeps, ForwardingCall } from "../call-record/forwarding-call.ts";
import type { RequestGates } from "./request-gates.ts";

/** A stream as its service sees it. */
export interface StreamCall<Req, Res> extends Call<Req, Res> {
  /** Called when an admission check refuses one request. Without this callback the whole stream fails. */
  onRefused: ((status: Status, sender: Client) => void) | undefined;
}

export type StreamGates<Req> = RequestGates<Req, PendingRequest>;

export class GatedStream<Req, Res> extends ForwardingCall<Req, Res> implements StreamCall<Req, Res> {
  /**
   * The record of a recently admitted request. The load counters and the limits charge the stream's responses to the
   * user in this record.
   */
  account: CallRecord | undefined = undefined;
  onMessage: ((request: Req) => void) | undefined = undefined;
  onEnd: (() => void) | undefined = undefined;
  onCancel: (() => void) | undefined = undefined;
  onRefused: ((status: Status, sender: Client) => void) | undefined = undefined;
  readonly #gates: StreamGates<Req>;
  /** The request whose admission checks are in progress. */
  #pending: GatedCall | undefined = undefined;
  #isPausedByGates = false;
  #isPausedByService = false;

  constructor(inner: Call<Req, Res>, gates: StreamGates<Req>, deps: CallDeps<Res>) {
    super(inner, deps);
    this.#gates = gates;
    inner.onMessage = (request) => this.#admit(request);
    inner.onEnd = () => this.onEnd?.();
    inner.onCancel = () => {
      this.#pending?.onCancel?.();
      this.onCancel?.();
    };
  }

  override pause(): void {
    this.#isPausedByService = true;
    this.inner.pause();
  }

  override resume(): void {
    this.#isPausedByService = false;
    if (!this.#isPausedByGates) this.inner.resume();
  }

  /**
   * Fails the stream and records the failure in the audit log. The service may refuse a request that was already
   * recorded as admitted, such as the renewal of another user's lease.
   */
  override fail(code: StatusCode, message: string): void {
    if (this.account !== undefined && !this.isFinished) this.deps.auditor?.record(this.account, { code, message });
    this.inner.fail(code, message);
  }

  #admit(request: Req): void {
    const account = this.#gates.openAccount(request, this.inner);
    const pending: PendingRequest = new PendingRequest(this.inner, account, (status) => {
      if (status === OK && account !== undefined) this.#admitted(account);
      this.#leaveGates(account, status);
      if (this.isFinished) return;
      if (status === OK) this.#deliver(request, pending);
      else if (this.onRefused === undefined) this.inner.fail(status.code, status.message);
      else this.onRefused(status, pending.client);
      this.#resumeReading();
    });
    this.#pending = pending;
    this.#gates.admit(request, pending);
    if (this.#pending !== pending) return;
    this.#isPausedByGates = true;
    this.inner.pause();
  }

  /**
   * Some requests, such as a watch's cancellation, need no permission, so the gates do not identify their user. They
   * belong to the user of the stream's earlier requests.
   */
  #admitted(account: CallRecord): void {
    if (account.user === "" && this.account?.user) account.user = this.account.user;
    else this.account = account;
  }

  #deliver(request: Req, { client }: PendingRequest): void {
    this.inner.client = client;
    this.onMessage?.(request);
  }

  #leaveGates(account: CallRecord | undefined, status: Status): void {
    this.#pending = undefined;
    if (account === undefined) return;
    this.deps.load?.ended(account, status);
    this.deps.limiter?.ended(account, status);
    this.deps.auditor?.record(account, status);
  }

  #resumeReading(): void {
    if (!this.#isPausedByGates) return;
    this.#isPausedByGates = false;
    if (!this.#isPausedByService) this.inner.resume();
  }
}

/** Presents one request of a stream as a separate call, so that the admission checks can pass or fail it alone. */
export class PendingRequest implements GatedCall {
  client: GatedCall["client"];
  readonly account: CallRecord | undefined;
  onCancel: Cancel | undefined = undefined;
  readonly #stream: Pick<GatedCall, "isFinished">;
  /** Receives `OK` or the refusal. */
  readonly #done: (status: Status) => void;

  constructor(
    stream: Pick<GatedCall, "client" | "isFinished">,
    account: CallRecord | undefined,
    done: (status: Status) => void,
  ) {
    this.client = stream.client;
    this.account = account;
    this.#stream = stream;
    this.#done = done;
  }

  get isFinished(): boolean {
    return this.#stream.isFinished;
  }

  pass(): void {
    this.#done(OK);
  }

  fail(code: StatusCode, message: string): void {
    this.#done({ code, message });
  }
}
