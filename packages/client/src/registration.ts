/** A key that exists for as long as this process does. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Cancel } from "@quorate/base";
import { type Bytes, bytesOf, checkOptions, checkTimeout, keyOf, textOf } from "./bytes.ts";
import { timedOut } from "./core/calls/retries.ts";
import { outcomeUnknown } from "./core/errors.ts";
import { type KeptKey, register } from "./core/registration.ts";
import { REVOKE_TIMEOUT_MS } from "./core/session.ts";
import { operationOf, within } from "./core/task.ts";
import { type LockOptions, ttlOf, withinTimeout } from "./lock.ts";
import { CALL_OPTIONS, type CallOptions, deferred, promiseOf, type Scope, type StatusOption } from "./scope.ts";

export type RegisterOptions = LockOptions & StatusOption;

/**
 * A registered key. The client puts the key again if the lease is lost, the key is deleted, or the cluster is restored.
 */
export class Registration {
  readonly key: string;
  readonly #scope: Scope;
  readonly #kept: KeptKey;
  readonly #forget: Cancel;
  #closing: Promise<void> | undefined;

  /** @internal */
  static async open(scope: Scope, key: Bytes, value: Bytes, options: RegisterOptions): Promise<Registration> {
    checkOptions(options, ["ttl", "onStatus"], CALL_OPTIONS);
    const request = { key: keyOf(key), value: bytesOf(value, "value"), ttl: ttlOf({ ttl: options.ttl }) };
    const start = operationOf(register(scope.rpc, request, deferred(options.onStatus, "onStatus")));
    const kept = await withinTimeout(scope, start, options, "the key was not registered");
    return new Registration(scope, textOf(request.key), kept);
  }

  private constructor(scope: Scope, key: string, kept: KeptKey) {
    this.key = key;
    this.#scope = scope;
    this.#kept = kept;
    this.#forget = scope.add(() => this.close());
  }

  /** Whether the key is known to exist with this registration's lease. */
  get isCurrent(): boolean {
    return this.#kept.isCurrent;
  }

  /**
   * Changes the key's value. The new value is also used whenever the key is put again. If the call times out or is
   * aborted, the value is still stored as soon as possible. While a newer registration owns the key, the value is
   * remembered but not written.
   */
  async update(value: Bytes, options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const { host, timeoutMs: defaultMs } = this.#scope.rpc;
    const timeoutMs = checkTimeout(options.timeoutMs) ?? defaultMs;
    const update = operationOf(this.#kept.update(bytesOf(value, "value")));
    const limited = within(host, timeoutMs, update, () => outcomeUnknown(timedOut(timeoutMs)));
    await promiseOf(limited, options.signal, true);
  }

  /** Removes the key. It never fails: if the cluster is unreachable, the key expires. */
  close(): Promise<void> {
    this.#closing ??= promiseOf(operationOf(this.#kept.close(REVOKE_TIMEOUT_MS))).finally(this.#forget);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
