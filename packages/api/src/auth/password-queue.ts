/**
 * A bounded queue of calls that wait for bcrypt. A call leaves the queue if its client cancels. Logins with the same
 * name and password share one check. That helps when many clients reconnect at once, because they usually log in as the
 * same user.
 */
import { type Cancel, latin1FromBytes, StatusCode } from "@quorate/base";
import type { Call } from "../call/call.ts";
import { failCall } from "../call/statuses.ts";
import type { Passwords } from "./ports.ts";
import { SharedWork } from "./shared-work.ts";

export const MAX_WAITING_CALLS = 4_096;
/** The limit on the total length of the names and passwords of all waiting calls. */
const MAX_WAITING_CHARS = 16 * 1024 * 1024;

type Waiter = Pick<Call<never, unknown>, "fail" | "onCancel">;
type Attempt = { readonly name: string; readonly password: string; readonly hash: Uint8Array | undefined };

export class PasswordQueue {
  readonly #passwords: Passwords;
  readonly #checks = new SharedWork<boolean | Error>();
  #calls = 0;
  #chars = 0;

  constructor(passwords: Passwords) {
    this.#passwords = passwords;
  }

  /** Hashes a password and passes the hash to `go`, unless the call ends first. */
  hash(password: string, call: Waiter, go: (hash: Uint8Array) => void): void {
    this.#wait<Uint8Array>(call, password.length, (done) => this.#passwords.hash(password, done), go);
  }

  /** Checks a password and passes the result to `go`, unless the call ends first. */
  verify({ name, password, hash }: Attempt, call: Waiter, go: (isRight: boolean) => void): void {
    // Logins with the same key share one bcrypt check. Without the name in the key, all unknown users would share
    // checks, and timing would reveal which users exist.
    const key = JSON.stringify([name, password, hash && latin1FromBytes(hash)]);
    const check = (done: (isRight: boolean | Error) => void): Cancel => this.#passwords.verify(password, hash, done);
    this.#wait<boolean>(call, key.length, (done) => this.#checks.join(key, check, done), go);
  }

  #wait<T>(
    call: Waiter,
    chars: number,
    start: (done: (result: T | Error) => void) => Cancel,
    go: (result: T) => void,
  ): void {
    if (this.#calls >= MAX_WAITING_CALLS || this.#chars + chars > MAX_WAITING_CHARS) {
      return failCall(call, "TooManyRequests");
    }
    this.#calls++;
    this.#chars += chars;
    const leave = (): void => {
      call.onCancel = () => {};
      this.#calls--;
      this.#chars -= chars;
    };
    let cancel: Cancel | undefined;
    call.onCancel = () => {
      leave();
      cancel?.();
    };
    cancel = start((result) => {
      leave();
      if (result instanceof Error) call.fail(StatusCode.Unknown, `quorate: bcrypt failed: ${result.message}`);
      else go(result);
    });
  }
}
