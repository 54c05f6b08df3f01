/** Times requests, reads and watch responses. A batch is timed once, so that no request pays for reading the clock. */
import type { ServiceObserver, Settled } from "@quorate/api";
import { MEMBER_ERROR_TEXTS } from "@quorate/member";
import { TurnClock } from "@quorate/telemetry";
import { type Metrics, Operation, operationOf, type RequestKind } from "./metrics.ts";

const MS = 1_000;
/** The index of the only operation in the histogram `rangeSeconds`. */
const RANGE = 0;

export class ServiceTimes implements ServiceObserver {
  readonly #metrics: Metrics;
  readonly #now: () => number;
  readonly #turn: TurnClock;
  /** Only the first single-key read of each event-loop callback is timed. Later reads reuse its duration. */
  readonly #key = { turnMs: Number.NaN, isTimed: false, startedMs: 0, seconds: 0 };
  readonly #watch = { depth: 0, startedMs: 0, responses: 0, controls: 0, events: 0 };

  /** @param now monotonic milliseconds. */
  constructor(metrics: Metrics, now: () => number) {
    this.#metrics = metrics;
    this.#now = now;
    this.#turn = new TurnClock(now);
  }

  /**
   * Wraps a proposal's callback to time it. As in etcd, an applied proposal counts as a success, whatever its result.
   */
  proposing(kind: RequestKind, settle: (settled: Settled) => void): (settled: Settled) => void {
    const startedMs = this.#turn.now();
    return (settled) => {
      const wasApplied = settled.kind !== "failed" || !(settled.code in MEMBER_ERROR_TEXTS);
      this.#metrics.server.requestSeconds.observe(operationOf(kind), wasApplied, (this.#turn.now() - startedMs) / MS);
      settle(settled);
    };
  }

  readingKey(): void {
    const key = this.#key;
    const turnMs = this.#turn.now();
    key.isTimed = turnMs !== key.turnMs;
    key.turnMs = turnMs;
    if (key.isTimed) key.startedMs = this.#now();
  }

  keyRead(hasSucceeded: boolean): void {
    const key = this.#key;
    if (key.isTimed) key.seconds = (this.#now() - key.startedMs) / MS;
    this.#metrics.server.rangeSeconds.observe(RANGE, hasSucceeded, key.seconds);
  }

  read(kind: "range" | "txn", hasSucceeded: boolean, milliseconds: number): void {
    const { rangeSeconds, requestSeconds } = this.#metrics.server;
    if (kind === "range") rangeSeconds.observe(RANGE, hasSucceeded, milliseconds / MS);
    else requestSeconds.observe(Operation.ReadonlyTxn, hasSucceeded, milliseconds / MS);
  }

  hashedKv(milliseconds: number): void {
    this.#metrics.mvcc.hashRevSeconds.observe(milliseconds / MS);
  }

  watchSendStarted(): void {
    if (this.#watch.depth++ === 0) this.#watch.startedMs = this.#now();
  }

  watchSent(events: number): void {
    if (events === 0) this.#watch.controls++;
    else this.#watch.responses++;
    this.#watch.events += events;
  }

  /** Divides the elapsed time equally among the responses that were sent. */
  watchSendEnded(): void {
    const watch = this.#watch;
    const { responses, controls, events } = watch;
    if (--watch.depth > 0 || responses + controls === 0) return;
    const { watchSendLoop, watchSendLoopPerEvent, watchSendLoopControl } = this.#metrics.server;
    const each = (this.#now() - watch.startedMs) / MS / (responses + controls);
    watchSendLoopControl.observe(each, controls);
    watchSendLoop.observe(each, responses);
    if (events > 0) watchSendLoopPerEvent.observe((each * responses) / events, responses);
    watch.responses = 0;
    watch.controls = 0;
    watch.events = 0;
  }

  watchProgressed(milliseconds: number): void {
    this.#metrics.server.watchSendLoopProgress.observe(milliseconds / MS);
  }
}
