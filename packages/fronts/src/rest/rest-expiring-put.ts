/** `PUT ?ttl=`: grants a lease, puts the key with it, and revokes the lease if the put is refused. */
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, respondTo } from "@quorate/http";
import {
  decodeLeaseGrantResponse,
  encodeLeaseGrantRequest,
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

/** After these the put may still be applied. Revoking its lease could then delete the key. */
const UNDECIDED: readonly StatusCode[] = [
  StatusCode.Unavailable,
  StatusCode.DeadlineExceeded,
  StatusCode.Canceled,
  StatusCode.Unknown,
];

/** Its calls are not cancelled when the client leaves, because their outcome decides what becomes of the lease. */
export class ExpiringPut implements RestTask {
  readonly #context: TaskContext;
  readonly #put: Put;
  readonly #value: Uint8Array;
  #isAnswered = false;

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
    // The value is held meanwhile, so it counts against the limits of the connection.
    grant.call.start(this.#context.stream, this.#value.length, () => grant.startNow());
  }

  drained(): void {}

  refuse(code: StatusCode, message: string): void {
    this.#respond(restFailure(code, message));
  }

  over(): void {
    this.#isAnswered = true;
  }

  #write({ ID, TTL }: LeaseGrantResponse): void {
    if (this.#isAnswered) return this.#revoke(ID, () => {});
    const { path, request } = writeOf({ ...this.#put, lease: ID }, this.#value);
    this.#callOf(path, request, (code, message, bytes) => {
      if (UNDECIDED.includes(code)) return this.refuse(code, message);
      const response = code === StatusCode.OK ? writeResponse(this.#put, path, bytes) : restFailure(code, message);
      const lease: Header[] = [
        ["Kv-Lease", String(ID)],
        ["Kv-Ttl", String(TTL)],
      ];
      if (response.status === 204) this.#respond({ ...response, headers: [...response.headers, ...lease] });
      // As in etcd, the put that exceeds the quota fails, but is applied.
      else if (this.#context.methods.hasKeys(ID)) this.#respond(response);
      else this.#revoke(ID, () => this.#respond(response));
    }).startNow();
  }

  /** If this fails too, the lease expires by itself. */
  #revoke(ID: bigint, done: () => void): void {
    this.#callOf(LeaseService.leaseRevoke.path, encodeLeaseRevokeRequest({ ID }), done).startNow();
  }

  #callOf(path: string, request: Uint8Array, onResponse: OnResponse): CallTask {
    return new CallTask(this.#context, {
      path,
      request,
      newWriter: (observer) => new ResponseCollector(observer, onResponse),
    });
  }

  #respond(response: HandlerResponse): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    respondTo(this.#context.stream, response);
  }
}
