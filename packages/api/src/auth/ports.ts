/** What users need of the process around the member: hashing, which takes long and is done elsewhere, and tokens that are signed. */
import type { Cancel } from "@quorate/base";
import type { Requester } from "@quorate/machine";

/** Both methods queue their work. They return a function that drops it, after which `done` is not called. The caller bounds the queue. */
export type Passwords = {
  readonly hash: (password: string, done: (hash: Uint8Array | Error) => void) => Cancel;
  /** Whether a password matches a hash. Without a hash it never does, after the same time, so timing does not reveal which users exist. */
  readonly verify: (password: string, hash: Uint8Array | undefined, done: (isRight: boolean | Error) => void) => Cancel;
};

/** Tokens that say themselves for whom they stand, and since which revision of users and roles. */
export type SignedTokens = {
  /** @param done told the token, or undefined where this member can only verify. */
  readonly sign: (caller: Requester, done: (token: string | undefined) => void) => void;
  /** @param done told who it stands for; undefined where it is not valid, or not any more. */
  readonly verify: (token: string, done: (caller: Requester | undefined) => void) => void;
};
