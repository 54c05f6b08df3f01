/**
 * Returns delayed jobs to the queue when they are due. It keeps the queue's clock running while any job is delayed, and
 * deletes the clock afterwards.
 *
 * Every consumer has a timekeeper, and they all plan the same writes. To avoid duplicates, a timekeeper pauses before
 * it writes. The pause lets the consumers further ahead in the wait list go first.
 */
import { type KeyValue, KVService } from "@quorate/proto";
import type { ClientError } from "../errors.ts";
import { deleteOp, firstKey, modifiedAt, rangeOp, rowsAt, together } from "../requests.ts";
import { IDEMPOTENT } from "../rpc.ts";
import { allSettled, attempt, delay, operationOf, pauseAfter, perform, race, type Task } from "../task.ts";
import { needsWrite, type Reading } from "./clock.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";
import { noteIn } from "./layout.ts";

/**
 * A write that any consumer may make. `id` stays the same until some consumer makes the write. The timekeeper uses `id`
 * to measure how long the write has been outstanding.
 */
type Write = { readonly kind: "write"; readonly id: string; readonly task: Task<void>; readonly graceMs?: number };
type Plan = Write | { readonly kind: "wait"; readonly ms: number };

const NEVER = Number.MAX_SAFE_INTEGER;
const MAX_TIMERS = 32;
const MIN_POLL_MS = 200;
const MAX_POLL_MS = 5_000;
/**
 * An unused clock is deleted only after this time plus `NEW_CLOCK_CALLS` round trips. A producer may just have started
 * the clock, and needs time to store its delayed job.
 */
const NEW_CLOCK_MS = 2_000;
const NEW_CLOCK_CALLS = 6;
/** These errors keep delayed jobs from running until somebody acts, so they are reported. */
const REFUSALS: readonly string[] = ["NoSpace", "Corrupt", "RequestTooLarge", "PermissionDenied", "FailedPrecondition"];

export class Timekeeper {
  /**
   * Lowered during a series of writes, and raised otherwise. The consumer waits for this flag before it stops. Stopping
   * in the middle of a series could leave an unused clock and its lease in the cluster.
   */
  readonly resting: Flag = new Flag(true);
  readonly #queue: JobQueue;
  readonly #patienceMs: () => number;
  readonly #changed = new Flag();
  #nextDue: number | undefined;
  /** No known delayed job is due before this time. Reads of `timers/` start here, so that etcd skips deleted keys. */
  #firstDue = 1;
  /** The earliest due time that was passed to `notice` since the last read of the timers began. */
  #noticedDue = NEVER;
  #undone: { readonly id: string; readonly untilMs: number } | undefined;

  constructor(queue: JobQueue, patienceMs: () => number) {
    this.#queue = queue;
    this.#patienceMs = patienceMs;
  }

