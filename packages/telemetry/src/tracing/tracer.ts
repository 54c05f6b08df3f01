/**
 * Collects the spans of sampled calls. If a call has a trace context, the caller decides whether it is sampled. Other
 * calls are sampled at the configured rate. `run` makes a span current while a function runs, so that the function can
 * create child spans. A member has a tracer only if tracing is enabled.
 */
import type { Random } from "@quorate/base";
import type { Caller, Span } from "./spans.ts";

export type TracerOptions = {
  /** The sampling rate of calls without a trace context. */
  readonly samplesPerMillion: number;
};

export type TracerDeps = {
  readonly random: Random;
  /** Monotonic milliseconds, with fractions. */
  readonly now: () => number;
  /** Receives finished spans. */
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

  /** Starts the span of a call. Returns undefined if the call is not sampled. */
  call(name: string, caller: Caller | undefined): Span | undefined {
    const isTraced = caller?.isSampled ?? this.#deps.random.below(MILLION) < this.#options.samplesPerMillion;
    if (!isTraced) return undefined;
    return this.#begin(name, caller?.traceId ?? this.#newId(TRACE_ID_BYTES), caller?.spanId, true);
  }

  /** Runs `work` with `span` as the current span. */
  run(span: Span | undefined, work: () => void): void {
    const outer = this.#current;
    this.#current = span;
    try {
      work();
    } finally {
      this.#current = outer;
    }
  }

  /**
   * Starts a child of the current span. The returned callback ends the child span and then calls `done`. While `done`
   * runs, the parent span is current again.
   */
  waiting<T>(
    name: string,
    done: (result: T) => void,
    failureOf: (result: T) => string | undefined,
  ): (result: T) => void {
    const parent = this.#current;
    if (parent === undefined) return done;
    const span = this.#begin(name, parent.traceId, parent.spanId, false);
    return (result) => {
      this.end(span, failureOf(result));
      this.run(parent, () => done(result));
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

  /** Returns a random ID. It is never all zeros, which would be invalid. */
  #newId(length: number): Uint8Array {
    const id = Uint8Array.from({ length }, () => this.#deps.random.below(0x100));
    return id.some((byte) => byte !== 0) ? id : this.#newId(length);
  }
}
