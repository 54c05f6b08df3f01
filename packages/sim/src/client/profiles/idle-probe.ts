/**
 * Records the moments at which a worker has a free slot and no excuse, for rule C39. The worker makes its calls through
 * this, so it needs no list of faults: whatever holds a worker up shows as a slow or failed call, or as a late watch.
 */
import { type Operation, operationOf, perform, type Rpc } from "@quorate/client";
import { WORKER } from "../../history/recipe-call.ts";
import { type Script, sleep } from "../script.ts";
import type { ClientContext } from "./context.ts";
import { recordCall } from "./recipe.ts";

const SLOW_CALL_MS = 50;
/** A client pauses for up to this long after a failure. */
const MAX_PAUSE_MS = 5_000;

export class IdleProbe implements Rpc {
  readonly root: Rpc = this;
  readonly host: Rpc["host"];
  readonly history: Rpc["history"];
  readonly timeoutMs: number;
  readonly stop: () => void;
  readonly #ctx: ClientContext;
  readonly #core: Rpc;
  readonly #pending = new Set<{ readonly sentMs: number }>();
  #freeSlots: number;
  /** The start of the last job, or the end of the pause after the last failure. */
  #sinceMs: number;
  #watchedTo = 0;

  constructor(ctx: ClientContext, concurrency: number) {
    this.#ctx = ctx;
    this.#core = ctx.client.core;
    this.host = this.#core.host;
    this.history = this.#core.history;
    this.timeoutMs = this.#core.timeoutMs;
    this.#freeSlots = concurrency;
    this.#sinceMs = ctx.world.nowMs;
    this.stop = operationOf(this.#probe())(() => {});
  }

  readonly call: Rpc["call"] = (method, request, options) =>
    operationOf(this.#track(this.#core.call(method, request, options)));

  readonly watch: Rpc["watch"] = (request, listener) => {
    this.#watchedTo = request.startRevision - 1;
    return this.#core.watch(request, {
      ...listener,
      onEvents: (events, revision) => {
        this.#watchedTo = revision;
        listener.onEvents(events, revision);
      },
      // The consumer then reads the queue again, and its wait for those ahead of it starts over.
      onInterrupted: (error) => {
        this.#excuse(0);
        listener.onInterrupted?.(error);
      },
      onError: (error) => {
        this.#excuse(MAX_PAUSE_MS);
        listener.onError(error);
      },
    });
  };

  /** Runs a handler in one of the slots. */
  *occupy<T>(handler: Operation<T>): Script<T> {
    this.#excuse(0);
    this.#freeSlots--;
    try {
      return yield* perform(handler);
    } finally {
      this.#freeSlots++;
    }
  }

  *#track<T>(call: Operation<T>): Script<T> {
    const pending = { sentMs: this.#ctx.world.nowMs };
    this.#pending.add(pending);
    try {
      return yield* perform(call);
    } catch (error) {
      this.#excuse(MAX_PAUSE_MS);
      throw error;
    } finally {
      this.#pending.delete(pending);
    }
  }

  #excuse(ms: number): void {
    this.#sinceMs = Math.max(this.#sinceMs, this.#ctx.world.nowMs + ms);
  }

  *#probe(): Script<never> {
    const { world } = this.#ctx;
    for (;;) {
      yield* sleep(this.#ctx, WORKER.probeMs);
      const [oldest] = this.#pending;
      const isHeldUp = world.nowMs < this.#sinceMs || (oldest && world.nowMs - oldest.sentMs > SLOW_CALL_MS);
      if (this.#freeSlots === 0 || isHeldUp) continue;
      recordCall(this.#ctx, world.history.now(), { kind: "idle", revision: this.#watchedTo, sinceMs: this.#sinceMs });
    }
  }
}