  /** Notes that a job may have been delayed until `due`. */
  notice(due: number): void {
    this.#noticedDue = Math.min(this.#noticedDue, Math.max(1, due));
    if (this.#nextDue === undefined || due < this.#nextDue || due === Number.POSITIVE_INFINITY) this.#changed.raise();
  }

  *run(onRefused: (error: ClientError) => void): Task<never> {
    const { host } = this.#queue.rpc;
    yield* perform(this.#changed.raised);
    for (let failures = 0; ;) {
      const result = yield* attempt(operationOf(this.#catchUp()));
      this.resting.raise();
      if (result.error !== undefined) {
        if (REFUSALS.includes(result.error.reason)) onRefused(result.error);
        yield* perform(pauseAfter(host, result.error, failures++));
      } else {
        failures = 0;
        yield* perform(race(this.#changed.raised, delay(host, result.value)));
      }
    }
  }

  /**
   * Releases the delayed jobs that are due and maintains the queue's clock, unless another consumer should do so first.
   * Returns the milliseconds until the next check.
   */
  *#catchUp(): Task<number> {
    for (;;) {
      this.#changed.lower();
      this.#nextDue = undefined;
      const plan = yield* this.#plan();
      const waitMs = plan.kind === "wait" ? plan.ms : this.#waitBefore(plan);
      if (plan.kind === "wait" || waitMs > 0) return waitMs;
      this.resting.lower();
      yield* plan.task;
    }
  }

  #waitBefore({ id, graceMs = 0 }: Write): number {
    if (!this.resting.isRaised) return 0;
    const nowMs = this.#queue.rpc.host.now();
    if (this.#undone?.id !== id) this.#undone = { id, untilMs: nowMs + this.#patienceMs() };
    // `graceMs` depends on how long the latest read took, so it is added here and not stored in `untilMs`. Otherwise a
    // single read that was delayed by an outage would make the wait far too long.
    return Math.min(MAX_POLL_MS, Math.floor(this.#undone.untilMs + graceMs - nowMs));
  }

  /**
   * Decides whether to write or to wait next. It reads the delayed jobs' timers before the clock, so that the clock
   * reading is at least as recent as every timer.
   */
  *#plan(): Task<Plan> {
    const { rpc, layout, clock } = this.#queue;
    this.#firstDue = Math.min(this.#firstDue, this.#noticedDue);
    this.#noticedDue = NEVER;
    const reads = [
      rangeOp({ ...layout.timersFrom(this.#firstDue), limit: MAX_TIMERS }),
      rangeOp({ key: layout.clock }),
    ];
    const sentMs = rpc.host.now();
    const response = yield* perform(rpc.call(KVService.txn, together(reads), IDEMPOTENT));
    const [timers, row] = [layout.own("timers", rowsAt(response, 0)), firstKey(response, 1)];
    const [first] = timers;
    this.#firstDue = first === undefined ? NEVER : Math.max(1, layout.timerOf(first).due);
    if (first === undefined) {
      // The clock cannot be removed while any key is in the range of the timers, even one that is not the queue's.
      if (row === undefined || rowsAt(response, 0).length > 0) return { kind: "wait", ms: Number.POSITIVE_INFINITY };
      const graceMs = NEW_CLOCK_MS + NEW_CLOCK_CALLS * (rpc.host.now() - sentMs);
      return { kind: "write", id: `remove ${row.modRevision}`, task: this.#removeClock(), graceMs };
    }
    const reading = yield* clock.read();
    if (reading.row?.createRevision !== row?.createRevision) return { kind: "wait", ms: 0 };
    const { now } = reading;
    const due = timers.filter((timer) => now !== undefined && layout.timerOf(timer).due <= now);
    if (now === undefined || needsWrite(reading))
      return { kind: "write", id: `save ${reading.row?.modRevision}`, task: this.#save(reading, due) };
    if (due.length > 0) return { kind: "write", id: layout.nameIn("timers", first), task: this.#endDelays(due) };
    if (clock.lags(reading))
      return { kind: "write", id: `lag ${reading.saved.lease}`, task: clock.correctLag(reading) };
    this.#nextDue = layout.timerOf(first).due;
    return { kind: "wait", ms: Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, (this.#nextDue - now - 1) * 1_000)) };
  }

  *#removeClock(): Task<void> {
    // The clock is not removed if a job was delayed meanwhile. The watch may not have reported that job yet, so make
    // the next read cover all due times.
    if (!(yield* this.#queue.clock.remove())) this.#firstDue = 1;
  }

  /**
   * Saves the clock's time, and then returns the due jobs to the queue. On a slow link, the time may need saving after
   * every reading. If saving were a step of its own, `#plan` would always choose it, and the jobs would never be
   * returned.
   */
  *#save(reading: Reading, due: readonly KeyValue[]): Task<void> {
    yield* this.#queue.clock.maintain(reading);
    if (due.length > 0) yield* this.#endDelays(due);
  }

  /**
   * Returns the due jobs to the queue. If another consumer has already returned the first job, that consumer is left to
   * handle the rest.
   */
  *#endDelays([first, ...others]: readonly KeyValue[]): Task<void> {
    if (!(yield* this.#endDelay(first!))) {
      this.resting.raise();
      return yield* perform(delay(this.#queue.rpc.host, MIN_POLL_MS));
    }
    for (const { error } of yield* allSettled(others.map((timer) => this.#endDelay(timer)))) if (error) throw error;
  }

  *#endDelay(timer: KeyValue): Task<boolean> {
    const { rpc, layout } = this.#queue;
    const { name } = layout.timerOf(timer);
    const success = [deleteOp(timer.key), layout.putDue(name, noteIn(timer))];
    const txn = { compare: [modifiedAt(timer.key, timer.modRevision)], success, failure: [] };
    return (yield* perform(rpc.call(KVService.txn, txn, IDEMPOTENT))).succeeded;
  }
}
