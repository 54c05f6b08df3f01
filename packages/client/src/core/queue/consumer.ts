/**
 * Serves all calls of one client that wait for a job of one queue, with one watch and one wait list entry. It claims
 * jobs for several of them in one request. It also tells the holders of jobs when their claims are gone.
 */
import type { Cancel } from "@quorate/base";
import { KVService, type TxnResponse } from "@quorate/proto";
import { MAX_PENDING_CALLS, overloaded } from "../call-window.ts";
import { ClientError, clientClosed, isRecoverable, underlying } from "../errors.ts";
import { deleteOp, putOp, together } from "../requests.ts";
import { IDEMPOTENT, persist } from "../rpc.ts";
import { type LeaseSession, openSession, REVOKE_TIMEOUT_MS, revokeLease } from "../session.ts";
import {
  allSettled,
  attempt,
  delay,
  ignore,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  type Result,
  race,
  type Task,
} from "../task.ts";
import { type Bid, bidOp, bidsFor, claimsIn, withdraw } from "./bids.ts";
import { type Change, followChanges } from "./changes.ts";
import type { Claim } from "./claim.ts";
import { Flag } from "./flag.ts";
import { type FreeJob, FrontReader } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { Timekeeper } from "./timekeeper.ts";
import { WaitList } from "./wait-list.ts";

/** A brief wait joins the wait list only after it has lost a race, so that polling an empty queue writes nothing. */
type Taker = { readonly isBrief: boolean; readonly done: (result: Result<Claim>) => void };

/** One request tries to claim at most this many jobs. */
const MAX_BIDS = 32;
/** A loop that calls `take` again within this time keeps its watch and its place. */
const LINGER_MS = 100;
/** Those behind the first waiter read the queue at most this often. */
const GLANCE_MS = 200;

export class Consumer {
  readonly #queue: JobQueue;
  readonly #ttl: number;
  readonly #onStop: () => void;
  readonly #reader: FrontReader;
  readonly #waitList: WaitList;
  readonly #timekeeper: Timekeeper;
  readonly #takers = new Set<Taker>();
  readonly #held = new Map<string, Claim>();
  /** These leases have no job yet. The first one holds the place in the wait list. */
  #spares: LeaseSession[] = [];
  /** Tells for each job of a pending bid whether a claim of it may have ended meanwhile. */
  readonly #bidding = new Map<string, boolean>();
  /** This is raised if the takers, the held jobs or the place in the wait list have changed. */
  readonly #changed = new Flag();
  readonly #mayHaveWork = new Flag();
  /** This is raised while no lease without a job exists or is being granted. */
  readonly #clean = new Flag();
  #hasLostRace = false;
  #isLeaving = false;
  #maxBids = MAX_BIDS;
  #cancel: Cancel | undefined;

