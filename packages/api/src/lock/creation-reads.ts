/**
 * Reads the keys under a prefix in the order of their create revisions. Reads use the local store and run in slices,
 * because a prefix may have very many keys. The caller is responsible for the read index.
 */
import { checkMayRange, newPlainRows, type RangeOutcome, readingRange } from "@quorate/machine";
import { prefixEnd } from "@quorate/mvcc";
import { newRangeRequest, type RangeRequest, SortOrder, SortTarget } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { faultOf } from "../call/checks.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { KvReads } from "../kv/reads.ts";
import { failInner } from "./inner-failure.ts";

/** Separates the name from the lease id in a waiter's key. */
const SLASH = 0x2f;

type Found = (outcome: RangeOutcome) => void;

export class CreationReads {
  readonly #server: EtcdServer;
  readonly #reads: KvReads;

  constructor(server: EtcdServer) {
    this.#server = server;
    this.#reads = new KvReads(server, server.limits.readPace);
  }

  /**
   * Reads the oldest key and its value, if the caller has permission. `found` is not called if the call ends first.
   * @param isCheckedLater `found` checks the permission itself.
   */
  oldest<Req, Res>(prefix: Uint8Array, call: Call<Req, Res>, found: Found, isCheckedLater = false): void {
    const request = oldestUnder(prefix);
    if (isCheckedLater) return this.#read(request, call, found);
    this.#read(request, call, found, () => {
      const { auth, lessor: leases } = this.#server.machine.parts;
      checkMayRange({ auth, leases }, call.client.caller, request);
    });
  }

  /** Reads the newest key that was created before revision `created`. */
  nextOlder<Req, Res>(
    { prefix, created }: { readonly prefix: Uint8Array; readonly created: number },
    call: Call<Req, Res>,
    found: Found,
  ): void {
    this.#read({ ...youngestUnder(prefix, 1), maxCreateRevision: created - 1, keysOnly: true }, call, found);
  }

  #read<Req, Res>(request: RangeRequest, call: Call<Req, Res>, found: Found, authorize = (): void => {}): void {
    const host = { budget: this.#reads.budget, newBuffer: newPlainRows };
    this.#reads.add(call, function* (store) {
      const fault = faultOf(authorize);
      if (fault === undefined) found(yield* readingRange(store, request, host));
      else failInner(call, fault);
    });
  }
}

/**
 * Returns the prefix of all keys of a lock or election. It copies `name`, which may point into the request's buffer.
 */
export function prefixOf(name: Uint8Array): Uint8Array {
  const prefix = new Uint8Array(name.length + 1);
  prefix.set(name);
  prefix[name.length] = SLASH;
  return prefix;
}

/** A request for the oldest key under a prefix. */
export function oldestUnder(prefix: Uint8Array): RangeRequest {
  return byCreation(prefix, SortOrder.ASCEND, 1);
}

/** A request for the newest keys under a prefix, newest first. */
export function youngestUnder(prefix: Uint8Array, limit: number): RangeRequest {
  return byCreation(prefix, SortOrder.DESCEND, limit);
}

function byCreation(prefix: Uint8Array, sortOrder: SortOrder, limit: number): RangeRequest {
  return newRangeRequest({ key: prefix, rangeEnd: prefixEnd(prefix), sortTarget: SortTarget.CREATE, sortOrder, limit });
}
