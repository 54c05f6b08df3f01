/** Makes spans and a histogram by OpenTelemetry's conventions, with the API that the user has passed to `connect`. */
import { VERSION } from "@quorate/base";
import { parseEndpoint } from "../core/endpoints/urls.ts";
import { invalidArgument } from "../core/errors.ts";
import { realHost } from "../transport/host.ts";
import type { CallEvent, JobEvent } from "./events.ts";

type Attributes = Record<string, string | number | undefined>;
type Span = {
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
  setAttributes(attributes: Attributes): unknown;
  setStatus(status: { readonly code: number }): unknown;
  end(): void;
};
type SpanOptions = { readonly kind: number; readonly attributes: Attributes; readonly root?: boolean };
type Tracer = { startSpan(name: string, options: SpanOptions): Span };
type Histogram = { record(value: number, attributes: Attributes): void };
type MeterProvider = {
  getMeter(name: string, version: string): { createHistogram(name: string, options: object): Histogram };
};

/** The part of `@opentelemetry/api` that the client uses. */
type Api = {
  readonly trace: {
    getTracer(name: string, version: string): Tracer;
    setSpan(context: unknown, span: Span): unknown;
  };
  readonly context: { active(): unknown; with<T>(context: unknown, work: () => T): T };
  readonly metrics: { getMeterProvider(): MeterProvider };
};

/** A span that has begun. Call `end` when the event has its outcome. */
export type OpenSpan = { readonly traceparent?: string | undefined; readonly end: () => void };

const SCOPE = "quorate/client";
const [CLIENT, CONSUMER, ERROR] = [2, 4, 2];
const DURATION = {
  description: "Duration of database client operations.",
  unit: "s",
  advice: { explicitBucketBoundaries: [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] },
};

export class OpenTelemetry {
  readonly #api: Api;
  readonly #tracer: Tracer;
  /** Unlike a tracer, a histogram does not follow an SDK that is registered later. So its provider is checked. */
  #durations: { readonly provider: MeterProvider; readonly histogram: Histogram } | undefined;

  constructor(given: object) {
    const api = given as Partial<Api> | null;
    if (!api?.trace?.getTracer || !api.context?.with || !api.metrics?.getMeterProvider)
      throw invalidArgument('openTelemetry must be the whole API: import * as api from "@opentelemetry/api"');
    this.#api = api as Api;
    this.#tracer = api.trace.getTracer(SCOPE, VERSION);
  }

  /** A call in the background counts in the histogram, but gets no span, because it would lengthen a trace for ever. */
  call(event: CallEvent): OpenSpan {
    const attributes: Attributes = { "db.system.name": "etcd", "db.operation.name": event.method };
    const span = event.isBackground ? undefined : this.#tracer.startSpan(event.method, { kind: CLIENT, attributes });
    const startedMs = realHost.now();
    const end = (): void => {
      const all = { ...attributes, ...serverOf(event.endpoint), ...failureOf(event.outcome) };
      this.#histogram().record((realHost.now() - startedMs) / 1_000, all);
      if (span !== undefined) finish(span, all);
    };
    return { traceparent: span && traceparentOf(span), end };
  }

  /** Runs `work` in a new trace. */
  job<T>(event: JobEvent, work: (span: OpenSpan) => T): T {
    const { trace, context } = this.#api;
    const attributes = {
      "messaging.system": "quorate",
      "messaging.operation.name": "process",
      "messaging.operation.type": "process",
      "messaging.destination.name": event.queue,
      "messaging.message.id": event.id,
      "quorate.job.attempt": event.attempt,
    };
    const span = this.#tracer.startSpan(`process ${event.queue}`, { kind: CONSUMER, attributes, root: true });
    const end = (): void => finish(span, event.outcome === "postponed" ? {} : failureOf(event.outcome));
    return context.with(trace.setSpan(context.active(), span), () => work({ end }));
  }

  #histogram(): Histogram {
    const provider = this.#api.metrics.getMeterProvider();
    if (this.#durations?.provider !== provider) {
      const histogram = provider.getMeter(SCOPE, VERSION).createHistogram("db.client.operation.duration", DURATION);
      this.#durations = { provider, histogram };
    }
    return this.#durations.histogram;
  }
}

function finish(span: Span, attributes: Attributes): void {
  span.setAttributes(attributes);
  if ("error.type" in attributes) span.setStatus({ code: ERROR });
  span.end();
}

function failureOf(outcome: string | undefined): Attributes {
  return outcome === "ok" ? {} : { "error.type": outcome };
}

function serverOf(endpoint: string | undefined): Attributes {
  if (endpoint === undefined) return {};
  const { host, port, socket } = parseEndpoint(endpoint);
  return socket === undefined ? { "server.address": host, "server.port": port } : { "server.address": socket };
}

/** Without an SDK, a span's IDs consist of zeros, which must not be sent. */
function traceparentOf(span: Span): string | undefined {
  const { traceId, spanId, traceFlags } = span.spanContext();
  return /^0*$/.test(traceId) ? undefined : `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, "0")}`;
}
