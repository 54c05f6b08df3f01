/**
 * `PUT ?ttl=`: grants a lease, puts the key with it, and revokes the lease if the put is refused. While a rate limit
 * delays the put, the lease is kept alive, so that the key still gets its whole TTL.
 */
import { MessageCall } from "@quorate/api";
import { assert, type Cancel } from "@quorate/base";
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, respondTo } from "@quorate/http";
import {
  decodeLeaseGrantResponse,
  encodeLeaseGrantRequest,
  encodeLeaseKeepAliveRequest,
  encodeLeaseRevokeRequest,
  type LeaseGrantResponse,
  LeaseService,
} from "@quorate/proto";
import { type OnResponse, ResponseCollector } from "./response-collector.ts";
import { writeOf } from "./rest-calls.ts";
import type { Put } from "./rest-operation.ts";
import { writeResponse } from "./rest-responses.ts";
import { restFailure } from "./rest-status.ts";
import { CallTask, type RestTask, type TaskContext } from "./rest-task.ts";

/** After these errors the put may still be applied. Its lease must stay, because revoking it could delete the key. */
const UNDECIDED: readonly StatusCode[] = [
  StatusCode.Unavailable,
  StatusCode.DeadlineExceeded,
  StatusCode.Canceled,
  StatusCode.Unknown,
];

const RENEWALS_PER_TTL = 3;
/** Caps the renewal interval, because a TTL can exceed the longest delay that a timer supports. */
const MAX_RENEWAL_MS = 60_000;

/**
 * Makes the LeaseGrant and Put calls for one request. If the client disconnects, a call that is still waiting for a
 * rate limit is dropped. A call that has already started continues, because its outcome decides whether the lease must
 * be revoked.
 */
export class ExpiringPut implements RestTask {
  readonly #context: TaskContext;
  readonly #put: Put;
  readonly #value: Uint8Array;
  #isAnswered = false;
  /** The LeaseGrant or Put call that a rate limit has delayed, if any. */
  #delayed: CallTask | undefined = undefined;
  #lease: LeaseGrantResponse | undefined = undefined;
  #stopRenewing: Cancel | undefined = undefined;

  constructor(context: TaskContext, put: Put, value: Uint8Array) {
    this.#context = context;
    this.#put = put;
    this.#value = value;
  }

  start(): void {
    const request = encodeLeaseGrantRequest({ TTL: this.#put.ttl, ID: 0n });
    const grant = this.#callOf(LeaseService.leaseGrant.path, request, (code, message, response) => {
      if (code === StatusCode.OK) this.#write(decodeLeaseGrantResponse(response));
      else this.refuse(code, message);
    });
    // The value stays in memory during the grant, so its size counts against the connection's limits.
    grant.call.start(this.#value.length, () => grant.startNow());
  }

  drained(): void {}

  refuse(code: StatusCode, message: string): void {
    this.#respond(restFailure(code, message));
    this.#dropDelayed();
  }

  over(): void {
    this.#isAnswered = true;
    this.#dropDelayed();
  }

  #onDelay(task: CallTask): void {
    this.#delayed = task;
    if (this.#isAnswered) return this.#dropDelayed();
    if (this.#lease === undefined) return;
    const { ID, TTL } = this.#lease;
    const intervalMs = Math.min((TTL * 1_000) / RENEWALS_PER_TTL, MAX_RENEWAL_MS);
    this.#stopRenewing ??= this.#context.timers.every(intervalMs, () => this.#renew(ID));
  }

  /** Cancels the LeaseGrant or Put call if it is still waiting for a rate limit. Only a waiting call has `onCancel`. */
  #dropDelayed(): void {
    const task = this.#delayed;
    if (task?.call.onCancel === undefined || task.call.isFinished) return;
    task.over();
    this.#stopRenewing?.();
    if (this.#lease !== undefined) this.#revoke(this.#lease.ID, () => {});
  }

  /** Renews the lease. The result is ignored, because the put itself fails if the lease has expired. */
  #renew(ID: bigint): void {
    const { methods, client } = this.#context;
    const method = methods.find(LeaseService.leaseKeepAlive.path);
    assert(method !== undefined, "the methods of /kv/ are served");
    const sink = { message() {}, end() {}, queuedBytes: () => 0 };
    const call = new MessageCall(method, sink, { client, maxQueuedBytes: Number.POSITIVE_INFINITY });
    call.open();
    call.take(encodeLeaseKeepAliveRequest({ ID }));
    call.takeEnd();
  }

  #write(granted: LeaseGrantResponse): void {
    const { ID, TTL } = granted;
    this.#lease = granted;
    if (this.#isAnswered) return this.#revoke(ID, () => {});
    const { path, request } = writeOf({ ...this.#put, lease: ID }, this.#value);
    this.#callOf(path, request, (code, message, bytes) => {
      this.#stopRenewing?.();
      if (this.#stopRenewing !== undefined && code === StatusCode.OK) this.#renew(ID);
      if (UNDECIDED.includes(code)) return this.refuse(code, message);
      const response = code === StatusCode.OK ? writeResponse(this.#put, path, bytes) : restFailure(code, message);
      const lease: Header[] = [
        ["Kv-Lease", String(ID)],
        ["Kv-Ttl", String(TTL)],
      ];
      if (response.status === 204) this.#respond({ ...response, headers: [...response.headers, ...lease] });
      // As in etcd, a put that exceeds the quota returns an error but is applied. Its lease must then be kept.
      else if (this.#context.methods.hasKeys(ID)) this.#respond(response);
      else this.#revoke(ID, () => this.#respond(response));
    }).startNow();
  }

  /** Revokes the unused lease. A failure is harmless, because the lease then expires by itself. */
  #revoke(ID: bigint, done: () => void): void {
    this.#callOf(LeaseService.leaseRevoke.path, encodeLeaseRevokeRequest({ ID }), done).startNow();
  }

  #callOf(path: string, request: Uint8Array, onResponse: OnResponse): CallTask {
    const task = new CallTask(this.#context, {
      path,
      request,
      newWriter: (observer) => new ResponseCollector(observer, onResponse),
    });
    task.call.onWait = () => this.#onDelay(task);
    return task;
  }

  #respond(response: HandlerResponse): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    respondTo(this.#context.stream, response);
  }
}
