/**
 * A call as services see it, whoever carries it: gRPC, the simulated network, a test. It ends once, by `respond`, the last slice, `end`,
 * `fail`, or because its client is gone; what a service says later is dropped.
 *
 * Answers are protobuf messages: a method's codec makes them (`respond`, `write`), or the service has made them already.
 */
import type { Caller } from "@quorate/host";
import type { StatusCode } from "./status-code.ts";

/** What a client shows for who it is. */
export type Credentials = {
  /** Undefined where it sends none. */
  readonly token: string | undefined;
  /** The name in its certificate, where certificates stand for users. */
  readonly commonName: string | undefined;
};

export const NO_CREDENTIALS: Credentials = { token: undefined, commonName: undefined };

/** Who calls, and what their client says of itself. Calls of one client may share it. */
export type Client = {
  /** Nobody, until a gate has looked at the credentials. */
  readonly caller: Caller;
  readonly credentials: Credentials;
  /** The version of the API that it speaks, "unknown" where it names none; undefined where what it says is no text. */
  readonly apiVersion: string | undefined;
  /** It wants to hear nothing from a member that has no leader. */
  readonly wantsLeader: boolean;
};

export interface Call<Req, Res> {
  /** The gate that finds out who calls puts it here. */
  client: Client;

  /** The next message of a client that streams. Its service sets it; messages wait while the call is paused. */
  onMessage: ((request: Req) => void) | undefined;
  /** A client that streams sent its last message. */
  onEnd: (() => void) | undefined;
  /** The client is gone, or waits no longer. A call without it counts as work until it is answered. */
  onCancel: (() => void) | undefined;
  /** What was written has gone: there is room for more. */
  onDrain: (() => void) | undefined;
  /** Takes no messages until `resume`. */
  pause(): void;
  resume(): void;

  /** It was answered, or nobody waits for the answer any more. */
  readonly isFinished: boolean;
  /** Octets of answers that the client has not taken. */
  readonly queuedBytes: number;
  /** The only answer. */
  respond(response: Res): void;
  /**
   * Whether a read's answer of `byteLength` octets has to wait, because the client has much to take already. It is to be dropped then, and
   * `again` is called when there is room.
   */
  waitsForRoom(byteLength: number, again: () => void): boolean;
  /** Begins an only answer of `byteLength` octets that comes in slices. @param areGiven nobody looks at a slice again. */
  respondSliced(byteLength: number, areGiven?: boolean): void;
  /** The next slice, which must not change any more. False where no more are wanted now: after `onDrain`, or never. */
  writeSlice(bytes: Uint8Array): boolean;
  /** One answer of a stream. False where the next should wait for `onDrain`; this one is sent all the same. */
  write(response: Res): boolean;
  /** `write` of an encoded answer, which must not change any more. */
  writeBytes(bytes: Uint8Array): boolean;
  /** `write` of an encoded answer in two parts: the first octets of `head`, which are copied, and `body`, which many calls may share. */
  writeParts(head: Uint8Array, headBytes: number, body: Uint8Array): boolean;
  /** A stream of answers ends well. */
  end(): void;
  fail(code: StatusCode, message: string): void;
}
