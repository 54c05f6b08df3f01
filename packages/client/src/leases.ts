/** The API for leases that the caller renews itself. For a lease that is renewed automatically, use `db.session`. */
import { LeaseService } from "@quorate/proto";
import { checkId, checkOptions, checkWhole, type StoredBytes, textOf } from "./bytes.ts";
import { grantLease, renewLease, revokeLease } from "./core/session.ts";
import { operationOf } from "./core/task.ts";
import { printable } from "./json.ts";
import { CALL_OPTIONS, type CallOptions, promiseOf, type Scope, timeoutOf } from "./scope.ts";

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
  async grant(ttl: number, options: CallOptions = {}): Promise<Lease> {
    const seconds = checkWhole(ttl ?? Number.NaN, "ttl", 1);
    const term = await promiseOf(operationOf(grantLease(this.#scope.rpc, seconds, timeoutOf(options))), options.signal);
    return printable({ lease: term.id, ttl: term.ttl });
  }

  /** Renews the lease once. Rejects with `LeaseNotFound` if it has ended. */
  async renew(lease: bigint, options: CallOptions = {}): Promise<Lease> {
    const task = renewLease(this.#scope.rpc, checkId(lease, "lease"), { timeoutMs: timeoutOf(options) });
    return printable({ lease, ttl: (await promiseOf(operationOf(task), options.signal)).ttl });
  }

  /** Deletes the lease and its keys. Resolves to false if there was no such lease. */
  async revoke(lease: bigint, options: CallOptions = {}): Promise<boolean> {
    const task = revokeLease(this.#scope.rpc, checkId(lease, "lease"), timeoutOf(options));
    return promiseOf(operationOf(task), options.signal, true);
  }

  /** Looks up a lease, and resolves to undefined if it does not exist. With `keys`, also lists the attached keys. */
  async get(lease: bigint, options: CallOptions & { readonly keys?: boolean } = {}): Promise<LeaseInfo | undefined> {
    checkOptions(options, ["keys"], CALL_OPTIONS);
    const request = { ID: checkId(lease, "lease"), keys: options.keys === true };
    const { TTL, grantedTTL, keys } = await this.#scope.send(LeaseService.leaseTimeToLive, request, options);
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
