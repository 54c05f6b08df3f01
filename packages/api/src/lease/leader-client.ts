/** Sends lease requests to the leader's peer port, and decodes the responses. Retrying is left to the caller. */
import {
  decodeLeaseBatchResponse,
  decodeLeaseInternalResponse,
  decodeLeaseKeepAliveResponse,
  encodeLeaseBatchRequest,
  encodeLeaseInternalRequest,
  encodeLeaseKeepAliveRequest,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  ProtoError,
} from "@quorate/proto";
import type { EtcdServer, PeerResponse } from "../etcd-server.ts";
import { LEASE_BATCH_PATH, resultOfBatchTtl } from "./batch-protocol.ts";
import type { LeaseResult } from "./keeper.ts";

/** How often a running request checks whether the leader has changed. */
const LEADER_CHECK_MS = 50;
const HTTP_OK = 200;
const HTTP_NOT_FOUND = 404;
const CONTENT_TYPE = "application/protobuf";

/** The result of one attempt. It is undefined if the request must be sent again. */
export type Attempt<T> = LeaseResult<T> | undefined;

export class LeaderClient {
  readonly #server: EtcdServer;
  /**
   * The last term whose leader did not support batches. Batches are tried again in each new term, because the leader
   * may have been upgraded.
   */
  #termWithoutBatches: number | undefined;

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  /** Whether the leader may support batches of renewals. False once it turns out to be etcd or an older Quorate. */
  get takesBatches(): boolean {
    return this.#termWithoutBatches !== this.#server.raft.term;
  }

  /** The results are in the order of `ids`. There are none if the request fails as a whole. */
  renewBatch(ids: bigint[], done: (results: readonly Attempt<number>[]) => void): void {
    const { term } = this.#server.raft;
    this.#ask(LEASE_BATCH_PATH, encodeLeaseBatchRequest({ ids, sender: this.#server.memberId, term }), (response) => {
      // Here 404 means that the leader has no batch endpoint, not that a lease is missing.
      if (response?.status === HTTP_NOT_FOUND) this.#termWithoutBatches = term;
      const ttls = decoded(response, decodeLeaseBatchResponse)?.ttls;
      done(ttls?.length === ids.length ? ttls.map(resultOfBatchTtl) : []);
    });
  }

  renew(id: bigint, done: (result: Attempt<number>) => void): void {
    this.#ask("/leases", encodeLeaseKeepAliveRequest({ ID: id }), (response) =>
      done(resultOf(response, (body) => decodeLeaseKeepAliveResponse(body).TTL)),
    );
  }

  timeToLive(request: LeaseTimeToLiveRequest, done: (result: Attempt<LeaseTimeToLiveResponse>) => void): void {
    this.#ask("/leases/internal", encodeLeaseInternalRequest({ leaseTimeToLiveRequest: request }), (response) =>
      done(resultOf(response, (body) => decodeLeaseInternalResponse(body).leaseTimeToLiveResponse)),
    );
  }

  /**
   * Sends a request to the leader, and gives up as soon as the leader changes. Waiting for the request's timeout
   * instead could let a short lease expire.
   */
  #ask(path: string, body: Uint8Array, done: (response: PeerResponse | undefined) => void): void {
    const server = this.#server;
    const { lead } = server.raft;
    let isOver = false;
    const finish = (response: PeerResponse | undefined): void => {
      if (isOver) return;
      isOver = true;
      stopWatching();
      done(response);
    };
    const stopWatching = server.timers.every(LEADER_CHECK_MS, () => {
      if (server.raft.lead !== lead) finish(undefined);
    });
    server.askLeader({ path, contentType: CONTENT_TYPE, body }, finish);
  }
}

/** Reads the response of one of etcd's endpoints, where 404 means that the lease does not exist. */
function resultOf<T>(response: PeerResponse | undefined, decode: (body: Uint8Array) => T | undefined): Attempt<T> {
  if (response?.status === HTTP_NOT_FOUND) return { kind: "failed", code: "LeaseNotFound" };
  const value = decoded(response, decode);
  return value === undefined ? undefined : { kind: "ok", value };
}

/** Returns undefined unless the response is a success with a valid body. */
function decoded<T>(response: PeerResponse | undefined, decode: (body: Uint8Array) => T): T | undefined {
  if (response?.status !== HTTP_OK) return undefined;
  try {
    return decode(response.body);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}
