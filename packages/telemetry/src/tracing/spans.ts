/** Spans and their trace context. Times are monotonic; the exporter converts them to wall time. */

/** Identifies a span and its trace. */
export type SpanContext = {
  /** 16 bytes. */
  readonly traceId: Uint8Array;
  /** 8 bytes. */
  readonly spanId: Uint8Array;
};

export type Span = SpanContext & {
  readonly parentId: Uint8Array | undefined;
  readonly name: string;
  /** The span serves a remote call. */
  readonly isServer: boolean;
  readonly startMs: number;
  endMs: number;
  readonly attributes: [key: string, value: string | number][];
  /** Why the work failed; undefined if it succeeded. */
  failure: string | undefined;
};

/** The trace context that a caller sends. */
export type Caller = SpanContext & { readonly isSampled: boolean };

const VERSION_00 = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const SAMPLED = 1;

/** Parses a W3C Trace Context `traceparent` header. Undefined if it is absent or invalid. */
export function parseTraceparent(text: string | undefined): Caller | undefined {
  const [, version, trace = "", span = "", flags = "", rest] = VERSION_00.exec(text ?? "") ?? [];
  // Later versions may append fields.
  if (version === undefined || version === "ff" || (version === "00" && rest !== undefined)) return undefined;
  if (/^0+$/.test(trace) || /^0+$/.test(span)) return undefined;
  const isSampled = (Number.parseInt(flags, 16) & SAMPLED) !== 0;
  return { traceId: Uint8Array.fromHex(trace), spanId: Uint8Array.fromHex(span), isSampled };
}
