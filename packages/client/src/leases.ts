/** The API for leases that the caller renews itself. For a lease that is renewed automatically, use `db.session`. */
import { LeaseService } from "@quorate/proto";
import { checkId, checkWhole, type StoredBytes, textOf } from "./bytes.ts";
import { grantLease, renewLease, revokeLease } from "./core/session.ts";
import { operationOf } from "./core/task.ts";
import { printable } from "./json.ts";
import { type CallOptions, checkTimeout, promiseOf, type Scope } from "./scope.ts";

/** `ttl` is in seconds. */
export type Lease = { readonly lease: bigint; readonly ttl: number };

/** Here `ttl` is the remaining time in seconds, and `grantedTtl` is the lease's full TTL. */
export type LeaseInfo = Lease & {
  readonly grantedTtl: number;
  readonly keys: string[];
  readonly keyBytes: StoredBytes[];
};

export class Leases {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** Grants a lease for `ttl` seconds. The cluster raises a TTL that is too short to outlast an election. */
  async grant(ttl: number, { signal, timeoutMs }: CallOptions = {}): Promise<Lease> {
    const seconds = checkWhole(ttl ?? Number.NaN, "ttl", 1);
    const term = await promiseOf(operationOf(grantLease(this.#scope.rpc, seconds, checkTimeout(timeoutMs))), signal);
    return printable({ lease: term.id, ttl: term.ttl });
  }

  /** Renews the lease once. Rejects with `LeaseNotFound` if it has ended. */
  async renew(lease: bigint, { signal, timeoutMs }: CallOptions = {}): Promise<Lease> {
    const task = renewLease(this.#scope.rpc, checkId(lease, "lease"), { timeoutMs: checkTimeout(timeoutMs) });
    return printable({ lease, ttl: (await promiseOf(operationOf(task), signal)).ttl });
  }

  /** Deletes the lease and its keys. Resolves to false if there was no such lease. */
  async revoke(lease: bigint, { signal, timeoutMs }: CallOptions = {}): Promise<boolean> {
    const task = revokeLease(this.#scope.rpc, checkId(lease, "lease"), checkTimeout(timeoutMs));
    return promiseOf(operationOf(task), signal, true);
  }

  /** Looks up a lease, and resolves to undefined if it does not exist. With `keys`, also lists the attached keys. */
  async get(lease: bigint, options: CallOptions & { readonly keys?: boolean } = {}): Promise<LeaseInfo | undefined> {
    const request = { ID: checkId(lease, "lease"), keys: options.keys === true };
    const { TTL, grantedTTL, keys } = await this.#scope.call(LeaseService.leaseTimeToLive, request, options);
    if (TTL < 0) return undefined;
    return printable({
      lease,
      ttl: TTL,
      grantedTtl: grantedTTL,
      keys: keys.map(textOf),
      keyBytes: keys as StoredBytes[],
    });
  }

  /** The ids of all leases of the cluster. */
  async list(options?: CallOptions): Promise<bigint[]> {
    return printable((await this.#scope.call(LeaseService.leaseLeases, {}, options)).leases.map(({ ID }) => ID));
  }
}
