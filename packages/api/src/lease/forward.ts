/**
 * Routes lease requests to the leader: locally if this member leads, else over the peer port. Retries until the request
 * timeout if there is no leader, the response is lost, or the leader changes.
 */
import {
  decodeLeaseInternalResponse,
  decodeLeaseKeepAliveResponse,
  encodeLeaseInternalRequest,
  encodeLeaseKeepAliveRequest,
  type LeaseTimeToLiveResponse,
  newLeaseKeepAliveRequest,
  newLeaseTimeToLiveRequest,
  ProtoError,
} from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer, PeerResponse } from "../etcd-server.ts";
import type { LeaseKeeper, LeaseResult } from "./keeper.ts";

/** The delay before a retry. */
const RETRY_MS = 50;
const HTTP_OK = 200;
const HTTP_NOT_FOUND = 404;
const CONTENT_TYPE = "application/protobuf";
/** This member lost its leadership during the request, or has not yet applied the first entry of its term. */
const LEADER_CHANGED: ReadonlySet<ServiceErrorCode> = new Set(["NotPrimary", "TimeoutDueToLeaderFail"]);

/** The waiting call, which may be cancelled before the response. */
type Waiter = { readonly isFinished: boolean };

/** One kind of request: how the leader serves it locally, and how it is forwarded. */
type ForwardedRequest<T> = {
  readonly path: string;
  readonly body: Uint8Array;
  readonly here: (done: (result: LeaseResult<T>) => void) => void;
  /** Returns undefined for an invalid response. @throws ProtoError */
  readonly decode: (body: Uint8Array) => T | undefined;
};

export class LeaseForwarder {
  readonly #server: EtcdServer;
  readonly #keeper: LeaseKeeper;

  constructor(server: EtcdServer, keeper: LeaseKeeper) {
    this.#server = server;
    this.#keeper = keeper;
  }

  /** Renews a lease and returns its TTL in seconds. @param arrivedAfter as for the keeper. */
  renew(
    { id, arrivedAfter }: { readonly id: bigint; readonly arrivedAfter: number },
    waiter: Waiter,
    done: (result: LeaseResult<number>) => void,
  ): void {
    const forwarded: ForwardedRequest<number> = {
      path: "/leases",
      body: encodeLeaseKeepAliveRequest(newLeaseKeepAliveRequest({ ID: id })),
      here: (onResult) => this.#keeper.renew(id, onResult, arrivedAfter),
      decode: (body) => decodeLeaseKeepAliveResponse(body).TTL,
    };
    this.#run(forwarded, waiter, done);
  }

  /** A lease's remaining TTL. The response's header is meaningless. */
  timeToLive(
    { id, withKeys }: { readonly id: bigint; readonly withKeys: boolean },
    waiter: Waiter,
    done: (result: LeaseResult<LeaseTimeToLiveResponse>) => void,
  ): void {
    const leaseTimeToLiveRequest = newLeaseTimeToLiveRequest({ ID: id, keys: withKeys });
    const forwarded: ForwardedRequest<LeaseTimeToLiveResponse> = {
      path: "/leases/internal",
      body: encodeLeaseInternalRequest({ leaseTimeToLiveRequest }),
      here: (onResult) => this.#keeper.timeToLive(id, withKeys, onResult),
      decode: (body) => decodeLeaseInternalResponse(body).leaseTimeToLiveResponse,
    };
    this.#run(forwarded, waiter, done);
  }

  #run<T>(forwarded: ForwardedRequest<T>, waiter: Waiter, done: (result: LeaseResult<T>) => void): void {
    const server = this.#server;
    const deadlineMs = server.now() + server.limits.requestTimeoutMs;
    const again = (): void => {
      // The client is gone.
      if (waiter.isFinished) return done({ kind: "failed", code: "Timeout" });
      if (server.now() >= deadlineMs) {
        return done({ kind: "failed", code: server.raft.lead === 0n ? "NoLeader" : "Timeout" });
      }
      server.timers.after(RETRY_MS, attempt);
    };
    const onLocalResult = (result: LeaseResult<T>): void => {
      if (result.kind === "failed" && LEADER_CHANGED.has(result.code)) again();
      else done(result);
    };
    const attempt = (): void => {
      if (server.raft.isLeader) return forwarded.here(onLocalResult);
      if (server.raft.lead === 0n) return again();
      this.#askLeader(forwarded, (result) => {
        if (result?.status === HTTP_NOT_FOUND) return done({ kind: "failed", code: "LeaseNotFound" });
        const value = result?.status === HTTP_OK ? decodeResponse(forwarded, result.body) : undefined;
        if (value === undefined) again();
        else done({ kind: "ok", value });
      });
    };
    attempt();
  }

  /** Aborts when the leader changes: a request to a lost host would time out later than a short lease expires. */
  #askLeader({ path, body }: ForwardedRequest<unknown>, done: (result: PeerResponse | undefined) => void): void {
    const server = this.#server;
    const { lead } = server.raft;
    let isOver = false;
    const finish = (result: PeerResponse | undefined): void => {
      if (isOver) return;
      isOver = true;
      stopWatching();
      done(result);
    };
    const stopWatching = server.timers.every(RETRY_MS, () => {
      if (server.raft.lead !== lead) finish(undefined);
    });
    server.askLeader({ path, contentType: CONTENT_TYPE, body }, finish);
  }
}

/** Decodes the leader's response; undefined if it is invalid. */
function decodeResponse<T>({ decode }: ForwardedRequest<T>, body: Uint8Array): T | undefined {
  try {
    return decode(body);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}
