/**
 * Public surface of telemetry: logging, metrics, tracing, and notifications to systemd. This package never knows a
 * member, or changes what it observes.
 */
export {
  createLogger,
  LOG_LEVELS,
  type LogFields,
  type LogLevel,
  type LogOptions,
  type StructuredLogger,
} from "./log/logger.ts";
export { type NodeLog, openLog } from "./log/node-log.ts";
export { RotatingFile } from "./log/node-rotating-file.ts";
export { RateLimiter, warnOrCount } from "./log/rate-limiter.ts";
export { RecentLogs } from "./log/recent-logs.ts";
export { RecentWarnings } from "./log/recent-warnings.ts";
export type { LogRotation } from "./log/rotation.ts";
export { SlowLog } from "./log/slow-log.ts";
export { WarningLimiter } from "./log/warning-limiter.ts";
export { EXPOSITION_CONTENT_TYPE, Exposition, type Labels } from "./metrics/exposition.ts";
export { ALL_SERVICES, GrpcMetrics } from "./metrics/grpc-metrics.ts";
export { exponentialBounds, Histogram } from "./metrics/histogram.ts";
export { ProcessReader } from "./metrics/node-process-stats.ts";
export { type ProcessStats, writeProcessFamilies } from "./metrics/process-families.ts";
export { TurnClock } from "./metrics/turn-clock.ts";
export { endBySignal } from "./process/node-end-by-signal.ts";
export { anonymousBytes, heapLimitBytes, processLimitBytes } from "./process/node-memory-limits.ts";
export { StopSignals } from "./process/node-stop-signals.ts";
export { notifySystemd } from "./process/node-systemd.ts";
export { Progress } from "./process/progress.ts";
export { type ExporterOptions, SpanExporter } from "./tracing/node-span-exporter.ts";
export { parseTraceparent, type Span } from "./tracing/spans.ts";
export { Tracer } from "./tracing/tracer.ts";
