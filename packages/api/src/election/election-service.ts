/**
 * etcd's Election service. Each candidate has a key under the election's name, and the candidate with the oldest key is
 * the leader. That key holds the value that the leader has proclaimed. Candidates queue in the same way as the waiters
 * of a lock (lock-queue.ts).
 */
import {
  type CampaignRequest,
  type CampaignResponse,
  decodeKeyValue,
  type LeaderRequest,
  type LeaderResponse,
  ElectionService as Methods,
  type ProclaimRequest,
  type ProclaimResponse,
  type ResignRequest,
  type ResignResponse,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { prefixOf } from "../lock/creation-reads.ts";
import { failInner } from "../lock/inner-failure.ts";
import { deleteIfSame, putIfSame } from "../lock/inner-requests.ts";
import type { Entry, LockQueue } from "../lock/lock-queue.ts";
import { openSession } from "../lock/session.ts";
import { METHODS } from "../methods.ts";
import { Observer } from "./observer.ts";

export class ElectionService {
  readonly #queue: LockQueue;

  constructor(queue: LockQueue) {
    this.#queue = queue;
  }

  register(registry: MethodRegistry): void {
    registry
      .unary(Methods.campaign, METHODS.election.campaign, (request, call) => this.#campaign(request, call))
      .unary(Methods.proclaim, METHODS.election.proclaim, (request, call) => this.#proclaim(request, call))
      .unary(Methods.leader, METHODS.election.leader, ({ name }, call) => this.#leader(prefixOf(name), call))
      .unary(Methods.observe, METHODS.election.observe, ({ name }, call) => {
        new Observer(prefixOf(name), call, this.#queue);
      })
      .unary(Methods.resign, METHODS.election.resign, (request, call) => this.#resign(request, call));
  }

  #campaign({ name, lease, value }: CampaignRequest, call: Call<CampaignRequest, CampaignResponse>): void {
    const { requests } = this.#queue;
    this.#queue.enter({ name, lease, value }, call, (entry) => {
      if (!entry.hasOtherValue) return this.#wait(entry, call);
      requests.put(entry.caller, putIfSame(entry, entry.lease, value), call.account, (outcome) => {
        if (outcome.kind === "txn" && outcome.succeeded) return this.#wait(entry, call);
        failInner(call, outcome.kind === "failed" ? outcome.code : "ElectionNotLeader");
        this.#queue.leave(entry);
      });
    });
  }

  /** A separate method, so that the closure of a long wait does not retain the request. */
  #wait(entry: Entry, call: Call<CampaignRequest, CampaignResponse>): void {
    const { server } = this.#queue;
    this.#queue.wait(entry, call, "ElectionNotLeader", () => {
      const { prefix, key, created: rev, lease, revision } = entry;
      const leader = { name: prefix.subarray(0, -1), key, rev, lease };
      call.respond({ header: newHeader(server, revision), leader });
    });
  }

  #proclaim({ leader, value }: ProclaimRequest, call: Call<ProclaimRequest, ProclaimResponse>): void {
    if (leader === undefined) return failInner(call, "LeaderMissing");
    const { requests, server } = this.#queue;
    const { caller } = call.client;
    const { key, rev: created, lease } = leader;
    openSession(this.#queue, { caller, lease }, (session) => {
      if (session.kind === "failed") return failInner(call, session.code);
      const txn = putIfSame({ key, created }, session.lease, value);
      requests.put(caller, txn, call.account, (outcome) => {
        if (outcome.kind === "failed") failInner(call, outcome.code);
        else if (!outcome.succeeded) failInner(call, "ElectionNotLeader");
        else call.respond({ header: newHeader(server, outcome.revision) });
      });
    });
  }

  #leader(prefix: Uint8Array, call: Call<LeaderRequest, LeaderResponse>): void {
    const { server, reads } = this.#queue;
    const read = (): void =>
      reads.oldest(prefix, call, ({ rows, revision }) => {
        const row = rows[0];
        if (row === undefined) failInner(call, "ElectionNoLeader");
        else if (!call.defersRead(row.length, read))
          call.respond({ header: newHeader(server, revision), kv: decodeKeyValue(row) });
      });
    server.confirmRead((failure) => {
      if (failure !== undefined) failInner(call, failure);
      else read();
    });
  }

  /** Deletes the leader's key. It is no error if the key is gone or has been created again. */
  #resign({ leader }: ResignRequest, call: Call<ResignRequest, ResignResponse>): void {
    if (leader === undefined) return failInner(call, "LeaderMissing");
    const { requests, server } = this.#queue;
    const txn = deleteIfSame({ key: leader.key, created: leader.rev });
    requests.propose(call.client.caller, { kind: "txn", value: txn }, (outcome) => {
      if (outcome.kind === "failed") return failInner(call, outcome.code);
      const { revision, outcomes } = outcome;
      // No deletion ran if the key is gone or was created again, so the audit log then records zero deleted keys.
      call.account?.settle(outcomes[0] ?? { kind: "deleteRange", revision, deleted: 0, prevRows: [] });
      call.respond({ header: newHeader(server, revision) });
    });
  }
}
