/**
 * Sends spans to a collector in batches. A slow or unreachable collector only causes dropped spans, which are counted:
 * the queue is bounded, and nothing waits for it.
 */
import { performance } from "node:perf_hooks";
import type { MemberUrl } from "@quorate/flags";
import { GrpcClient, StatusCode } from "@quorate/grpc";
import { TraceService } from "@quorate/proto";
import type { StructuredLogger } from "../log/logger.ts";
import { type Attributes, exportRequest } from "./otlp.ts";
import type { Span } from "./spans.ts";

/** The defaults of OpenTelemetry's own exporters. */
const MAX_QUEUED = 2_048;
const BATCH = 512;
const EVERY_MS = 5_000;
const TIMEOUT_MS = 10_000;
/** How long shutdown waits for the collector. */
const SHUTDOWN_TIMEOUT_MS = 1_000;

export type ExporterOptions = {
  readonly collector: Pick<MemberUrl, "host" | "port">;
  /** Describes the producer of the spans. */
  readonly resource: Attributes;
};

export type ExporterDeps = { readonly logger: StructuredLogger; readonly lost: (spans: number) => void };

export class SpanExporter {
  readonly #options: ExporterOptions;
  readonly #deps: ExporterDeps;
  readonly #timer: NodeJS.Timeout;
  #waiting: Span[] = [];
  #client: GrpcClient | undefined;
  #isSending = false;
  #hasFailed = false;

  constructor(options: ExporterOptions, deps: ExporterDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#timer = setInterval(() => this.#send(), EVERY_MS).unref();
  }

  readonly add = (span: Span): void => {
    if (this.#waiting.length >= MAX_QUEUED) this.#deps.lost(1);
    else if (this.#waiting.push(span) >= BATCH) this.#send();
  };

  /** Flushes the remaining spans, with a short timeout. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    const rest = this.#waiting.splice(0);
    if (rest.length > 0) await new Promise<void>((done) => this.#export(rest, SHUTDOWN_TIMEOUT_MS, done));
    this.#client?.close();
  }

  #send(): void {
    if (this.#isSending || this.#waiting.length === 0) return;
    this.#isSending = true;
    this.#export(this.#waiting.splice(0, BATCH), TIMEOUT_MS, () => {
      this.#isSending = false;
      if (this.#waiting.length >= BATCH) this.#send();
    });
  }

  #export(spans: readonly Span[], timeoutMs: number, done: () => void): void {
    const { collector, resource } = this.#options;
    if (this.#client === undefined || this.#client.isClosing) {
      // One that has used all its stream IDs is still open.
      this.#client?.drain();
      this.#client = new GrpcClient(collector);
    }
    const request = exportRequest(spans, resource, Date.now() - performance.now());
    this.#client.unary(TraceService.export, request, { timeoutMs }, ({ code, message }, response) => {
      const lost = code === StatusCode.OK ? (response?.partialSuccess?.rejectedSpans ?? 0) : spans.length;
      if (lost > 0) this.#lose(lost, message);
      else this.#hasFailed = false;
      done();
    });
  }

  /** Warns once per outage of the collector. */
  #lose(spans: number, error: string): void {
    this.#deps.lost(spans);
    if (!this.#hasFailed) this.#deps.logger.warn("cannot send traces to the collector", { error });
    this.#hasFailed = true;
  }
}
