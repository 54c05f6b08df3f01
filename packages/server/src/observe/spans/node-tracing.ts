/** Distributed tracing for a member: its tracer, the span exporter, and spans for proposals and read indexes. */
import { randomBytes } from "node:crypto";
import { performance } from "node:perf_hooks";
import type { Confirmed, Settled } from "@quorate/api";
import { Prng } from "@quorate/base";
import type { Caller } from "@quorate/host";
import type { InternalRaftRequestBody } from "@quorate/proto";
import { type Metrics } from "../metrics/metrics.ts";
import { SpanExporter, type StructuredLogger, Tracer } from "@quorate/telemetry";
import type { TracingConfig } from "../../config/tracing.ts";
import type { MemberServerDeps, MemberServerOptions } from "../../member/node-member-parts.ts";
import { MemberServer } from "../../member/node-member-server.ts";
import type { OpenedMember } from "../../start/node-open-data.ts";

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

type Settle = (settled: Settled) => void;

/** A member that records spans for proposals and for read indexes. */
export class TracedMember extends MemberServer {
  readonly #tracer: Tracer;

  constructor(options: MemberServerOptions, opened: OpenedMember, deps: MemberServerDeps, tracer: Tracer) {
    super(options, opened, deps);
    this.#tracer = tracer;
  }

  override propose(caller: Caller, body: InternalRaftRequestBody, settle: Settle): void {
    super.propose(caller, body, this.#proposed(settle));
  }

  override proposePut(caller: Caller, request: Uint8Array, settle: Settle): void {
    super.proposePut(caller, request, this.#proposed(settle));
  }

  override proposeTxn(caller: Caller, request: Uint8Array, settle: Settle): void {
    super.proposeTxn(caller, request, this.#proposed(settle));
  }

  override confirmRead(confirmed: Confirmed): void {
    super.confirmRead(this.#tracer.waiting("read index", confirmed, (code) => code));
  }

  #proposed(settle: Settle): Settle {
    return this.#tracer.waiting("propose", settle, (settled) => (settled.kind === "failed" ? settled.code : undefined));
  }
}
