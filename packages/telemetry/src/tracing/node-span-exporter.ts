/**
 * Sends spans to a collector in batches. Requests never wait for the collector. If the collector is slow or
 * unreachable, spans wait in a bounded queue. Spans that do not fit or cannot be sent are dropped and counted.
 */
import { performance } from "node:perf_hooks";
import { messageOf } from "@quorate/base";
import { GrpcClient, type GrpcClientOptions, type Metadata, StatusCode } from "@quorate/grpc";
import { TraceService } from "@quorate/proto";
import type { StructuredLogger } from "../log/logger.ts";
import { warnOrCount } from "../log/rate-limiter.ts";
import { type Attributes, exportRequest } from "./otlp.ts";
import type { Span } from "./spans.ts";

/** How long shutdown waits for the collector. */
const SHUTDOWN_TIMEOUT_MS = 1_000;

export type ExporterOptions = {
  readonly collector: Pick<GrpcClientOptions, "host" | "port" | "path" | "tls">;
  readonly headers: Metadata;
  /** Describes the producer of the spans. */
  readonly resource: Attributes;
  /** Further spans are dropped while this many wait. */
  readonly maxQueued: number;
  readonly batchSize: number;
  /** A batch that is not full is sent at this interval. */
  readonly everyMs: number;
  readonly timeoutMs: number;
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
    this.#timer = setInterval(() => this.#send(), options.everyMs).unref();
  }

  readonly add = (span: Span): void => {
    if (this.#waiting.length >= this.#options.maxQueued) this.#deps.lost(1);
    else if (this.#waiting.push(span) >= this.#options.batchSize) this.#send();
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
    this.#export(this.#waiting.splice(0, this.#options.batchSize), this.#options.timeoutMs, () => {
      this.#isSending = false;
      if (this.#waiting.length >= this.#options.batchSize) this.#send();
    });
  }

  #export(spans: readonly Span[], timeoutMs: number, done: () => void): void {
    const { collector, resource, headers: metadata } = this.#options;
    if (this.#client === undefined || this.#client.isClosing) {
      // A client that has run out of stream IDs still has an open connection, so close it gracefully.
      this.#client?.drain();
      try {
        this.#client = new GrpcClient(collector);
      } catch (error) {
        // Node throws for a certificate or a key that it cannot use.
        this.#lose(spans.length, messageOf(error));
        return done();
      }
    }
    const request = exportRequest(spans, resource, Date.now() - performance.now());
    this.#client.unary(TraceService.export, request, { timeoutMs, metadata }, ({ code, message }, response) => {
      const lost = code === StatusCode.OK ? (response?.partialSuccess?.rejectedSpans ?? 0) : spans.length;
      if (lost > 0) this.#lose(lost, message);
      else this.#hasFailed = false;
      done();
    });
  }

  /** Whether the last export has lost spans. */
  get isFailing(): boolean {
    return this.#hasFailed;
  }

  /** Warns once per outage of the collector. */
  #lose(spans: number, error: string): void {
    this.#deps.lost(spans);
    warnOrCount(this.#deps.logger, !this.#hasFailed, "cannot send traces to the collector", { error });
    this.#hasFailed = true;
  }
}
