/** Distributed tracing for a member: its tracer and the span exporter. */
import { randomBytes } from "node:crypto";
import { performance } from "node:perf_hooks";
import { Prng } from "@quorate/base";
import { SpanExporter, type StructuredLogger, Tracer } from "@quorate/telemetry";
import type { TracingConfig } from "../../config/tracing.ts";
import type { Metrics } from "../metrics/metrics.ts";

const SEED_BYTES = 16;

export class Tracing {
  readonly tracer: Tracer;
  readonly #exporter: SpanExporter;

  constructor(
    config: TracingConfig,
    { logger, metrics }: { readonly logger: StructuredLogger; readonly metrics: Metrics },
  ) {
    const { address, samplesPerMillion } = config;
    const lost = (spans: number): void => {
      metrics.server.tracingSpansDroppedTotal += spans;
    };
    this.#exporter = new SpanExporter(config, { logger, lost });
    const random = new Prng(randomBytes(SEED_BYTES).toString("hex"));
    const now = (): number => performance.now();
    this.tracer = new Tracer({ samplesPerMillion }, { random, now, ended: this.#exporter.add });
    logger.info("distributed tracing enabled", { address, "sampling-rate": samplesPerMillion });
  }

  get isFailing(): boolean {
    return this.#exporter.isFailing;
  }

  close(): Promise<void> {
    return this.#exporter.close();
  }
}
