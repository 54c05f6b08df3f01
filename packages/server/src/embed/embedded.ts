/**
 * What a program sees of a member inside of it. These types go into the package `quorate` with all that they name, so they name nothing of how a
 * member is made.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { CodedError } from "@quorate/base";

export type StartOptions = {
  /** `default` without it. */
  readonly name?: string;
  /** Where the data is kept, and found again at the next start. Without it the data goes with the member. */
  readonly dataDir?: string;
  /** The address to listen on and to be reached at; 127.0.0.1 without it. */
  readonly host?: string;
  /** Where clients are served; 0, or nothing, takes a free port. */
  readonly clientPort?: number;
  /** Where other members are served; 0, or nothing, takes a free port. */
  readonly peerPort?: number;
  /** Flags of `quorate --help` without their dashes: `{ "auto-compaction-retention": "1h" }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /** Takes the log line by line, each a JSON object. Without it there is none. */
  readonly log?: (line: string) => void;
};

/** How a member ended: by `stop` or `close`, because its cluster removed it, or because it could not go on. */
export type MemberEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "removed" }
  | { readonly reason: "failed"; readonly error: Error };

/** A member that runs, or can be started again. */
export type EmbeddedMember = {
  readonly name: string;
  /** Where clients reach it: `127.0.0.1:PORT`. */
  readonly endpoint: string;
  /** The same with its scheme. */
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  /** Resolves when the member has ended, whatever the reason, and never rejects. A member that is started again has a new one. */
  readonly ended: Promise<MemberEnd>;
  /** Deletes every key and lease. Revisions go on, and watchers are told. */
  clear(): Promise<void>;
  /** Ends it in good order and keeps its data. */
  stop(): Promise<void>;
  /** Goes on after `stop`, at the same ports; resolves once it serves. */
  start(): Promise<void>;
  /** Ends it for good. Data that was to go with the member is removed. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

export type EmbedErrorCode =
  /** An option that no member takes. */
  | "BadOption"
  /** The member ended before it served. */
  | "Ended";

export class EmbedError extends CodedError<{ readonly code: EmbedErrorCode }> {
  override readonly name = "EmbedError";

  constructor(code: EmbedErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
