/** Converts spans to OTLP messages. */
import { EMPTY_BYTES } from "@quorate/base";
import {
  type ExportTraceServiceRequest,
  newExportTraceServiceRequest,
  newInstrumentationScope,
  newResourceSpans,
  newScopeSpans,
  newSpanAttribute,
  newSpanStatus,
  newSpanValue,
  newTracedResource,
  newTraceSpan,
  type SpanAttribute,
  SpanKind,
  type TraceSpan,
} from "@quorate/proto";
import type { Span } from "./spans.ts";

export type Attributes = readonly (readonly [key: string, value: string | number])[];

const MICROSECONDS = 1_000;
const NANOSECONDS = 1_000n;
const ERROR = 2;

/**
 * @param resource describes the spans' producer.
 * @param epochMs the wall time at monotonic time 0.
 */
export function exportRequest(
  spans: readonly Span[],
  resource: Attributes,
  epochMs: number,
): ExportTraceServiceRequest {
  const scope = newInstrumentationScope({ name: "quorate" });
  const scopeSpans = [newScopeSpans({ scope, spans: spans.map((span) => spanOf(span, epochMs)) })];
  const described = newTracedResource({ attributes: resource.map(attributeOf) });
  return newExportTraceServiceRequest({ resourceSpans: [newResourceSpans({ resource: described, scopeSpans })] });
}

function spanOf(span: Span, epochMs: number): TraceSpan {
  const { traceId, spanId, parentId: parentSpanId = EMPTY_BYTES, name, failure } = span;
  // A number holds microseconds since 1970 exactly, but not nanoseconds.
  const nanos = (ms: number): bigint => BigInt(Math.round((epochMs + ms) * MICROSECONDS)) * NANOSECONDS;
  return newTraceSpan({
    ...{ traceId, spanId, parentSpanId, name },
    kind: span.isServer ? SpanKind.SERVER : SpanKind.INTERNAL,
    startTimeUnixNano: nanos(span.startMs),
    endTimeUnixNano: nanos(span.endMs),
    attributes: span.attributes.map(attributeOf),
    status: failure === undefined ? undefined : newSpanStatus({ code: ERROR, message: failure }),
  });
}

function attributeOf([key, value]: Attributes[number]): SpanAttribute {
  const one =
    typeof value === "string" ? ({ kind: "stringValue", value } as const) : ({ kind: "intValue", value } as const);
  return newSpanAttribute({ key, value: newSpanValue({ value: one }) });
}
