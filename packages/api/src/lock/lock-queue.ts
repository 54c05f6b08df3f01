/**
 * The line in which callers wait for a lock or an election: each has a key under the prefix of the name, which goes with its lease, and whose key
 * was created first is the owner. Whoever gives up deletes the key, because all behind it would wait for it. It owns the callers that wait, up to a
 * bound.
 *
 *     enter --no lease--> grant one --> create the key, or find it --> wait --> first
 *                                                                      \--the call ends, or the wait fails--> leave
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
import type { EtcdServer } from "../etcd-server.ts";
import { keepLoggedIn } from "../gates/identities.ts";
import { LeaderStreams } from "../gates/open-streams.ts";
import type { WatchPump } from "../watch/pump.ts";
import { CreationReads, oldestUnder, prefixOf, youngestUnder } from "./creation-reads.ts";
import { failInner, type InnerFailure } from "./inner-failure.ts";
import { deleteIfSame, InnerRequests, ifSame } from "./inner-requests.ts";
import { OlderKeysWait, type Place } from "./older-keys-wait.ts";
import { openSession } from "./session.ts";

/** Callers that may wait at once, for all names together: each costs a few watches. */
const MAX_WAITING = 10_000;
/** How often the key of someone who gave up is tried to be deleted, and the pause after a failure: a lease that is kept alive would keep it. */
const LEAVE_TRIES = 10;
const LEAVE_RETRY_MS = 1_000;

/** What a caller comes with. */
export type Arrival = {
  readonly name: Uint8Array;
  /** 0n for one that the server grants. */
  readonly lease: bigint;
  readonly value: Uint8Array;
};

/** How a key stands in line when it comes in. */
type Standing = Pick<Place, "created" | "revision" | "older"> & {
  readonly isFirst: boolean;
  /** The key was there already: another call with the same lease made it. */
  readonly isFound: boolean;
  /** It was there with another value. */
  readonly hasOtherValue: boolean;
};

/** Someone in line. */
export type Entry = Place & Standing & { readonly caller: Caller; readonly lease: bigint };

export class LockQueue {
  readonly server: EtcdServer;
  readonly pump: WatchPump;
  readonly reads: CreationReads;
  readonly requests: InnerRequests;
  /** Waiting calls whose clients want a leader. The others go on when there is one again. */
  readonly #leaderCalls = new LeaderStreams();
  #stopPolling: (() => void) | undefined = undefined;
  #waiting = 0;

  constructor(server: EtcdServer, pump: WatchPump) {
    this.server = server;
    this.pump = pump;
    this.reads = new CreationReads(server);
    this.requests = new InnerRequests(server);
  }

  /** Puts the caller's key in line, or finds it there. What goes wrong ends the call. `wait` is to follow, also for a call that has ended. */
  enter<Req, Res>({ name, lease, value }: Arrival, call: Call<Req, Res>, entered: (entry: Entry) => void): void {
    const { caller } = call.client;
    const prefix = prefixOf(name);
    // What is under way is not stopped: `wait` sees that nobody is there any more.
    call.onCancel = () => {};
    openSession(this, { caller, lease }, (session) => {
      if (session.kind === "failed") return failInner(call, session.code);
      if (call.isFinished) return;
      const key = concatBytes([prefix, bytesFromLatin1(session.lease.toString(16))]);
      const put = newPutRequest({ key, value, lease: session.lease });
      const txn = ifSame(
        { key, created: 0 },
        [{ kind: "requestPut", value: put }, keysUnder(youngestUnder(prefix, 2))],
        [{ kind: "requestRange", value: newRangeRequest({ key }) }, keysUnder(oldestUnder(prefix))],
      );
      this.requests.propose(caller, { kind: "txn", value: txn }, (outcome) => {
        if (outcome.kind === "failed") failInner(call, outcome.code);
        else entered({ prefix, key, caller, lease: session.lease, ...standingOf(outcome, value) });
      });
    });
  }

  /**
   * Calls back once no key in line is older than that of `entry`. A call that ends before gives up the key, and so does a wait that fails, which
   * ends the call. @param lost what it is called that the key has vanished.
   */
  wait<Req, Res>(entry: Entry, call: Call<Req, Res>, lost: InnerFailure, first: (revision: number) => void): void {
    if (call.isFinished) {
      // What the same client owns already, it owns by another call.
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
   * Deletes a key that nobody waits with any more, unless another one has taken its place. The member does so in its own name: the caller was
   * allowed to write the key, and by now may have an old token or no rights.
   */
  leave(entry: Pick<Entry, "key" | "created">, triesLeft: number = LEAVE_TRIES): void {
    const { ofMembers } = this.server.machine.parts.auth;
    this.requests.propose(ofMembers, { kind: "txn", value: deleteIfSame(entry) }, (left) => {
      if (left.kind !== "failed" || left.code === "Stopped" || triesLeft <= 1) return;
      this.server.timers.after(LEAVE_RETRY_MS, () => this.leave(entry, triesLeft - 1));
    });
  }

  /** Why a caller who has waited may no longer have the key, by today's users and roles. */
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

/** How a key stands in line after the transaction that created or found it. */
function standingOf({ succeeded, outcomes, revision }: TxnOutcome, value: Uint8Array): Standing {
  const [own, others] = outcomes;
  if (succeeded) {
    // The new key is the youngest, and behind it comes the one to wait for. A copy: what is kept must not keep its neighbours in memory.
    const older = rowsOf(others)[1]?.key.slice();
    const isFirst = older === undefined;
    return { created: revision, revision, older, isFirst, isFound: false, hasOtherValue: false };
  }
  const [found] = rowsOf(own);
  const [owner] = rowsOf(others);
  if (found === undefined || owner === undefined) fail("a key that is in line is found");
  const { createRevision: created } = found;
  const isFirst = owner.createRevision === created;
  const hasOtherValue = !equalBytes(found.value, value);
  return { created, revision, older: undefined, isFirst, isFound: true, hasOtherValue };
}

function rowsOf(outcome: OpOutcome | undefined): KeyValue[] {
  return outcome?.kind === "range" ? outcome.rows.map(decodeKeyValue) : [];
}