  /** @param ttl of the claims, in seconds. @param onStop called when it has ended, after which it takes no calls. */
  constructor(queue: JobQueue, ttl: number, onStop: () => void) {
    this.#queue = queue;
    this.#ttl = ttl;
    this.#onStop = onStop;
    this.#reader = new FrontReader(queue);
    const waitList = new WaitList(queue.rpc.host);
    this.#waitList = waitList;
    this.#timekeeper = new Timekeeper(queue, () =>
      this.#takers.size > 0 ? waitList.patienceMs : waitList.randomPatienceMs(),
    );
    this.#clean.raise();
  }

  /** Waits for the oldest job that nobody has claimed, through outages. */
  take(isBrief: boolean): Operation<Claim> {
    return (done) => {
      if (this.#takers.size >= MAX_PENDING_CALLS) {
        done({ error: overloaded() });
        return ignore;
      }
      const taker = { isBrief, done };
      this.#takers.add(taker);
      this.#isLeaving = false;
      if (this.#takers.size === 1 || !this.#waitList.isJoined) this.#changed.raise();
      if (this.#cancel === undefined) this.#start();
      return () => {
        if (this.#takers.delete(taker) && this.#takers.size === 0) this.#changed.raise();
      };
    };
  }

  /** Leaves the wait list now if no call is waiting. What cannot be removed in a few seconds is left to expire. */
  *tidy(): Task<void> {
    if (this.#takers.size > 0) return;
    this.#isLeaving = true;
    this.#changed.raise();
    const both = allSettled([perform(this.#clean.raised), perform(this.#timekeeper.resting.raised)]);
    yield* perform(race<unknown>(operationOf(both), delay(this.#queue.rpc.host, REVOKE_TIMEOUT_MS)));
  }

  *close(): Task<void> {
    this.#failTakers(clientClosed());
    yield* this.tidy();
    this.#stop(clientClosed());
  }

  #start(): void {
    this.#cancel = ignore;
    const tasks = [
      this.#timekeeper.run((error) => this.#failTakers(error)),
      followChanges(this.#queue, (change) => this.#note(change)),
      this.#serve(),
    ];
    this.#cancel = race<void>(...tasks.map(operationOf<void>))(({ error }) => this.#stop(error ?? clientClosed()));
  }

  #stop(reason: ClientError): void {
    this.#cancel?.();
    this.#onStop();
    for (const session of this.#spares.splice(0)) session.stop(reason);
    this.#clean.raise();
    this.#timekeeper.resting.raise();
    this.#failTakers(reason);
  }

  #failTakers(error: ClientError): void {
    const takers = [...this.#takers];
    this.#takers.clear();
    for (const { done } of takers) done({ error });
    this.#changed.raise();
  }

  #note(change: Change): void {
    switch (change.kind) {
      case "unknown":
        for (const name of [...this.#held.keys(), ...this.#bidding.keys()]) this.#note({ kind: "unclaimed", name });
        this.#timekeeper.notice(0);
        return this.#changed.raise();
      case "work":
        return this.#mayHaveWork.raise();
      case "unclaimed":
        if (this.#bidding.has(change.name)) this.#bidding.set(change.name, true);
        return this.#held.get(change.name)?.verify();
      case "left":
        if (this.#waitList.noteLeft(change.name) || change.name === this.#place) this.#changed.raise();
        return;
      case "timer":
        return this.#timekeeper.notice(change.due);
      case "error":
        return this.#failTakers(change.error);
    }
  }

  get #place(): string | undefined {
    return this.#spares[0]?.id.toString(16);
  }

  /** Ends when nobody waits for a job or holds one. */
  *#serve(): Task<void> {
    for (let failures = 0; this.#takers.size > 0 || (yield* this.#rest()); ) {
      const { error } = yield* attempt(operationOf(this.#step()));
      if (error === undefined) failures = 0;
      else if (error.reason === "Closed") throw clientClosed();
      else if (isRecoverable(error) || error.reason === "LeaseNotFound")
        yield* perform(pauseAfter(this.#queue.rpc.host, error, failures++));
      else this.#failTakers(underlying(error) as ClientError);
    }
  }

  /** Waits for a taker. Returns false if this consumer is no longer needed. */
  *#rest(): Task<boolean> {
    const { host } = this.#queue.rpc;
    while (this.#takers.size === 0) {
      this.#changed.lower();
      if (!this.#isLeaving) yield* perform(race(this.#changed.raised, delay(host, LINGER_MS)));
      if (this.#changed.isRaised) continue;
      this.#hasLostRace = false;
      yield* this.#revoke(this.#spares);
      this.#waitList.leave();
      this.#clean.raise();
      if (this.#held.size > 0) yield* perform(this.#changed.raised);
      else yield* perform(race(this.#changed.raised, this.#timekeeper.resting.raised));
      if (!this.#changed.isRaised) return false;
    }
    return true;
  }

  /** Reads the queue, and then does one thing: joins the wait list, waits, cleans up, or claims jobs. */
  *#step(): Task<void> {
    const waitList = this.#waitList;
    yield* this.#revoke(this.#spares.filter(({ isAlive }) => !isAlive));
    this.#changed.lower();
    this.#mayHaveWork.lower();
    waitList.beginRead();
    const front = yield* this.#reader.read(this.#maxBids);
    waitList.endRead(front.waitList, this.#place);
    if (this.#takers.size === 0) return;
    const waitMs = waitList.waitMs(front);
    const needsPlace = this.#hasLostRace || (waitMs > 0 && [...this.#takers].some(({ isBrief }) => !isBrief));
    if (!waitList.isJoined && needsPlace && (yield* this.#join())) return;
    if (waitMs > 0) return yield* this.#wait(waitMs);
    if (front.cleanups.length === 0) return yield* this.#claim(front.free);
    for (const { error } of yield* allSettled(front.cleanups.slice(0, MAX_BIDS))) if (error) throw error;
  }

  *#wait(ms: number): Task<void> {
    const { host } = this.#queue.rpc;
    const changed = race(this.#changed.raised, ...this.#spares.slice(0, 1).map(({ ended }) => ended));
    if (!Number.isFinite(ms)) yield* attempt(race(changed, this.#mayHaveWork.raised));
    if (this.#waitList.ahead.size > 0) yield* attempt(race(changed, delay(host, Math.min(ms, GLANCE_MS))));
  }

  /** Returns false if the cluster is full. The consumer then waits outside the wait list. */
  *#join(): Task<boolean> {
    const { rpc, layout } = this.#queue;
    try {
      yield* this.#grant(1);
      const put = putOp({ key: layout.key("waiters", this.#place!), lease: this.#spares[0]!.id });
      yield* perform(rpc.call(KVService.txn, together([put]), IDEMPOTENT));
      return true;
    } catch (error) {
      const reason = error instanceof ClientError ? error.reason : undefined;
      if (reason === "NoSpace") return false;
      if (reason === "LeaseNotFound") yield* this.#revoke(this.#spares);
      throw error;
    }
  }

  /** Brings the spare leases up to `count`. Fewer will do, as under a limit on leases, but not none. */
  *#grant(count: number): Task<void> {
    this.#clean.lower();
    const grants = Array.from({ length: Math.max(0, count - this.#spares.length) }, () => this.#grantOne());
    const [first] = yield* allSettled(grants);
    if (this.#spares.length === 0 && first?.error !== undefined) throw first.error;
  }

  *#grantOne(): Task<void> {
    const session = yield* openSession(this.#queue.rpc, this.#ttl);
    this.#spares.push(session);
  }

  *#revoke(sessions: readonly LeaseSession[]): Task<void> {
    const { rpc } = this.#queue;
    this.#spares = this.#spares.filter((spare) => !sessions.includes(spare));
    for (const session of sessions) session.stop(new ClientError("Closed", "no job was taken"));
    yield* allSettled(sessions.map(({ id }) => persist(rpc.host, () => revokeLease(rpc, id))));
  }

  *#claim(free: readonly FreeJob[]): Task<void> {
    const queue = this.#queue;
    yield* this.#grant(Math.min(free.length, this.#takers.size));
    const bids = bidsFor(free, this.#spares.slice(0, this.#takers.size));
    if (bids.length === 0) return;
    const result = yield* attempt(this.#bid(bids));
    const { error } = result;
    const claims = error === undefined ? claimsIn(queue, result.value, bids) : [];
    const refused = claims.filter((claim) => !this.#deliver(claim)).map(({ session }) => session);
    // A request without a response may have won jobs, or may still win them until its leases are revoked.
    const unwanted = bids.filter(({ session }) => error?.code === "OutcomeUnknown" || refused.includes(session));
    this.#bidding.clear();
    this.#hasLostRace = error === undefined && claims.length === 0;
    // These jobs must be free again before this consumer takes later ones.
    yield* allSettled(unwanted.map((bid) => withdraw(queue, bid)));
    yield* this.#revoke(error?.reason === "LeaseNotFound" ? this.#spares : unwanted.map(({ session }) => session));
    // The member has a lower limit of operations.
    if (error?.code === "InvalidArgument" && this.#maxBids > 1) this.#maxBids >>= 1;
    else if (error !== undefined) throw error;
  }

  /** Also leaves the wait list, and removes those ahead, who have not acted in time. Live ones join again. */
  #bid(bids: readonly Bid[]): Operation<TxnResponse> {
    const { rpc, layout } = this.#queue;
    const places = this.#waitList.isJoined ? [this.#place!, ...[...this.#waitList.ahead].slice(0, this.#maxBids)] : [];
    const leave = places.map((name) => deleteOp(layout.key("waiters", name)));
    const txn = together([...bids.map((bid) => bidOp(layout, bid)), ...leave]);
    for (const { name } of bids.flatMap(({ jobs }) => jobs)) this.#bidding.set(name, false);
    this.#waitList.leave();
    return rpc.call(KVService.txn, txn);
  }

  /** Returns false if the claim is of no use any more. */
  #deliver(claim: Claim): boolean {
    const { name, session } = claim;
    const [taker] = this.#takers;
    if (taker === undefined || !session.isAlive) return false;
    this.#takers.delete(taker);
    this.#spares = this.#spares.filter((spare) => spare !== session);
    this.#held.get(name)?.verify();
    this.#held.set(name, claim);
    session.ended(() => {
      if (this.#held.get(name) === claim) this.#held.delete(name);
      if (this.#held.size === 0 && this.#takers.size === 0) this.#changed.raise();
    });
    if (this.#bidding.get(name) === true) claim.verify();
    taker.done({ value: claim });
    return true;
  }
}
