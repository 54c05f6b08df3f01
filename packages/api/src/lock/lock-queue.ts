/**
 * The queue of a lock or an election. Each waiter has a key under the name's prefix, and the key is attached to the
 * waiter's lease. The waiter with the oldest key owns the lock or leads the election. When a waiter gives up, its key
 * is deleted, because the key would block all later waiters. The number of waiters is bounded.
 *
 *     enter --no lease--> grant one --> create the key, or find it --> wait --> first
 *                                                                      \--cancelled or failed--> leave
 */
import { bytesFromLatin1, concatBytes, equalBytes, fail } from "@quorate/base";
import type { Caller } from "@quorate/host";
import { checkMayWrite, checkUser, type OpOutcome, type TxnOutcome } from "@quorate/machine";
import { keyRange } from "@quorate/mvcc";
import {
  decodeKeyValue,
  type KeyValue,
  newPutRequest,
  newRangeRequest,
  type RangeRequest,
  type RequestOpRequest,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { faultOf } from "../call/checks.ts";
import { putAction } from "../call-record/action.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { keepLoggedIn } from "../gates/identities.ts";
import { LeaderStreams } from "../gates/open-streams.ts";
import type { WatchPump } from "../watch/pump.ts";
import { CreationReads, oldestUnder, prefixOf, youngestUnder } from "./creation-reads.ts";
import { failInner, type InnerFailure } from "./inner-failure.ts";
import { deleteIfSame, InnerRequests, ifSame } from "./inner-requests.ts";
import { OlderKeysWait, type Place } from "./older-keys-wait.ts";
import { openSession } from "./session.ts";

/** The maximum number of waiters of all locks and elections together. Each waiter costs a few watches. */
const MAX_WAITING = 12_500;
/**
 * From this number of waiters on, a client may have only four for each place that is left. So one that leaks them stops
 * here, and others can still wait.
 */
const MANY_WAITING = 10_000;
/**
 * How many times, and at what interval, the member tries to delete the key of a waiter that gave up. Without retries
 * the key could remain for as long as its lease is kept alive.
 */
const LEAVE_TRIES = 10;
const LEAVE_RETRY_MS = 1_000;

/** The arguments of Lock and Campaign. */
export type Arrival = {
  readonly name: Uint8Array;
  /** The lease for the waiter's key, or 0n if the server must grant a lease. */
  readonly lease: bigint;
  readonly value: Uint8Array;
};

/** A key's position when it joins the queue. */
type Standing = Pick<Place, "created" | "revision" | "older"> & {
  readonly isFirst: boolean;
  /** The key already existed: another call with the same lease created it. */
  readonly isFound: boolean;
  /** Whether the key already existed with a different value. */
  readonly hasOtherValue: boolean;
};

/** A waiter in the queue. */
export type Entry = Place & Standing & { readonly caller: Caller; readonly lease: bigint };

export class LockQueue {
  readonly server: EtcdServer;
  readonly pump: WatchPump;
  readonly reads: CreationReads;
  readonly requests: InnerRequests;
  /** Waiting calls that require a leader. The others keep waiting through an election. */
  readonly #leaderCalls = new LeaderStreams();
  #stopPolling: (() => void) | undefined = undefined;
  #waiting = 0;

  constructor(server: EtcdServer, pump: WatchPump) {
    this.server = server;
    this.pump = pump;
    this.reads = new CreationReads(server);
    this.requests = new InnerRequests(server);
  }

  /**
   * Creates the caller's key, or finds it. An error fails the call. `entered` must call `wait`, even if the call has
   * ended.
   */
  enter<Req, Res>({ name, lease, value }: Arrival, call: Call<Req, Res>, entered: (entry: Entry) => void): void {
    const own = this.#waiting < MANY_WAITING ? 0 : (call.holding?.countOf("locks") ?? 0);
    if (own > 4 * Math.max(1, MAX_WAITING - this.#waiting)) return failInner(call, "TooManyRequests");
    const { caller } = call.client;
    const prefix = prefixOf(name);
    // A proposal cannot be cancelled, so do nothing now. `wait` later sees that the call has ended, and deletes the
    // key.
    call.onCancel = () => {};
    openSession(this, { caller, lease }, (session) => {
      if (session.kind === "failed") return failInner(call, session.code);
      if (call.isFinished) return;
      const key = concatBytes([prefix, bytesFromLatin1(session.lease.toString(16))]);
      const put = newPutRequest({ key, value, lease: session.lease });
      call.account?.note({}, putAction(put).op);
      const txn = ifSame(
        { key, created: 0 },
        [{ kind: "requestPut", value: put }, keysUnder(youngestUnder(prefix, 2))],
        [{ kind: "requestRange", value: newRangeRequest({ key }) }, keysUnder(oldestUnder(prefix))],
      );
      this.requests.put(caller, txn, call.account, (outcome) => {
        if (outcome.kind === "failed") failInner(call, outcome.code);
        else entered({ prefix, key, caller, lease: session.lease, ...standingOf(outcome, value) });
      });
    });
  }

  /**
   * Calls `first` once no key in the queue is older than that of `entry`. If the call is cancelled or the wait fails,
   * the key is deleted.
   * @param lost the error with which the call fails if its key disappears.
   */
  wait<Req, Res>(entry: Entry, call: Call<Req, Res>, lost: InnerFailure, first: (revision: number) => void): void {
    if (call.isFinished) {
      // Delete the key, unless the client already owns the lock through another call.
      if (!entry.isFirst || !entry.isFound) this.leave(entry);
      return;
    }
    if (entry.isFirst) return first(entry.revision);
    const refuse = (code: InnerFailure): void => {
      failInner(call, code);
      this.leave(entry);
    };
    if (this.pump.isStopped) return refuse("Stopped");
    if (this.#waiting >= MAX_WAITING) return refuse("TooManyRequests");
    this.#began(call);
    const wait = new OlderKeysWait(entry, call, this, (waited) => {
      this.#ended();
      if (waited.kind === "lost") return failInner(call, lost);
      if (waited.kind === "failed") return refuse(waited.code);
      const fault = this.#accessFault(entry);
      if (fault === undefined) first(waited.revision);
      else refuse(fault);
    });
    call.onCancel = () => {
      wait.close();
      this.#ended();
      this.leave(entry);
    };
  }

  /**
   * Deletes the key of a waiter that gave up, unless the key has been created again. The deletion runs with the
   * member's own permissions: the caller was allowed to write the key, but may by now have an old token or no
   * permission.
   */
  leave(entry: Pick<Entry, "key" | "created">, triesLeft: number = LEAVE_TRIES): void {
    const { ofMembers } = this.server.machine.parts.auth;
    this.requests.propose(ofMembers, { kind: "txn", value: deleteIfSame(entry) }, (left) => {
      if (left.kind !== "failed" || left.code === "Stopped" || triesLeft <= 1) return;
      this.server.timers.after(LEAVE_RETRY_MS, () => this.leave(entry, triesLeft - 1));
    });
  }

  /** Checks the caller's permission again after the wait. */
  #accessFault({ caller, key }: Entry): InnerFailure | undefined {
    const { auth } = this.server.machine.parts;
    return faultOf(() => {
      checkUser({ auth }, caller);
      checkMayWrite({ auth }, { user: caller.user, authRevision: auth.revision }, keyRange(key));
    });
  }

  #began<Req, Res>(call: Call<Req, Res>): void {
    const { timers, limits } = this.server;
    this.#waiting++;
    keepLoggedIn(this.server, call);
    if (call.client.wantsLeader) this.#leaderCalls.add(call);
    this.#stopPolling ??= timers.every(limits.electionTimeoutMs, () => {
      this.#leaderCalls.poll(this.server.raft.lead !== 0n);
    });
  }

  #ended(): void {
    this.#waiting--;
    if (this.#waiting > 0) return;
    this.#stopPolling?.();
    this.#stopPolling = undefined;
  }
}

function keysUnder(range: RangeRequest): RequestOpRequest {
  return { kind: "requestRange", value: { ...range, keysOnly: true } };
}

/** A key's position after the transaction that created or found it. */
function standingOf({ succeeded, outcomes, revision }: TxnOutcome, value: Uint8Array): Standing {
  const [own, others] = outcomes;
  if (succeeded) {
    // The rows are newest first, so row 0 is the new key and row 1 is the key to wait for. Copy that key, so that the
    // wait does not keep the row's buffer in memory.
    const older = rowsOf(others)[1]?.key.slice();
    const isFirst = older === undefined;
    return { created: revision, revision, older, isFirst, isFound: false, hasOtherValue: false };
  }
  const [found] = rowsOf(own);
  const [owner] = rowsOf(others);
  if (found === undefined || owner === undefined) fail("a key that is in the queue is found");
  const { createRevision: created } = found;
  const isFirst = owner.createRevision === created;
  const hasOtherValue = !equalBytes(found.value, value);
  return { created, revision, older: undefined, isFirst, isFound: true, hasOtherValue };
}

function rowsOf(outcome: OpOutcome | undefined): KeyValue[] {
  return outcome?.kind === "range" ? outcome.rows.map(decodeKeyValue) : [];
}
