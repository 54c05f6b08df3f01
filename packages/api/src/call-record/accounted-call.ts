/**
 * Wraps a call that has a single request, and records its result in a `CallRecord`, which the audit log, the limits and
 * the load counters read. The wrapper sees the service's result even if the client has left, so a write is recorded
 * with its real result. A response stream may never end, so it is audited at its first response.
 */
import { StatusCode } from "@quorate/base";
import type { OpOutcome } from "@quorate/machine";
import type { KeyRange } from "@quorate/mvcc";
import type { Call } from "../call/call.ts";
import type { Status } from "../call/statuses.ts";
import type { CallRecord } from "./account.ts";
import { type CallDeps, ForwardingCall } from "./forwarding-call.ts";

export const OK: Status = { code: StatusCode.OK, message: "" };
/** The client has left, or its deadline has passed. */
export const CANCELLED: Status = { code: StatusCode.Canceled, message: "context canceled" };

/** The KV service responds with the state machine's `OpOutcome`. Other services respond with protobuf messages. */
type Response = OpOutcome | { readonly kind?: undefined; readonly header?: { readonly revision: number } };

export class AccountedCall<Req, Res> extends ForwardingCall<Req, Res> {
  readonly account: CallRecord;
  onMessage: undefined;
  onEnd: undefined;
  #onCancel: (() => void) | undefined = undefined;
  #isAudited = false;
  #hasEnded = false;
  /** True once the response is held back until its audit record is written. The service sees a finished call. */
  #isHeld = false;

  constructor(inner: Call<Req, Res>, account: CallRecord, deps: CallDeps<Res>) {
    super(inner, deps);
    this.account = account;
  }

  get onCancel(): (() => void) | undefined {
    return this.#onCancel;
  }

  /**
   * Sets `onCancel` on the inner call only if the service provides a callback. Always setting it would exempt every
   * call from its connection's limit on running calls (see `Call.onCancel`).
   */
  set onCancel(onCancel: (() => void) | undefined) {
    this.#onCancel = onCancel;
    this.inner.onCancel = onCancel && (() => this.#cancelled());
    if (onCancel !== undefined) this.inner.settle?.();
  }

  override get isFinished(): boolean {
    return this.#isHeld || this.inner.isFinished;
  }

  override respond(response: Res): void {
    if (this.#isHeld) return;
    if (!this.#hasEnded) this.#noteResponse(response);
    if (!this.#end(OK)) return this.inner.respond(response);
    this.#isHeld = true;
    this.deps.auditor?.whenWritten(this.account, (failure) => {
      if (failure === undefined) this.inner.respond(response);
      else this.inner.fail(failure.code, failure.message);
    });
  }

  /** Unlike `respond`, this never waits for the audit record, because only reads send their response in slices. */
  override respondSliced(byteLength: number, ownsSlices?: boolean): void {
    this.sent(byteLength, undefined);
    this.#end(OK);
    this.inner.respondSliced(byteLength, ownsSlices);
  }

  override end(): void {
    this.#end(OK);
    this.inner.end();
  }

  override fail(code: StatusCode, message: string): void {
    if (this.#isHeld) return;
    this.#end({ code, message });
    this.inner.fail(code, message);
  }

  override writeBytes(bytes: Uint8Array): boolean {
    this.#audit(OK);
    return super.writeBytes(bytes);
  }

  override writeParts(head: Uint8Array, headBytes: number, body: Uint8Array, watched?: KeyRange): boolean {
    this.#audit(OK);
    return super.writeParts(head, headBytes, body, watched);
  }

  #cancelled(): void {
    if (this.#isHeld) return;
    this.#end(CANCELLED);
    this.#onCancel?.();
  }

  #noteResponse(response: Res): void {
    const result = response as Response;
    if (result.kind === undefined) {
      this.account.revision = result.header?.revision ?? 0;
      this.sent(this.deps.encodeResponse(response).length, undefined);
      return;
    }
    this.account.settle(result);
    const bytes = rowBytes(result);
    if (bytes > 0) this.sent(bytes, undefined);
  }

  /** Reports the end of the call once. Returns true if the response must wait for its audit record. */
  #end(status: Status): boolean {
    if (this.#hasEnded) return false;
    this.#hasEnded = true;
    this.deps.load?.ended(this.account, status);
    this.deps.limiter?.ended(this.account, status);
    return this.#audit(status);
  }

  #audit(status: Status): boolean {
    if (this.#isAudited) return false;
    this.#isAudited = true;
    return this.deps.auditor?.record(this.account, status) ?? false;
  }
}

/** The bytes of the keys and values in a response. */
export function rowBytes(outcome: OpOutcome): number {
  switch (outcome.kind) {
    case "range":
      return (outcome.packed?.byteLength ?? 0) + outcome.rows.reduce((sum, row) => sum + row.length, 0);
    case "put":
      return outcome.prevRow?.length ?? 0;
    case "deleteRange":
      return outcome.prevRows.reduce((sum, row) => sum + row.length, 0);
    case "txn":
      return outcome.outcomes.reduce((sum, inner) => sum + rowBytes(inner), 0);
  }
}
