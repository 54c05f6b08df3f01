/**
 * The interface through which services handle a call. It hides the transport, which may be gRPC, the simulated network
 * or a test.
 *
 * A call ends when the service calls `respond`, `end` or `fail`, or writes the last slice of a response. A call also
 * ends when its client leaves. Any later output is dropped.
 *
 * Responses are protobuf messages. `respond` and `write` encode them with the method's codec. The other methods take
 * bytes that the service has already encoded.
 */
import type { StatusCode } from "@quorate/base";
import type { Caller } from "@quorate/host";
import type { KeyRange } from "@quorate/mvcc";
import type { CallRecord, Origin } from "../call-record/account.ts";
import type { Holding } from "../client-memory/holding.ts";

/** What a client presents to authenticate. */
export type Credentials = {
  /** Undefined if the client sent none. */
  readonly token: string | undefined;
  /** The common name of the client's certificate, if client certificate authentication is enabled. */
  readonly commonName: string | undefined;
  /**
   * The certificate's common name if the call came through a gateway. `commonName` is then undefined. As in etcd, this
   * name does not authenticate the caller.
   */
  readonly gatewayName?: string | undefined;
};

/**
 * Returns the name that the audit log, the load counters and the limits use for a caller while auth is disabled. It
 * must never decide a permission.
 */
export function certificateNameOf({ commonName, gatewayName }: Credentials): string {
  return commonName ?? gatewayName ?? "";
}

export const NO_CREDENTIALS: Credentials = { token: undefined, commonName: undefined };

/** The caller, and the metadata that its client sent. Calls of one client may share it. */
export type Client = {
  /** The authenticated user. It is `NOBODY` until the credentials have been checked. */
  readonly caller: Caller;
  readonly credentials: Credentials;
  /** The client's API version: "unknown" if it sent none, undefined if it is not valid UTF-8. */
  readonly apiVersion: string | undefined;
  /** The client requires a leader (`hasleader: true`). */
  readonly wantsLeader: boolean;
  readonly origin?: Origin | undefined;
  /** Set when a health check is denied. Its client takes that for a sign of health, so it is not logged. */
  readonly isHealthCheck?: true;
};

/** The parts of a call that the admission checks (gates) use. */
export type GatedCall = Pick<Call<never, unknown>, "client" | "account" | "isFinished" | "fail" | "onCancel">;

export interface Call<Req, Res> {
  /** The sender of the call. Authentication replaces this object with a copy that has `caller` set. */
  client: Client;
  /** The request's record for the load counters, the limits and the audit log. It is unset if none of them needs it. */
  readonly account?: CallRecord | undefined;
  /** What a call that may stay open counts in the budget of its client. The call releases it when it ends. */
  holding?: Holding | undefined;
  /** Makes the transport stop counting the call, because `holding` does. */
  handOver?(): void;

  /** Receives the messages of a streaming client. The service sets it. Messages wait while the call is paused. */
  onMessage: ((request: Req) => void) | undefined;
  /** Called when a streaming client has sent its last message. */
  onEnd: (() => void) | undefined;
  /**
   * Called when the client is gone or its deadline has passed. A call without this callback counts towards its
   * connection's limit on running calls until it responds.
   */
  onCancel: (() => void) | undefined;
  /**
   * Stops counting the call towards its connection's limit on running calls. Call it if `onCancel` is set late, for
   * example after verifying a token.
   */
  settle?(): void;
  /**
   * Keeps the call's connection open for the next `ms` milliseconds, so that the client can keep renewing its leases.
   * Without this, a member that falls behind would close the connection.
   */
  retainConnection?(ms: number): void;
  /** Called when the queued output has been sent, and more may be written. */
  onDrain: (() => void) | undefined;
  /** Delivers no messages until `resume`. */
  pause(): void;
  resume(): void;

  /** The call has responded, or was cancelled. */
  readonly isFinished: boolean;
  /** Response bytes that the client has not read. */
  readonly queuedBytes: number;
  /** Sends the single response. */
  respond(response: Res): void;
  /**
   * Returns true if too much is queued for the client to send a response that takes `byteLength` bytes now. The service
   * must then discard the response, and repeat the read when `again` is called.
   */
  defersRead(byteLength: number, again: () => void): boolean;
  /** Sets how much memory the service keeps for responses that it has not written yet, so that the budget counts it. */
  keep?(byteLength: number): void;
  /**
   * Begins a single response that is written in slices.
   * @param ownsSlices whether the call takes ownership of the slices.
   */
  respondSliced(byteLength: number, ownsSlices?: boolean): void;
  /**
   * Writes a slice, which must not be modified afterwards. Returns false if the next slice must wait for `onDrain`, or
   * if the call is over.
   */
  writeSlice(bytes: Uint8Array): boolean;
  /**
   * Fails a call whose sliced response has begun. Returns true if the error can only follow a whole message, as in
   * gRPC. The service must then still write the remaining slices, which need only be valid protobuf.
   */
  failSliced(code: StatusCode, message: string): boolean;
  /**
   * Sends one response of a stream, even if buffers are full. Returns false if the caller should wait for `onDrain`.
   */
  write(response: Res): boolean;
  /** `write` for an encoded response, which must not be modified afterwards. */
  writeBytes(bytes: Uint8Array): boolean;
  /**
   * Like `writeBytes`, for a response in two parts. The first `headBytes` bytes of `head` are copied, and `body` may be
   * shared between calls.
   * @param watched the watch's key range, if the response holds watch events. It is used for accounting.
   */
  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array, watched?: KeyRange): boolean;
  /** Ends a stream of responses with status OK. */
  end(): void;
  fail(code: StatusCode, message: string): void;
}
