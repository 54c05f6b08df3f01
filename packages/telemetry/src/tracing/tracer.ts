/**
 * Collects the spans of calls that are traced: those whose caller traces them, and so many of a million others. What is done for a call is known by
 * `run`: whoever works within it may ask for a span below. Only a member that traces has one of these.
 */
import type { Random } from "@quorate/base";
import type { Caller, Span } from "./spans.ts";

export type TracerOptions = {
  /** Of calls whose callers say nothing. */
  readonly samplesPerMillion: number;
};

export type TracerDeps = {
  readonly random: Random;
  /** Monotonic milliseconds, with fractions. */
  readonly now: () => number;
  /** Takes spans that have ended. */
  readonly ended: (span: Span) => void;
};

const MILLION = 1_000_000;
const TRACE_ID_BYTES = 16;
const SPAN_ID_BYTES = 8;

export class Tracer {
  readonly #options: TracerOptions;
  readonly #deps: TracerDeps;
  #current: Span | undefined;

  constructor(options: TracerOptions, deps: TracerDeps) {
    this.#options = options;
    this.#deps = deps;
  }

  /** The span of a call; undefined for one that is not traced. */
  call(name: string, caller: Caller | undefined): Span | undefined {
    const isTraced = caller?.isSampled ?? this.#deps.random.below(MILLION) < this.#options.samplesPerMillion;
    if (!isTraced) return undefined;
    return this.#begin(name, caller?.traceId ?? this.#newId(TRACE_ID_BYTES), caller?.spanId, true);
  }

  /** What `work` asks for is asked for by this span. */
  run(span: Span | undefined, work: () => void): void {
    const outer = this.#current;
    this.#current = span;
    try {
      work();
    } finally {
      this.#current = outer;
    }
  }

  /** `done` for work at hand that waits: a span below tells how long, and what follows is part of that work again. */
  waiting<T>(
    name: string,
    done: (result: T) => void,
    failureOf: (result: T) => string | undefined,
  ): (result: T) => void {
    const asker = this.#current;
    if (asker === undefined) return done;
    const span = this.#begin(name, asker.traceId, asker.spanId, false);
    return (result) => {
      this.end(span, failureOf(result));
      this.run(asker, () => done(result));
    };
  }

  end(span: Span, failure?: string): void {
    span.endMs = this.#deps.now();
    span.failure = failure;
    this.#deps.ended(span);
  }

  #begin(name: string, traceId: Uint8Array, parentId: Uint8Array | undefined, isServer: boolean): Span {
    const startMs = this.#deps.now();
    const ids = { traceId, spanId: this.#newId(SPAN_ID_BYTES), parentId };
    return { ...ids, name, isServer, startMs, endMs: startMs, attributes: [], failure: undefined };
  }

  /** Never all zeros, which would mean none. */
  #newId(length: number): Uint8Array {
    const id = Uint8Array.from({ length }, () => this.#deps.random.below(0x100));
    return id.some((byte) => byte !== 0) ? id : this.#newId(length);
  }
}
