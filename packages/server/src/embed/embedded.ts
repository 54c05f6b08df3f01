/**
 * The public types of an embedded member. The `quorate` package ships these types, and every type that they refer to.
 * So they must not refer to internal types.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { CodedError } from "@quorate/base";
import type { Client, ConnectOptions } from "@quorate/client";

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

/** The options of `connect` in `quorate/client`, without those that choose endpoints or wait for them. */
export type EmbeddedClientOptions = Omit<ConnectOptions, "endpoints" | "connectTimeoutMs" | "signal">;

/** Why a member exited: `stop` or `close`, `kill`, removal from its cluster, or a failure. */
export type MemberEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "killed" }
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
  /** A new client that talks only to this member. It reconnects after a restart, and `close` closes it. */
  client(options?: EmbeddedClientOptions): Client;
  /**
   * Deletes every key and lease of the cluster, whatever the namespace. Users and roles are kept, the revision keeps
   * growing, and watchers are notified. It needs a quorum, but no login.
   */
  clear(): Promise<void>;
  /** Stops the member gracefully and keeps its data. */
  stop(): Promise<void>;
  /**
   * Stops the member as a crash would: its connections are closed at once, and it neither transfers leadership nor
   * commits its backend. Resolves once its ports and files are released.
   */
  kill(): Promise<void>;
  /** Restarts the member on the same ports. Resolves once it serves clients, which needs a quorum. */
  start(): Promise<void>;
  /** Stops the member permanently, and removes its data directory if that is temporary. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

/** A member of a cluster, its name, or its index in `members`. */
export type MemberRef = EmbeddedMember | string | number;

/** One side of a partition. */
export type MemberGroup = MemberRef | readonly MemberRef[];

export type EmbedErrorCode =
  /** An unknown or invalid option. */
  | "BadOption"
  /** The member is not running, or exited before it was ready. */
  | "Ended"
  /** The cluster had no leader in time. */
  | "NoLeader";

export class EmbedError extends CodedError<{ readonly code: EmbedErrorCode }> {
  override readonly name = "EmbedError";

  constructor(code: EmbedErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
