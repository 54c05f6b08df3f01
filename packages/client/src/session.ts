/** The public classes for sessions, locks and leaderships, which all depend on a lease that the client renews. */
/// <reference lib="esnext.disposable" preserve="true" />
import { KVService, type RequestOp } from "@quorate/proto";
import { type Bytes, bytesOf, textOf } from "./bytes.ts";
import { ClientError } from "./core/errors.ts";
import type { Hold } from "./core/lock.ts";
import { createdAt, putOp, rangeOp } from "./core/requests.ts";
import { type HeldSession, REVOKE_TIMEOUT_MS } from "./core/session.ts";
import { ignore, operationOf } from "./core/task.ts";
import { bound } from "./observe/context.ts";
import type { Comparison } from "./op.ts";
import { type CallOptions, promiseOf, type Scope } from "./scope.ts";

/** The base class of sessions, locks and jobs, which are held for as long as their lease is renewed. */
export class Leased {
  /** The ID of the lease. The option `lease` of a put accepts either this ID or this whole object. */
  readonly lease: bigint;
  /** The TTL of the lease, in seconds. */
  readonly ttl: number;
  readonly #session: HeldSession;
  /** The signal is created on first use. For a short job, firing a signal would cost more than all the other work. */
  #signal: AbortSignal | undefined;
  #closing: Promise<void> | undefined;

  constructor(scope: Scope, session: HeldSession) {
    this.lease = session.id;
    this.ttl = session.ttl;
    this.#session = session;
    const forget = scope.add(() => this.revoke("the client is closed"));
    session.ended(forget);
  }

  /**
   * Fires when the lease is released or lost. If renewals fail, it fires before the cluster lets the lease expire. Its
   * `reason` is a `ClientError`.
   */
  get signal(): AbortSignal {
    // Reading `isAlive` ends the session if it has expired. A blocked event loop may have delayed its expiry timer.
    void this.#session.isAlive;
    if (this.#signal === undefined) {
      const controller = new AbortController();
      this.#signal = controller.signal;
      this.#session.ended(bound(({ error }) => controller.abort(error)));
    }
    return this.#signal;
  }

  /** Stops the renewals and fires `signal`, but leaves the lease and its keys for another process to take over. */
  detach(): void {
    this.#closing ??= Promise.resolve();
    this.#session.stop(new ClientError("Closed", "the lease is detached"));
  }

  /** Makes `JSON.stringify` print the lease in hexadecimal. */
  toJSON(): object {
    return { ...this, lease: this.lease.toString(16), guard: undefined };
  }

  protected revoke(why: string): Promise<void> {
    this.#closing ??= promiseOf(operationOf(this.#session.close(new ClientError("Closed", why), REVOKE_TIMEOUT_MS)));
    return this.#closing;
  }
}

export class Session extends Leased {
  /** Revokes the lease, which deletes its keys. It never fails: a lease that cannot be revoked expires. */
  close(): Promise<void> {
    return this.revoke("the session is closed");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

export class Lock extends Leased {
  /** The key of this holder. */
  readonly key: string;
  /** The fencing token. Each later holder of the lock has a greater token. */
  readonly token: number;
  /** A comparison for transactions that is true only while the lock is held. It works in every namespace. */
  readonly guard: Comparison;

  /** @internal */
  constructor(scope: Scope, { key, token, session }: Hold) {
    super(scope, session);
    this.key = textOf(key);
    this.token = token;
    this.guard = scope.guardOf(createdAt(key, token));
  }

  /**
   * Fires `signal` and frees the lock. It never fails: if the cluster is unreachable, the lock is free after its TTL.
   */
  release(): Promise<void> {
    return this.revoke("the lock was released");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** One term as the leader of an election. */
export class Leadership extends Lock {
  readonly #scope: Scope;
  readonly #hold: Hold;

  /** @internal */
  constructor(scope: Scope, hold: Hold) {
    super(scope, hold);
    this.#scope = scope;
    this.#hold = hold;
  }

  /** Changes the leader's value. Rejects with `LockLost` if the term is over. */
  async proclaim(value: Bytes, options?: CallOptions): Promise<void> {
    const success = [putOp({ key: this.#hold.key, value: bytesOf(value, "value"), lease: this.lease })];
    if (!(await this.#ifLeader(success, options))) throw notLeader();
  }

  /**
   * @internal Asks the cluster whether the leadership is lost, and fires `signal` if so. Resolves to false if the
   * request fails.
   */
  async isLost(options: CallOptions): Promise<boolean> {
    // The result of the range is unused. A read-only transaction without a range would not be linearizable.
    return !(await this.#ifLeader([rangeOp({ key: this.#hold.key, countOnly: true })], options).catch(() => true));
  }

  /**
   * @internal Fires `signal` without deleting the key, so that the leader's work can stop before a successor is
   * elected. The key stays until `resign` is called or the lease expires.
   */
  stepDown(): void {
    this.#hold.session.stop(new ClientError("Closed", "the leader is stepping down"));
  }

  /** Gives up the leadership, as `release` does. */
  resign(): Promise<void> {
    return this.release();
  }

  async #ifLeader(success: RequestOp[], options: CallOptions | undefined): Promise<boolean> {
    const request = { compare: [this.guard.compare], success, failure: [] };
    const { succeeded } = await this.#scope.call(KVService.txn, request, options);
    if (!succeeded) operationOf(this.#hold.session.close(notLeader()))(ignore);
    return succeeded;
  }
}

function notLeader(): ClientError {
  return new ClientError("LockLost", "this is no longer the leader");
}
