/**
 * The public types of an embedded member. They are shipped in the package `quorate` with everything that they refer to,
 * so they must not refer to internals.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { CodedError } from "@quorate/base";

export type StartOptions = {
  /** Default: `default`. */
  readonly name?: string | undefined;
  /** Keeps the data across starts. Default: a temporary directory that `close` removes. */
  readonly dataDir?: string | undefined;
  /** The address to listen on and to advertise. Default: 127.0.0.1. */
  readonly host?: string | undefined;
  /** The client port. 0 or undefined picks a free one. */
  readonly clientPort?: number | undefined;
  /** The peer port. 0 or undefined picks a free one. */
  readonly peerPort?: number | undefined;
  /** Flags of `quorate --help` without their dashes: `{ "auto-compaction-retention": "1h" }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean | undefined>> | undefined;
  /** Receives each log line, a JSON object. By default nothing is logged. */
  readonly log?: ((line: string) => void) | undefined;
};

/** Why a member exited: `stop` or `close`, removal from its cluster, or a failure. */
export type MemberEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "removed" }
  | { readonly reason: "failed"; readonly error: Error };

/** A member that is running or can be restarted. */
export type EmbeddedMember = {
  readonly name: string;
  /** The address for clients: `127.0.0.1:PORT`. */
  readonly endpoint: string;
  /** `endpoint` with its scheme. */
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  /** Resolves when the member exits for any reason, and never rejects. Each start makes a new promise. */
  readonly ended: Promise<MemberEnd>;
  /** Deletes every key and lease. The revision keeps growing, and watchers are notified. */
  clear(): Promise<void>;
  /** Stops the member gracefully and keeps its data. */
  stop(): Promise<void>;
  /** Restarts the member after `stop`, on the same ports. Resolves once it serves clients. */
  start(): Promise<void>;
  /** Stops the member permanently, and removes its data directory if that is temporary. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

export type EmbedErrorCode =
  /** An unknown or invalid option. */
  | "BadOption"
  /** The member is not running, or exited before it was ready. */
  | "Ended";

export class EmbedError extends CodedError<{ readonly code: EmbedErrorCode }> {
  override readonly name = "EmbedError";

  constructor(code: EmbedErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
