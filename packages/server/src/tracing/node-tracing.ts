/** Distributed tracing for a member: its tracer, the span exporter, and the spans of its waits. */
import { randomBytes } from "node:crypto";
import { performance } from "node:perf_hooks";
import { Prng } from "@quorate/base";
import { type Metrics, SpanExporter, type StructuredLogger, Tracer } from "@quorate/telemetry";
import type { TracingConfig } from "../config/config.ts";

const SEED_BYTES = 16;

export class Tracing {
  readonly tracer: Tracer;
  readonly #exporter: SpanExporter;

  constructor(
    config: TracingConfig,
    { logger, metrics }: { readonly logger: StructuredLogger; readonly metrics: Metrics },
  ) {
    const { collector, serviceName, instanceId, samplesPerMillion } = config;
    const instance = instanceId === "" ? [] : ([["service.instance.id", instanceId]] as const);
    const lost = (spans: number): void => {
      metrics.server.tracingSpansDroppedTotal += spans;
    };
    this.#exporter = new SpanExporter(
      { collector, resource: [["service.name", serviceName], ...instance] },
      { logger, lost },
    );
    const random = new Prng(randomBytes(SEED_BYTES).toString("hex"));
    const now = (): number => performance.now();
    this.tracer = new Tracer({ samplesPerMillion }, { random, now, ended: this.#exporter.add });
    logger.info("distributed tracing enabled", { address: collector.text, "sampling-rate": samplesPerMillion });
  }

  close(): Promise<void> {
    return this.#exporter.close();
  }
}
