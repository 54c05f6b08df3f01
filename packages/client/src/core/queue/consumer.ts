/**
 * A consumer fetches jobs from one queue for the waiting calls of one client. The calls share one watch. They also
 * share one entry in the wait list, where consumers line up for jobs. One request can claim jobs for several calls. If
 * the claim on a delivered job is lost, the consumer notifies the job's holder.
 */
import type { Cancel } from "@quorate/base";
import { KVService } from "@quorate/proto";
import { MAX_PENDING_CALLS, overloaded } from "../calls/call-window.ts";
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
import { followChanges } from "./changes.ts";
import type { Claim } from "./claim.ts";
import { Claimer } from "./claimer.ts";
import { Flag } from "./flag.ts";
import type { Front } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { type LeasePlan, SpareLeases } from "./leases.ts";
import { removeAbandoned, removeLeftover } from "./leftovers.ts";
import { Timekeeper } from "./timekeeper.ts";
import { WaitList } from "./wait-list.ts";

/** Serial workers have a concurrency of 1. For concurrent workers, the consumer does not enforce the order of jobs. */
export type ConsumerPlan = LeasePlan & { readonly serves: "take" | "serial workers" | "concurrent workers" };

/**
 * A call that is waiting for a job. `isBrief` means that its timeout is short, so the caller is probably polling.
 * Polling an empty queue should cause no writes, but joining the wait list is a write. So a consumer that has only
 * brief calls joins the list only after it has lost a race for a job.
 */
type Waiting = { readonly isBrief: boolean; readonly done: (result: Result<Claim>) => void };

/** The consumer keeps its watch and its wait list entry for this long after the last call, in case another follows. */
const LINGER_MS = 100;
const MAX_CLEANUPS = 32;
const SWEEPS_PER_TTL = 3;
/** These errors stop a worker, because they last until the program or its credentials or permissions are changed. */
const FATAL: readonly string[] = ["Closed", "PermissionDenied", "Unauthenticated", "AuthFailed", "InvalidArgument"];
const SUSPECT_WAITS =
  "a suspect job, whose last two attempts had no result, is waiting until this client has finished another suspect";

export class Consumer {
  readonly acks: Acks;
  readonly claimer: Claimer;
  readonly #plan: ConsumerPlan;
  readonly #noSuspect: Flag;
  readonly #queue: JobQueue;
  readonly #onStop: () => void;
  readonly #leases: SpareLeases;
  readonly #waitList: WaitList;
  readonly #timekeeper: Timekeeper;
  /** The calls that are waiting for a job, oldest first. A worker has at most `concurrency` of them. */
  readonly #calls = new Set<Waiting>();
  /** Raising this flag wakes the main loop, `#serve`. */
  readonly #changed = new Flag();
  /** Raised while the consumer has no unused lease and is not granting one. `tidy` waits for this flag. */
  readonly #clean = new Flag(true);
  #front: Front | undefined;
  /**
   * The error listeners of the workers. While any worker exists, the watch and a shared lease are kept between jobs.
   */
  readonly #workers = new Set<(error: ClientError) => void>();
  #hasLostRace = false;
  /** Raising this flag makes the consumer leave the wait list at once, without waiting for `LINGER_MS`. */
  readonly #leaving = new Flag();
  #isClosing = false;
  #cancel: Cancel | undefined;

