/** Spans as they are collected, and who they belong to. Times are of the monotonic clock; the exporter knows what time it was. */

import { fromHex } from "@quorate/base";

/** Which trace a span is part of, and which span of it calls. */
export type SpanContext = {
  /** 16 bytes. */
  readonly traceId: Uint8Array;
  /** 8 bytes. */
  readonly spanId: Uint8Array;
};

export type Span = SpanContext & {
  readonly parentId: Uint8Array | undefined;
  readonly name: string;
  /** It answers a call from outside. */
  readonly isServer: boolean;
  readonly startMs: number;
  endMs: number;
  readonly attributes: [key: string, value: string | number][];
  /** Why the work failed; undefined where it did not. */
  failure: string | undefined;
};

/** What a caller says of its trace. */
export type Caller = SpanContext & { readonly isSampled: boolean };

const VERSION_00 = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const SAMPLED = 1;

/** The value of `traceparent` by W3C's Trace Context; undefined where there is none, or nothing that it could mean. */
export function parseTraceparent(text: string | undefined): Caller | undefined {
  const [, version, trace = "", span = "", flags = "", rest] = VERSION_00.exec(text ?? "") ?? [];
  // Later versions may add something behind.
  if (version === undefined || version === "ff" || (version === "00" && rest !== undefined)) return undefined;
  if (/^0+$/.test(trace) || /^0+$/.test(span)) return undefined;
  const isSampled = (Number.parseInt(flags, 16) & SAMPLED) !== 0;
  return { traceId: fromHex(trace), spanId: fromHex(span), isSampled };
}
