/**
 * etcd's Lease service. Grants and revocations go through the log. Only the leader knows a lease's remaining time, so
 * renewals and TimeToLive are forwarded to it (forward.ts).
 */

import { concatBytes, fail, latin1FromBytes } from "@quorate/base";
import { checkMaySeeLease, checkMaySeeLeaseKeys, checkMayUseLease, type Work } from "@quorate/machine";
import {
  encodeLeaseLeasesResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseLeasesRequest,
  LeaseService as LeaseMethods,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { faultOf, passes } from "../call/checks.ts";
import { newHeader } from "../call/header.ts";
import { failCall } from "../call/statuses.ts";
import { leaseText } from "../call-record/action.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { KvReads } from "../kv/reads.ts";
import { METHODS } from "../methods.ts";
import { LeaseForwarder } from "./forward.ts";
import { KeepAliveQueue } from "./keep-alive-queue.ts";
import type { LeaseKeeper, LeaseResult } from "./keeper.ts";

/** Generated IDs are positive 63-bit numbers. */
const POSITIVE_ID = (1n << 63n) - 1n;
/** Above 2^23 leases, V8 may fail to grow the lessor's Map. Every member would then crash on the same log entry. */
const MAX_LEASES = 8_000_000;
/**
 * How long a lease request keeps its connection open if the member falls behind. Such a member closes all other client
 * connections. On a retained connection it serves renewals, but refuses other calls.
 *
 * A grant retains the connection only briefly (`afterRequest`), until the first renewal is expected. Some clients, such
 * as kube-apiserver, never renew their leases, and are better off moving to another member.
 *
 * A successful renewal retains the connection for the lease's TTL, up to `max`. A client with a longer lease has enough
 * time to reconnect.
 */
const RETAIN_MS = { afterRequest: 5_000, max: 60_000 };
const MS = 1_000;
/** The memory and the work for each lease of a list, and the number of leases that are encoded together. */
const LISTED = { bytes: 100, units: 5, perPart: 200 };
const LEASE_LEASES = { ...LeaseMethods.leaseLeases, encodeResponse: (bytes: Uint8Array) => bytes };

type KeepAliveCall = Call<LeaseKeepAliveRequest, LeaseKeepAliveResponse>;

export class LeaseService {
  readonly #server: EtcdServer;
  readonly #leader: LeaseForwarder;
  readonly #reads: KvReads;

  constructor(server: EtcdServer, keeper: LeaseKeeper) {
    this.#server = server;
    this.#leader = new LeaseForwarder(server, keeper);
    this.#reads = new KvReads(server);
  }

  register(registry: MethodRegistry): void {
    registry
      .unary(LeaseMethods.leaseGrant, METHODS.lease.leaseGrant, (request, call) => this.#grant(request, call))
      .unary(LeaseMethods.leaseRevoke, METHODS.lease.leaseRevoke, (request, call) => this.#revoke(request, call))
      .stream(LeaseMethods.leaseKeepAlive, METHODS.lease.leaseKeepAlive, (call) => this.#keepAlive(call))
      .unary(LeaseMethods.leaseTimeToLive, METHODS.lease.leaseTimeToLive, (request, call) =>
        this.#timeToLive(request, call),
      )
      .unary(LEASE_LEASES, METHODS.lease.leaseLeases, (_request, call) =>
        this.#reads.add(call, () => this.#listing(call), "other"),
      );
  }

  #grant({ ID, TTL }: LeaseGrantRequest, call: Call<LeaseGrantRequest, LeaseGrantResponse>): void {
    const server = this.#server;
    if (server.machine.parts.lessor.size >= MAX_LEASES) return failCall(call, "TooManyLeases");
    const body = { kind: "leaseGrant", value: { ID: ID === 0n ? this.#drawId() : ID, TTL } } as const;
    call.retainConnection?.(RETAIN_MS.afterRequest);
    server.propose(call.client.caller, body, (settled) => {
      if (settled.kind === "failed") return failCall(call, settled.code);
      if (settled.kind !== "leaseGrant") fail(`a grant was settled as ${settled.kind}`);
      const header = newHeader(server, settled.revision);
      call.retainConnection?.(RETAIN_MS.afterRequest);
      call.account?.note({ lease: leaseText(settled.id) });
      call.respond({ header, ID: settled.id, TTL: settled.ttlSeconds, error: "" });
    });
  }

  #revoke(request: LeaseRevokeRequest, call: Call<LeaseRevokeRequest, LeaseRevokeResponse>): void {
    this.#server.propose(call.client.caller, { kind: "leaseRevoke", value: request }, (settled) => {
      if (settled.kind === "failed") return failCall(call, settled.code);
      if (settled.kind !== "done") fail(`a revocation was settled as ${settled.kind}`);
      if (call.account !== undefined) call.account.revoked = settled.revoked;
      call.respond({ header: newHeader(this.#server, settled.revision) });
    });
  }

  #keepAlive(call: KeepAliveCall): void {
    const queue = new KeepAliveQueue(call);
    // A cancellation needs no cleanup, because pending renewals check `call.isFinished`.
    call.onCancel = () => {};
    call.onEnd = () => queue.end();
    call.onMessage = ({ ID }) => this.#renew(ID, call, queue);
  }

  #renew(id: bigint, call: KeepAliveCall, queue: KeepAliveQueue): void {
    const { auth, lessor: leases, store } = this.#server.machine.parts;
    const inOrder = queue.add();
    const fault = auth.isEnabled
      ? faultOf(() => checkMayUseLease({ auth, leases }, call.client.caller, id))
      : undefined;
    if (fault !== undefined) {
      // Stop reading requests. The stream fails once all earlier requests have received their responses.
      queue.pause();
      return inOrder(() => failCall(call, fault));
    }
    // As in etcd, the header has the store's revision before the renewal.
    const header = newHeader(this.#server, store.currentRev);
    const respond = (result: LeaseResult<number>): void => {
      if (result.kind === "failed" && result.code !== "LeaseNotFound") return failCall(call, result.code);
      if (result.kind === "ok") call.retainConnection?.(Math.min(result.value * MS, RETAIN_MS.max));
      call.write({ header, ID: id, TTL: result.kind === "ok" ? result.value : 0 });
    };
    call.retainConnection?.(RETAIN_MS.afterRequest);
    if (!this.#leader.renew({ id, waiter: call, done: (result) => inOrder(() => respond(result)) })) queue.pause();
  }

  #timeToLive(request: LeaseTimeToLiveRequest, call: Call<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>): void {
    const server = this.#server;
    this.#leader.timeToLive(request, call, (result) => {
      if (result.kind === "failed" && result.code !== "LeaseNotFound") return failCall(call, result.code);
      const header = newHeader(server, server.machine.parts.store.currentRev);
      if (result.kind === "ok" && !this.#mayRead(result.value.keys, call)) return;
      if (result.kind === "ok") call.respond({ ...result.value, header });
      else call.respond({ header, ID: request.ID, TTL: -1, grantedTTL: 0, keys: [] });
    });
  }

  /** Fails the call and returns false if the caller may not read the keys. */
  #mayRead(keys: readonly Uint8Array[], call: Call<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>): boolean {
    const { auth } = this.#server.machine.parts;
    if (!auth.isEnabled) return true;
    const names = keys.map((key) => latin1FromBytes(key));
    return passes(call, () => checkMaySeeLeaseKeys({ auth }, call.client.caller, names));
  }

  /** There may be millions of leases, so they are sorted, checked and encoded in slices. */
  *#listing(call: Call<LeaseLeasesRequest, Uint8Array>): Work<void> {
    const { lessor, store, auth } = this.#server.machine.parts;
    const { budget, recordGrowth } = this.#reads;
    const parts = [encodeLeaseLeasesResponse({ header: newHeader(this.#server, store.currentRev), leases: [] })];
    recordGrowth(lessor.size * LISTED.bytes);
    const ids = yield* lessor.listing(budget);
    for (let at = 0; at < ids.length; at += LISTED.perPart) {
      const leases = ids.slice(at, at + LISTED.perPart).map((ID) => ({ ID }));
      for (const { ID } of leases) checkMaySeeLease({ auth, leases: lessor }, call.client.caller, ID);
      parts.push(encodeLeaseLeasesResponse({ header: undefined, leases }));
      budget.left -= leases.length * LISTED.units;
      if (budget.left <= 0) yield;
    }
    call.respond(concatBytes(parts));
  }

  #drawId(): bigint {
    let id = 0n;
    while (id === 0n) id = this.#server.nextId() & POSITIVE_ID;
    return id;
  }
}