  /**
   * @param onStop is called when the consumer has stopped. It accepts no calls after that.
   */
  constructor(queue: JobQueue, plan: ConsumerPlan, noSuspect: Flag, onStop: () => void) {
    this.#plan = plan;
    this.#noSuspect = noSuspect;
    this.#queue = queue;
    this.#onStop = onStop;
    this.#leases = new SpareLeases(queue.rpc, plan);
    this.claimer = new Claimer({
      queue,
      noSuspect,
      leases: this.#leases,
      keepsOrder: plan.serves !== "concurrent workers",
      onChange: () => this.#changed.raise(),
      onError: (error) => this.#report(error),
    });
    this.acks = new Acks(
      this.claimer,
      () => this.#front,
      () => this.#wakeCalls(),
    );
    const waitList = new WaitList(queue.rpc.host);
    this.#waitList = waitList;
    this.#timekeeper = new Timekeeper(queue, () =>
      this.#calls.size > 0 ? waitList.patienceMs : waitList.randomPatienceMs(),
    );
  }

  /** Waits for the oldest free job and claims it. It keeps retrying during outages. */
  take(isBrief: boolean): Operation<Claim> {
    return (done) => {
      if (this.#isClosing || (this.#plan.serves === "take" && this.#calls.size >= MAX_PENDING_CALLS)) {
        done({ error: this.#isClosing ? clientClosed() : overloaded() });
        return ignore;
      }
      const call = { isBrief, done };
      if (this.#plan.serves === "take") this.claimer.requireOrder();
      this.#calls.add(call);
      this.#leaving.lower();
      this.#changed.raise();
      if (this.#cancel === undefined) this.#start();
      return () => {
        if (this.#calls.delete(call) && this.#calls.size === 0) this.#changed.raise();
      };
    };
  }

  /** Registers a worker, and returns a function that removes it. */
  addWorker(onError: (error: ClientError) => void): Cancel {
    this.#workers.add(onError);
    return () => {
      this.#workers.delete(onError);
      this.#changed.raise();
    };
  }

  /**
   * Removes this consumer from the queue's list of waiting consumers and revokes its unused leases, unless a call is
   * still waiting for a job. Leases that cannot be revoked within a few seconds are left to expire.
   */
  *tidy(): Task<void> {
    if (this.#calls.size > 0) return;
    if (this.#leases.place !== undefined) this.#clean.lower();
    this.#leaving.raise();
    this.#changed.raise();
    const both = allSettled([perform(this.#clean.raised), perform(this.#timekeeper.resting.raised)]);
    yield* perform(race<unknown>(operationOf(both), delay(this.#queue.rpc.host, REVOKE_TIMEOUT_MS)));
  }

  *close(): Task<void> {
    for (const claim of this.claimer.claimsOn()) claim.session.close(clientClosed());
    this.#isClosing = true;
    this.#failCalls(clientClosed());
    yield* this.tidy();
    this.#stop(clientClosed());
  }

  #start(): void {
    this.#cancel = ignore;
    const onError = (error: ClientError): void => this.#report(error);
    const onAdvance = (unclaimed?: readonly string[]): void => {
      for (const claim of this.claimer.claimsOn(unclaimed)) claim.verify();
      this.#wakeCalls();
    };
    const onTimer = (due: number): void => this.#timekeeper.notice(due);
    const onReset = (front: Front): void => {
      this.#front = front;
      onTimer(0);
      onAdvance();
    };
    const listener = { separatesSuspects: this.#plan.serves !== "take", onReset, onAdvance, onTimer, onError };
    const tasks = [this.#timekeeper.run(onError), followChanges(this.#queue, listener), this.#serve()];
    if (this.#leases.isShared) tasks.push(this.#sweep());
    if (listener.separatesSuspects) tasks.push(this.#reportWaitingSuspects());
    this.#cancel = race<void>(...tasks.map(operationOf<void>))(({ error }) => this.#stop(error ?? clientClosed()));
  }

  #stop(reason: ClientError): void {
    this.#isClosing = true;
    this.#cancel?.();
    this.#onStop();
    this.#leases.stop(reason);
    this.#clean.raise();
    this.#timekeeper.resting.raise();
    this.#failCalls(reason);
  }

  #failCalls(error: ClientError): void {
    const calls = [...this.#calls];
    this.#calls.clear();
    for (const { done } of calls) done({ error });
    this.#changed.raise();
  }

  /**
   * Handles an error of a background task. Calls of `take` fail unless the error is recoverable. Workers stop only for
   * a `FATAL` error. Other errors are reported to the workers, but only while some worker is waiting for a job.
   */
  #report(error: ClientError): void {
    const cause = underlying(error) as ClientError;
    if (!isRecoverable(error) && (this.#plan.serves === "take" || FATAL.includes(cause.code))) this.#failCalls(cause);
    else if (this.#calls.size > 0) for (const onError of this.#workers) onError(cause);
  }

  /**
   * Picks the oldest waiting call to receive a job. Claims are not tied to calls. If a call times out while a job is
   * being claimed, the next call gets that job.
   */
  readonly #nextReceiver = (): ((claim: Claim) => void) | undefined => {
    const [call] = this.#calls;
    return call && this.#calls.delete(call) ? (value) => call.done({ value }) : undefined;
  };

  #wakeCalls(): void {
    if (this.#calls.size > 0) this.#changed.raise();
  }

  *#sweep(): Task<never> {
    for (;;) {
      yield* perform(delay(this.#queue.rpc.host, (this.#plan.ttl * 1_000) / SWEEPS_PER_TTL));
      const lease = this.#leases.at(0);
      // Delete the abandoned claims on the shared lease, but stop if the lease is lost. All claims must then stay until
      // the lease expires, so that running handlers can stop before another consumer gets their jobs.
      if (lease) yield* attempt(race(lease.ended, operationOf(removeAbandoned(this.#queue, lease.id, this.claimer))));
    }
  }

  /**
   * Tells the workers once about a suspect that has waited beside a free slot for a TTL or two. That wait can have no
   * limit: if two suspects ran together, a crash of one could use up the last attempt of the other.
   */
  *#reportWaitingSuspects(): Task<never> {
    let previous: string | undefined;
    let reported: string | undefined;
    for (;;) {
      yield* perform(delay(this.#queue.rpc.host, this.#plan.ttl * 1_000));
      const waiting = this.#calls.size > 0 && !this.#noSuspect.isRaised ? this.#front?.oldestSuspect : undefined;
      if (waiting !== undefined && waiting === previous && waiting !== reported) {
        reported = waiting;
        this.#report(new ClientError("Timeout", SUSPECT_WAITS));
      }
      previous = waiting;
    }
  }

  get #isInUse(): boolean {
    return this.claimer.holdsJobs || (this.#workers.size > 0 && !this.#isClosing);
  }

  /** The consumer's main loop. It ends when no caller is waiting for a job or holding one. */
  *#serve(): Task<void> {
    for (let failures = 0; this.#calls.size > 0 || (yield* this.#rest());) {
      const { error } = yield* attempt(operationOf(this.#step()));
      if (error === undefined) failures = 0;
      else if (error.reason === "Closed") throw clientClosed();
      else {
        if (error.reason !== "LeaseNotFound") this.#report(error);
        const pause = pauseAfter(this.#queue.rpc.host, error, failures++);
        if (this.#calls.size > 0) yield* perform(race(this.#leaving.raised, pause));
      }
    }
  }

  /** Waits for a call. Returns false if this consumer is no longer needed. */
  *#rest(): Task<boolean> {
    const { host } = this.#queue.rpc;
    while (this.#calls.size === 0) {
      this.#changed.lower();
      if (!this.#leaving.isRaised) yield* perform(race(this.#changed.raised, delay(host, LINGER_MS)));
      if (this.#changed.isRaised) continue;
      if (!this.claimer.isWithdrawing) yield* this.#leave();
      if (this.#isInUse || this.claimer.isWithdrawing) yield* perform(this.#changed.raised);
      else yield* perform(race(this.#changed.raised, this.#timekeeper.resting.raised));
      if (!this.#changed.isRaised) return false;
    }
    return true;
  }

  /**
   * Deletes this consumer's key under `waiters/` by revoking the key's lease. If that lease is shared with jobs and is
   * still needed, only the key is deleted.
   */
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

  /**
   * Runs one iteration of the main loop. It either joins the list of waiting consumers, waits for a change, removes
   * stray keys, or claims jobs.
   */
  *#step(): Task<void> {
    const waitList = this.#waitList;
    this.#leases.dropEnded();
    this.#changed.lower();
    const front = this.#front;
    if (front?.isReady !== true || this.claimer.isWithdrawing) return yield* this.#wait();
    waitList.update(front.waitList, this.#leases.place);
    const waitMs = waitList.waitMs(front.work(this.#noSuspect.isRaised));
    if (!waitList.isJoined && this.#needsPlace(waitMs) && (yield* this.#join(front))) return;
    if (waitMs > 0) return yield* this.#wait(waitMs);
    const leftovers = front.leftovers.slice(0, MAX_CLEANUPS);
    if (leftovers.length === 0) return yield* this.#claim(front);
    for (const { error } of yield* allSettled(leftovers.map((one) => removeLeftover(this.#queue, one))))
      if (error) throw error;
    yield* front.until(() => !front.leftovers.some((one) => leftovers.includes(one)));
  }

  #needsPlace(waitMs: number): boolean {
    return this.#hasLostRace || (waitMs > 0 && [...this.#calls].some(({ isBrief }) => !isBrief));
  }

  *#wait(ms: number = Number.POSITIVE_INFINITY): Task<void> {
    const lease = this.#leases.at(0);
    const ends = [...(lease ? [lease.ended] : []), ...(this.#noSuspect.isRaised ? [] : [this.#noSuspect.raised])];
    yield* attempt(race(this.#changed.raised, delay(this.#queue.rpc.host, ms), ...ends));
  }

  /**
   * Adds this consumer to the list of waiting consumers, by putting a key under `waiters/`. Returns false if the
   * cluster is out of space. The consumer then waits without being listed.
   */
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
    const { claimer } = this;
    yield* this.#grant(front.peek(Math.min(claimer.maxClaims, this.#calls.size), this.#noSuspect.isRaised).length);
    const requests = claimer.plan(front, this.#calls.size);
    if (requests.length === 0) return yield* this.#wait();
    const places = this.#waitList.leave().slice(0, claimer.maxOps + 1);
    this.#hasLostRace = false;
    this.#hasLostRace = !(yield* claimer.send({ front, requests, acks: [], places, nextReceiver: this.#nextReceiver }));
  }
}
