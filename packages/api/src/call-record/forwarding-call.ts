/** A base class that delegates every method to an inner call. Subclasses override the methods that they observe. */
import type { StatusCode, Timers } from "@quorate/base";
import type { KeyRange } from "@quorate/mvcc";
import type { Call, Client } from "../call/call.ts";
import type { Holding } from "../client-memory/holding.ts";
import type { CallRecord } from "./account.ts";
import type { AccountUsers } from "./ports.ts";

/** What the calls of one method share. */
export type CallDeps<Res> = AccountUsers & {
  readonly timers: Pick<Timers, "after">;
  readonly encodeResponse: (response: Res) => Uint8Array;
};

/** How often a stream that is delayed by a rate limit checks whether the limit still applies. */
const RECHECK_MS = 1_000;

type Callback = (() => void) | undefined;

export abstract class ForwardingCall<Req, Res> implements Call<Req, Res> {
  abstract readonly account: CallRecord | undefined;
  abstract onMessage: ((request: Req) => void) | undefined;
  abstract onEnd: Callback;
  abstract onCancel: Callback;
  protected readonly inner: Call<Req, Res>;
  protected readonly deps: CallDeps<Res>;
  #onDrain: Callback = undefined;
  /** The service may write again only when neither a rate limit nor a slow client holds it back. */
  #awaitsLimit = false;
  #awaitsClient = false;

  constructor(inner: Call<Req, Res>, deps: CallDeps<Res>) {
    this.inner = inner;
    this.deps = deps;
  }

  get client(): Client {
    return this.inner.client;
  }

  set client(client: Client) {
    this.inner.client = client;
  }

  get holding(): Holding | undefined {
    return this.inner.holding;
  }

  get onDrain(): Callback {
    return this.#onDrain;
  }

  set onDrain(onDrain: Callback) {
    this.#onDrain = onDrain;
    this.inner.onDrain = () => {
      this.#awaitsClient = false;
      if (!this.#awaitsLimit) this.#onDrain?.();
    };
  }

  get isFinished(): boolean {
    return this.inner.isFinished;
  }

  /**
   * Returns Infinity while a rate limit delays the call. Some services, such as Snapshot, stop sending when too many
   * bytes are queued, so Infinity makes them pause.
   */
  get queuedBytes(): number {
    return this.#awaitsLimit ? Number.POSITIVE_INFINITY : this.inner.queuedBytes;
  }

  retainConnection(ms: number): void {
    this.inner.retainConnection?.(ms);
  }

  pause(): void {
    this.inner.pause();
  }

  resume(): void {
    this.inner.resume();
  }

  respond(response: Res): void {
    this.inner.respond(response);
  }

  defersRead(byteLength: number, again: () => void): boolean {
    return this.inner.defersRead(byteLength, again);
  }

  keep(byteLength: number): void {
    this.inner.keep?.(byteLength);
  }

  respondSliced(byteLength: number, ownsSlices?: boolean): void {
    this.inner.respondSliced(byteLength, ownsSlices);
  }

  failSliced(code: StatusCode, message: string): boolean {
    return this.inner.failSliced(code, message);
  }

  writeSlice(bytes: Uint8Array): boolean {
    return this.inner.writeSlice(bytes);
  }

  write(response: Res): boolean {
    return this.writeBytes(this.deps.encodeResponse(response));
  }

  writeBytes(bytes: Uint8Array): boolean {
    return this.#mayContinue(this.sent(bytes.length, undefined, bytes), this.inner.writeBytes(bytes));
  }

  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array, watched?: KeyRange): boolean {
    const waitMs = this.sent(headBytes + body.length, watched, body);
    return this.#mayContinue(waitMs, this.inner.writeParts(head, headBytes, body), watched);
  }

  end(): void {
    this.inner.end();
  }

  fail(code: StatusCode, message: string): void {
    this.inner.fail(code, message);
  }

  /** Reports a response's size to the load counters and rate limits. Returns the delay in ms for the next response. */
  protected sent(bytes: number, watched: KeyRange | undefined, message?: Uint8Array): number {
    const { account } = this;
    if (account === undefined || this.inner.isFinished) return 0;
    this.deps.load?.sent(account, bytes, watched);
    return this.deps.limiter?.sent(account, bytes, watched, message) ?? 0;
  }

  /** Whether the service may write again. A rate limit causes the same backpressure as a client that reads slowly. */
  #mayContinue(waitMs: number, hasCapacity: boolean, watched?: KeyRange): boolean {
    this.#awaitsClient = !hasCapacity;
    if (waitMs > 0 && !this.#awaitsLimit) this.#awaitLimit(waitMs, watched);
    return hasCapacity && !this.#awaitsLimit;
  }

  /**
   * Holds back `onDrain` for `waitMs`, to enforce a rate limit. The wait ends early if the limit is lifted, and is
   * never extended by the bytes that other calls send meanwhile.
   */
  #awaitLimit(waitMs: number, watched: KeyRange | undefined): void {
    const { account } = this;
    this.#awaitsLimit = true;
    this.deps.timers.after(Math.min(waitMs, RECHECK_MS), () => {
      if (this.isFinished) return;
      const owedMs = (account && this.deps.limiter?.sent(account, 0, watched)) ?? 0;
      const leftMs = Math.min(waitMs - RECHECK_MS, owedMs);
      if (leftMs > 0) return this.#awaitLimit(leftMs, watched);
      this.#awaitsLimit = false;
      if (!this.#awaitsClient) this.#onDrain?.();
    });
  }
}
