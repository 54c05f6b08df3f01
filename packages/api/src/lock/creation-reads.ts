/**
 * Who is in line under a prefix, in the order in which their keys were created. Reads are of the local store and go on in slices, as any prefix
 * may hold a great many keys. Whether this member is up to date is the caller's business.
 */
import { checkMayRange, newPlainRows, type RangeOutcome, readingRange } from "@quorate/machine";
import { prefixEnd } from "@quorate/mvcc";
import { newRangeRequest, type RangeRequest, SortOrder, SortTarget } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { faultOf } from "../call/checks.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { KvReads } from "../kv/reads.ts";
import { failInner } from "./inner-failure.ts";

/** What a name is followed by in the keys of its line. */
const SLASH = 0x2f;

type Found = (outcome: RangeOutcome) => void;

export class CreationReads {
  readonly #server: EtcdServer;
  readonly #reads: KvReads;

  constructor(server: EtcdServer) {
    this.#server = server;
    this.#reads = new KvReads(server, server.limits.readPace);
  }

  /** The oldest key, with its value, for who may read it. `found` is not called where the call ends before. */
  oldest<Req, Res>(prefix: Uint8Array, call: Call<Req, Res>, found: Found): void {
    const request = oldestUnder(prefix);
    this.#read(request, call, found, () => {
      const { auth, lessor: leases } = this.#server.machine.parts;
      checkMayRange({ auth, leases }, call.client.caller, request);
    });
  }

  /** The youngest of those that are older than the one that revision `created` created. */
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

/** What all keys of a name's line begin with. A copy: the name may be a view of what came in. */
export function prefixOf(name: Uint8Array): Uint8Array {
  const prefix = new Uint8Array(name.length + 1);
  prefix.set(name);
  prefix[name.length] = SLASH;
  return prefix;
}

/** Asks for the oldest key under a prefix. */
export function oldestUnder(prefix: Uint8Array): RangeRequest {
  return byCreation(prefix, SortOrder.ASCEND, 1);
}

/** Asks for the youngest keys under a prefix, beginning with the last one. */
export function youngestUnder(prefix: Uint8Array, limit: number): RangeRequest {
  return byCreation(prefix, SortOrder.DESCEND, limit);
}

function byCreation(prefix: Uint8Array, sortOrder: SortOrder, limit: number): RangeRequest {
  return newRangeRequest({ key: prefix, rangeEnd: prefixEnd(prefix), sortTarget: SortTarget.CREATE, sortOrder, limit });
}
