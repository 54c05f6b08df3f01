/**
 * What auth needs from the host process: password hashing, which is slow and runs on other threads, and signed tokens.
 */
import type { Cancel } from "@quorate/base";
import type { Requester } from "@quorate/machine";

/**
 * Hashes and verifies passwords. Both methods queue their work, and return a function that cancels the work. `done` is
 * not called after a cancellation. The caller must limit how much work it queues.
 */
export type Passwords = {
  readonly hash: (password: string, done: (hash: Uint8Array | Error) => void) => Cancel;
  /**
   * Checks a password against a hash. For an unknown user `hash` is undefined, and the check fails but takes just as
   * long, so that timing does not reveal which users exist.
   */
  readonly verify: (password: string, hash: Uint8Array | undefined, done: (isRight: boolean | Error) => void) => Cancel;
};

/** Self-contained tokens (JWT), which name their user and the auth revision of the login. */
export type SignedTokens = {
  /** `done` receives the token, or undefined if this member has only a verification key. */
  readonly sign: (caller: Requester, done: (token: string | undefined) => void) => void;
  /** `done` receives the token's user, or undefined if the token is invalid or has expired. */
  readonly verify: (token: string, done: (caller: Requester | undefined) => void) => void;
};
