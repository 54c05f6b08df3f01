/**
 * Serves all calls of one client that wait for a job of one queue, with one watch and one wait list entry. It claims
 * jobs for several of them in one request. It also tells the holders of jobs when their claims are gone.
 */
import type { Cancel } from "@quorate/base";
import { KVService } from "@quorate/proto";
import { MAX_PENDING_CALLS, overloaded } from "../call-window.ts";
import { ClientError, clientClosed, isRecoverable, underlying } from "../errors.ts";
import { putOp, together } from "../requests.ts";
import { IDEMPOTENT } from "../rpc.ts";
import { REVOKE_TIMEOUT_MS } from "../session.ts";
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
import { Acks } from "./acks.ts";
import { Bidder, type Taker } from "./bidder.ts";
import { type Change, followChanges } from "./changes.ts";
import type { Claim } from "./claim.ts";
import { Flag } from "./flag.ts";
import type { Front } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { type LeasePlan, SpareLeases } from "./leases.ts";
import { removeLeftover } from "./leftovers.ts";
import type { Slots } from "./slots.ts";
import { Timekeeper } from "./timekeeper.ts";
import { WaitList } from "./wait-list.ts";

/** A brief wait joins the wait list only after it has lost a race, so that polling an empty queue writes nothing. */
type Waiting = Taker & { readonly isBrief: boolean; readonly done: (result: Result<Claim>) => void };

/** A loop that calls `take` again within this time keeps its watch and its place. */
const LINGER_MS = 100;
const MAX_CLEANUPS = 32;

export class Consumer {
  readonly acks: Acks;
  readonly #queue: JobQueue;
  readonly #onStop: () => void;
  readonly #leases: SpareLeases;
  readonly #bidder: Bidder;
  readonly #waitList: WaitList;
  readonly #timekeeper: Timekeeper;
  /** Oldest first. */
  readonly #takers = new Set<Waiting>();
  /** This is raised if there may be something else to do. */
  readonly #changed = new Flag();
  /** This is raised while no lease without a job exists or is being granted. */
  readonly #clean = new Flag();
  #front: Front | undefined;
  /** While there are workers, it keeps its front and a shared lease even between their jobs. */
  #workers = 0;
  #hasLostRace = false;
  /** It leaves the wait list without lingering. */
  #isLeaving = false;
  #isClosing = false;
  #cancel: Cancel | undefined;

  /** @param onStop called when it has ended, after which it takes no calls. */
  constructor(queue: JobQueue, plan: LeasePlan, onStop: () => void) {
    this.#queue = queue;
    this.#onStop = onStop;
    this.#leases = new SpareLeases(queue.rpc, plan);
    this.#bidder = new Bidder(queue, this.#leases, () => this.#changed.raise());
    this.acks = new Acks(
      this.#bidder,
      () => (plan.sharedLease ? this.#front : undefined),
      () => this.#wakeTakers(),
    );
    const waitList = new WaitList(queue.rpc.host);
    this.#waitList = waitList;
    this.#timekeeper = new Timekeeper(queue, () =>
      this.#takers.size > 0 ? waitList.patienceMs : waitList.randomPatienceMs(),
    );
    this.#clean.raise();
  }

  /** Waits for the oldest job that nobody has claimed, through outages. A worker passes its slots. */
  take(isBrief: boolean, slots?: Slots): Operation<Claim> {
    return (done) => {
      if (this.#isClosing || this.#takers.size >= MAX_PENDING_CALLS) {
        done({ error: this.#isClosing ? clientClosed() : overloaded() });
        return ignore;
      }
      const calledMs = slots === undefined ? this.#queue.rpc.host.now() : undefined;
      const taker = { isBrief, done, slots, calledMs, accept: () => this.#acceptFor(slots) };
      this.#takers.add(taker);
      this.#isLeaving = false;
      this.#changed.raise();
      if (this.#cancel === undefined) this.#start();
      return () => {
        if (this.#takers.delete(taker) && this.#takers.size === 0) this.#changed.raise();
      };
    };
  }

  /** Registers a worker, and returns a function that removes it. */
  addWorker(): Cancel {
    this.#workers++;
    return () => {
      this.#workers--;
      this.#changed.raise();
    };
  }

  /** A worker has made a job free again, which must be first even if the watch has not reported that yet. */
  noteReturn(): void {
    this.#bidder.noteReturn();
  }

  /** Leaves the wait list now if no call is waiting. What cannot be removed in a few seconds is left to expire. */
  *tidy(): Task<void> {
    if (this.#takers.size > 0) return;
    this.#isLeaving = true;
    if (this.#leases.place !== undefined) this.#clean.lower();
    this.#changed.raise();
    const both = allSettled([perform(this.#clean.raised), perform(this.#timekeeper.resting.raised)]);
    yield* perform(race<unknown>(operationOf(both), delay(this.#queue.rpc.host, REVOKE_TIMEOUT_MS)));
  }

  *close(): Task<void> {
    for (const claim of this.#leases.isShared ? [...this.#bidder.held.values()] : []) claim.close(clientClosed());
    this.#isClosing = true;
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
    this.#isClosing = true;
    this.#cancel?.();
    this.#onStop();
    this.#leases.stop(reason);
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

  /** The oldest call of that worker, or of `take`, gets the job. So a bid also serves the successor of a poll. */
  #acceptFor(slots: Slots | undefined): ((claim: Claim) => void) | undefined {
    for (const taker of this.#takers)
      if (taker.slots === slots && this.#takers.delete(taker)) return (value) => taker.done({ value });
    return undefined;
  }

  #wakeTakers(): void {
    if (this.#takers.size > 0) this.#changed.raise();
  }

  #note(change: Change): void {
    switch (change.kind) {
      case "reset":
        this.#front = change.front;
        for (const claim of this.#bidder.held.values()) claim.verify();
        this.#timekeeper.notice(0);
        return this.#wakeTakers();
      case "advanced":
        return this.#wakeTakers();
      case "unclaimed":
        return this.#bidder.held.get(change.name)?.verify();
      case "timer":
        return this.#timekeeper.notice(change.due);
      case "error":
        return this.#failTakers(change.error);
    }
  }

  get #isInUse(): boolean {
    return this.#bidder.held.size > 0 || (this.#workers > 0 && !this.#isClosing);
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
      if (!this.#bidder.isWithdrawing) yield* this.#leave();
      if (this.#isInUse || this.#bidder.isWithdrawing) yield* perform(this.#changed.raised);
      else yield* perform(race(this.#changed.raised, this.#timekeeper.resting.raised));
      if (!this.#changed.isRaised) return false;
    }
    return true;
  }

  /** A place in the wait list ends with its lease, unless that is shared and still needed. */
  *#leave(): Task<void> {
    const { rpc, layout } = this.#queue;
    const { isShared, place = "" } = this.#leases;
    this.#hasLostRace = false;
    this.#waitList.leave();
    if (!isShared || !this.#isInUse) yield* this.#leases.revoke();
    else if (this.#front?.waitList.includes(place) === true) {
      this.#front.dropWaiters([place]);
      yield* attempt(rpc.call(KVService.txn, together(layout.deleteFrom(place, "waiters")), IDEMPOTENT));
    }
    if (!this.#changed.isRaised) this.#clean.raise();
  }

  /** Does one thing: joins the wait list, waits, cleans up, or claims jobs. */
  *#step(): Task<void> {
    const waitList = this.#waitList;
    yield* this.#leases.dropEnded();
    if (this.#takers.size === 0) return;
    this.#changed.lower();
    const front = this.#front;
    if (front?.isReady !== true || this.#bidder.isWithdrawing) return yield* this.#wait();
    waitList.update(front.waitList, this.#leases.place);
    const waitMs = waitList.waitMs(front.work);
    if (!waitList.isJoined && this.#needsPlace(waitMs) && (yield* this.#join(front))) return;
    if (waitMs > 0) return yield* this.#wait(waitMs);
    const leftovers = front.leftovers.slice(0, MAX_CLEANUPS);
    if (leftovers.length === 0) return yield* this.#claim(front);
    for (const { error } of yield* allSettled(leftovers.map((one) => removeLeftover(this.#queue, one))))
      if (error) throw error;
    yield* front.until(() => !front.leftovers.some((one) => leftovers.includes(one)));
  }

  #needsPlace(waitMs: number): boolean {
    return this.#hasLostRace || (waitMs > 0 && [...this.#takers].some(({ isBrief }) => !isBrief));
  }

  *#wait(ms: number = Number.POSITIVE_INFINITY): Task<void> {
    const lease = this.#leases.at(0);
    yield* attempt(race(this.#changed.raised, delay(this.#queue.rpc.host, ms), ...(lease ? [lease.ended] : [])));
  }

  /** Returns false if the cluster is full. The consumer then waits outside the wait list. */
  *#join(front: Front): Task<boolean> {
    const { rpc, layout } = this.#queue;
    const leases = this.#leases;
    try {
      yield* this.#grant(1);
      const put = putOp({ key: layout.key("waiters", leases.place!), lease: leases.at(0)!.id });
      const { header } = yield* perform(rpc.call(KVService.txn, together([put]), IDEMPOTENT));
      yield* front.reach(header!.revision);
      return true;
    } catch (error) {
      const reason = error instanceof ClientError ? error.reason : undefined;
      if (reason === "NoSpace") return false;
      if (reason === "LeaseNotFound") yield* leases.revoke();
      throw error;
    }
  }

  #grant(count: number): Task<void> {
    this.#clean.lower();
    return this.#leases.grant(count);
  }

  *#claim(front: Front): Task<void> {
    const bidder = this.#bidder;
    yield* this.#grant(front.peek(Math.min(bidder.maxBids, this.#takers.size)).length);
    const bids = bidder.plan(front, this.#takers, this.#takers.size);
    if (bids.length === 0) return yield* this.#wait();
    const places = this.#waitList.leave().slice(0, bidder.maxBids + 1);
    this.#hasLostRace = false;
    this.#hasLostRace = !(yield* bidder.send({ front, bids, acks: [], places }));
  }
}
