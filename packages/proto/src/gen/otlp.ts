/**
 * The trace export service of the OpenTelemetry protocol (OTLP), field-compatible with
 * opentelemetry.proto.collector.trace.v1. Fields that Quorate does not use are omitted.
 * Generated from proto/otlp.proto by `npm run protogen`; do not edit.
 */
import { EMPTY_BYTES } from "@quorate/base";
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeFixed64, sizeInt, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type ExportTraceServiceRequest = {
  resourceSpans: ResourceSpans[];
};

/** An ExportTraceServiceRequest with defaults for what `init` leaves out. */
export function newExportTraceServiceRequest(init: Partial<ExportTraceServiceRequest> = {}): ExportTraceServiceRequest {
  return {
    resourceSpans: init.resourceSpans ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeExportTraceServiceRequest(x: ExportTraceServiceRequest): number {
  let size = 0;
  for (let i = 0; i < x.resourceSpans.length; i++) {
    const length = sizeResourceSpans(x.resourceSpans[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeExportTraceServiceRequest` bytes. */
export function writeExportTraceServiceRequest(w: Writer, x: ExportTraceServiceRequest): void {
  for (let i = 0; i < x.resourceSpans.length; i++) {
    w.number(10);
    w.number(sizeResourceSpans(x.resourceSpans[i]!));
    writeResourceSpans(w, x.resourceSpans[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readExportTraceServiceRequest(r: Reader): ExportTraceServiceRequest {
  const resourceSpans: ResourceSpans[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        resourceSpans.push(readResourceSpans(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    resourceSpans,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeExportTraceServiceRequest(x: ExportTraceServiceRequest): Uint8Array {
  const bytes = new Uint8Array(sizeExportTraceServiceRequest(x));
  writeExportTraceServiceRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeExportTraceServiceRequest(bytes: Uint8Array): ExportTraceServiceRequest {
  return readExportTraceServiceRequest(new Reader(bytes));
}

export type ExportTraceServiceResponse = {
  /** Reports how many spans the collector rejected, and why. */
  partialSuccess: ExportTracePartialSuccess | undefined;
};

/** An ExportTraceServiceResponse with defaults for what `init` leaves out. */
export function newExportTraceServiceResponse(init: Partial<ExportTraceServiceResponse> = {}): ExportTraceServiceResponse {
  return {
    partialSuccess: init.partialSuccess,
  };
}

/** Encoded length in bytes. */
export function sizeExportTraceServiceResponse(x: ExportTraceServiceResponse): number {
  let size = 0;
  if (x.partialSuccess !== undefined) {
    const length = sizeExportTracePartialSuccess(x.partialSuccess);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeExportTraceServiceResponse` bytes. */
export function writeExportTraceServiceResponse(w: Writer, x: ExportTraceServiceResponse): void {
  if (x.partialSuccess !== undefined) {
    w.number(10);
    w.number(sizeExportTracePartialSuccess(x.partialSuccess));
    writeExportTracePartialSuccess(w, x.partialSuccess);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readExportTraceServiceResponse(r: Reader): ExportTraceServiceResponse {
  let partialSuccess: ExportTracePartialSuccess | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        partialSuccess = readExportTracePartialSuccess(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    partialSuccess,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeExportTraceServiceResponse(x: ExportTraceServiceResponse): Uint8Array {
  const bytes = new Uint8Array(sizeExportTraceServiceResponse(x));
  writeExportTraceServiceResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeExportTraceServiceResponse(bytes: Uint8Array): ExportTraceServiceResponse {
  return readExportTraceServiceResponse(new Reader(bytes));
}

export type ExportTracePartialSuccess = {
  rejectedSpans: number;
  errorMessage: string;
};

/** An ExportTracePartialSuccess with defaults for what `init` leaves out. */
export function newExportTracePartialSuccess(init: Partial<ExportTracePartialSuccess> = {}): ExportTracePartialSuccess {
  return {
    rejectedSpans: init.rejectedSpans ?? 0,
    errorMessage: init.errorMessage ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeExportTracePartialSuccess(x: ExportTracePartialSuccess): number {
  let size = 0;
  if (x.rejectedSpans !== 0) size += 1 + sizeInt(x.rejectedSpans);
  if (x.errorMessage !== "") size += 1 + sizeString(x.errorMessage);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeExportTracePartialSuccess` bytes. */
export function writeExportTracePartialSuccess(w: Writer, x: ExportTracePartialSuccess): void {
  if (x.rejectedSpans !== 0) {
    w.number(8);
    w.int(x.rejectedSpans);
  }
  if (x.errorMessage !== "") {
    w.number(18);
    w.string(x.errorMessage);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readExportTracePartialSuccess(r: Reader): ExportTracePartialSuccess {
  let rejectedSpans = 0;
  let errorMessage = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        rejectedSpans = r.int();
        break;
      case 18:
        errorMessage = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    rejectedSpans,
    errorMessage,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeExportTracePartialSuccess(x: ExportTracePartialSuccess): Uint8Array {
  const bytes = new Uint8Array(sizeExportTracePartialSuccess(x));
  writeExportTracePartialSuccess(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeExportTracePartialSuccess(bytes: Uint8Array): ExportTracePartialSuccess {
  return readExportTracePartialSuccess(new Reader(bytes));
}

/** A group of spans, with a description of the process that produced them. */
export type ResourceSpans = {
  resource: TracedResource | undefined;
  scopeSpans: ScopeSpans[];
};

/** A ResourceSpans with defaults for what `init` leaves out. */
export function newResourceSpans(init: Partial<ResourceSpans> = {}): ResourceSpans {
  return {
    resource: init.resource,
    scopeSpans: init.scopeSpans ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeResourceSpans(x: ResourceSpans): number {
  let size = 0;
  if (x.resource !== undefined) {
    const length = sizeTracedResource(x.resource);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.scopeSpans.length; i++) {
    const length = sizeScopeSpans(x.scopeSpans[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeResourceSpans` bytes. */
export function writeResourceSpans(w: Writer, x: ResourceSpans): void {
  if (x.resource !== undefined) {
    w.number(10);
    w.number(sizeTracedResource(x.resource));
    writeTracedResource(w, x.resource);
  }
  for (let i = 0; i < x.scopeSpans.length; i++) {
    w.number(18);
    w.number(sizeScopeSpans(x.scopeSpans[i]!));
    writeScopeSpans(w, x.scopeSpans[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readResourceSpans(r: Reader): ResourceSpans {
  let resource: TracedResource | undefined;
  const scopeSpans: ScopeSpans[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        resource = readTracedResource(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        scopeSpans.push(readScopeSpans(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    resource,
    scopeSpans,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeResourceSpans(x: ResourceSpans): Uint8Array {
  const bytes = new Uint8Array(sizeResourceSpans(x));
  writeResourceSpans(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeResourceSpans(bytes: Uint8Array): ResourceSpans {
  return readResourceSpans(new Reader(bytes));
}

export type TracedResource = {
  attributes: SpanAttribute[];
};

/** A TracedResource with defaults for what `init` leaves out. */
export function newTracedResource(init: Partial<TracedResource> = {}): TracedResource {
  return {
    attributes: init.attributes ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeTracedResource(x: TracedResource): number {
  let size = 0;
  for (let i = 0; i < x.attributes.length; i++) {
    const length = sizeSpanAttribute(x.attributes[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeTracedResource` bytes. */
export function writeTracedResource(w: Writer, x: TracedResource): void {
  for (let i = 0; i < x.attributes.length; i++) {
    w.number(10);
    w.number(sizeSpanAttribute(x.attributes[i]!));
    writeSpanAttribute(w, x.attributes[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readTracedResource(r: Reader): TracedResource {
  const attributes: SpanAttribute[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        attributes.push(readSpanAttribute(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    attributes,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeTracedResource(x: TracedResource): Uint8Array {
  const bytes = new Uint8Array(sizeTracedResource(x));
  writeTracedResource(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeTracedResource(bytes: Uint8Array): TracedResource {
  return readTracedResource(new Reader(bytes));
}

export type ScopeSpans = {
  scope: InstrumentationScope | undefined;
  spans: TraceSpan[];
};

/** A ScopeSpans with defaults for what `init` leaves out. */
export function newScopeSpans(init: Partial<ScopeSpans> = {}): ScopeSpans {
  return {
    scope: init.scope,
    spans: init.spans ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeScopeSpans(x: ScopeSpans): number {
  let size = 0;
  if (x.scope !== undefined) {
    const length = sizeInstrumentationScope(x.scope);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.spans.length; i++) {
    const length = sizeTraceSpan(x.spans[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeScopeSpans` bytes. */
export function writeScopeSpans(w: Writer, x: ScopeSpans): void {
  if (x.scope !== undefined) {
    w.number(10);
    w.number(sizeInstrumentationScope(x.scope));
    writeInstrumentationScope(w, x.scope);
  }
  for (let i = 0; i < x.spans.length; i++) {
    w.number(18);
    w.number(sizeTraceSpan(x.spans[i]!));
    writeTraceSpan(w, x.spans[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readScopeSpans(r: Reader): ScopeSpans {
  let scope: InstrumentationScope | undefined;
  const spans: TraceSpan[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        scope = readInstrumentationScope(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        spans.push(readTraceSpan(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    scope,
    spans,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeScopeSpans(x: ScopeSpans): Uint8Array {
  const bytes = new Uint8Array(sizeScopeSpans(x));
  writeScopeSpans(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeScopeSpans(bytes: Uint8Array): ScopeSpans {
  return readScopeSpans(new Reader(bytes));
}

export type InstrumentationScope = {
  name: string;
  version: string;
};

/** An InstrumentationScope with defaults for what `init` leaves out. */
export function newInstrumentationScope(init: Partial<InstrumentationScope> = {}): InstrumentationScope {
  return {
    name: init.name ?? "",
    version: init.version ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeInstrumentationScope(x: InstrumentationScope): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.version !== "") size += 1 + sizeString(x.version);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeInstrumentationScope` bytes. */
export function writeInstrumentationScope(w: Writer, x: InstrumentationScope): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.version !== "") {
    w.number(18);
    w.string(x.version);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readInstrumentationScope(r: Reader): InstrumentationScope {
  let name = "";
  let version = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        version = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    version,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeInstrumentationScope(x: InstrumentationScope): Uint8Array {
  const bytes = new Uint8Array(sizeInstrumentationScope(x));
  writeInstrumentationScope(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeInstrumentationScope(bytes: Uint8Array): InstrumentationScope {
  return readInstrumentationScope(new Reader(bytes));
}

export type TraceSpan = {
  /** 16 bytes. */
  traceId: Uint8Array;
  /** 8 bytes. */
  spanId: Uint8Array;
  traceState: string;
  /** Empty for the root span of a trace. */
  parentSpanId: Uint8Array;
  name: string;
  kind: SpanKind;
  startTimeUnixNano: bigint;
  endTimeUnixNano: bigint;
  attributes: SpanAttribute[];
  status: SpanStatus | undefined;
};

/** A TraceSpan with defaults for what `init` leaves out. */
export function newTraceSpan(init: Partial<TraceSpan> = {}): TraceSpan {
  return {
    traceId: init.traceId ?? EMPTY_BYTES,
    spanId: init.spanId ?? EMPTY_BYTES,
    traceState: init.traceState ?? "",
    parentSpanId: init.parentSpanId ?? EMPTY_BYTES,
    name: init.name ?? "",
    kind: init.kind ?? 0,
    startTimeUnixNano: init.startTimeUnixNano ?? 0n,
    endTimeUnixNano: init.endTimeUnixNano ?? 0n,
    attributes: init.attributes ?? [],
    status: init.status,
  };
}

/** Encoded length in bytes. */
export function sizeTraceSpan(x: TraceSpan): number {
  let size = 0;
  if (x.traceId.length !== 0) size += 1 + sizeNumber(x.traceId.length) + x.traceId.length;
  if (x.spanId.length !== 0) size += 1 + sizeNumber(x.spanId.length) + x.spanId.length;
  if (x.traceState !== "") size += 1 + sizeString(x.traceState);
  if (x.parentSpanId.length !== 0) size += 1 + sizeNumber(x.parentSpanId.length) + x.parentSpanId.length;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.kind !== 0) size += 1 + sizeInt(x.kind);
  if (x.startTimeUnixNano !== 0n) size += 1 + sizeFixed64(x.startTimeUnixNano);
  if (x.endTimeUnixNano !== 0n) size += 1 + sizeFixed64(x.endTimeUnixNano);
  for (let i = 0; i < x.attributes.length; i++) {
    const length = sizeSpanAttribute(x.attributes[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.status !== undefined) {
    const length = sizeSpanStatus(x.status);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeTraceSpan` bytes. */
export function writeTraceSpan(w: Writer, x: TraceSpan): void {
  if (x.traceId.length !== 0) {
    w.number(10);
    w.view(x.traceId);
  }
  if (x.spanId.length !== 0) {
    w.number(18);
    w.view(x.spanId);
  }
  if (x.traceState !== "") {
    w.number(26);
    w.string(x.traceState);
  }
  if (x.parentSpanId.length !== 0) {
    w.number(34);
    w.view(x.parentSpanId);
  }
  if (x.name !== "") {
    w.number(42);
    w.string(x.name);
  }
  if (x.kind !== 0) {
    w.number(48);
    w.int(x.kind);
  }
  if (x.startTimeUnixNano !== 0n) {
    w.number(57);
    w.fixed64(x.startTimeUnixNano);
  }
  if (x.endTimeUnixNano !== 0n) {
    w.number(65);
    w.fixed64(x.endTimeUnixNano);
  }
  for (let i = 0; i < x.attributes.length; i++) {
    w.number(74);
    w.number(sizeSpanAttribute(x.attributes[i]!));
    writeSpanAttribute(w, x.attributes[i]!);
  }
  if (x.status !== undefined) {
    w.number(122);
    w.number(sizeSpanStatus(x.status));
    writeSpanStatus(w, x.status);
  }
}

const traceSpanNumbers: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 15];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readTraceSpan(r: Reader): TraceSpan {
  let traceId: Uint8Array = EMPTY_BYTES;
  let spanId: Uint8Array = EMPTY_BYTES;
  let traceState = "";
  let parentSpanId: Uint8Array = EMPTY_BYTES;
  let name = "";
  let kind: SpanKind = 0;
  let startTimeUnixNano = 0n;
  let endTimeUnixNano = 0n;
  const attributes: SpanAttribute[] = [];
  let status: SpanStatus | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        traceId = r.view();
        break;
      case 18:
        spanId = r.view();
        break;
      case 26:
        traceState = r.string();
        break;
      case 34:
        parentSpanId = r.view();
        break;
      case 42:
        name = r.string();
        break;
      case 48:
        kind = r.int32() as SpanKind;
        break;
      case 57:
        startTimeUnixNano = r.fixed64();
        break;
      case 65:
        endTimeUnixNano = r.fixed64();
        break;
      case 74: {
        const outer = r.enter();
        attributes.push(readSpanAttribute(r));
        r.leave(outer);
        break;
      }
      case 122: {
        const outer = r.enter();
        status = readSpanStatus(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, traceSpanNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    traceId,
    spanId,
    traceState,
    parentSpanId,
    name,
    kind,
    startTimeUnixNano,
    endTimeUnixNano,
    attributes,
    status,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeTraceSpan(x: TraceSpan): Uint8Array {
  const bytes = new Uint8Array(sizeTraceSpan(x));
  writeTraceSpan(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeTraceSpan(bytes: Uint8Array): TraceSpan {
  return readTraceSpan(new Reader(bytes));
}

/** SpanKind, with its numbers on the wire. */
export const SpanKind = {
  UNSPECIFIED: 0,
  INTERNAL: 1,
  SERVER: 2,
} as const;
export type SpanKind = (typeof SpanKind)[keyof typeof SpanKind];

const spanKindNames: readonly string[] = [
  "UNSPECIFIED",
  "INTERNAL",
  "SERVER",
];

/** The name of a number of SpanKind; a number without one as decimal text. */
export function spanKindName(value: number): string {
  return spanKindNames[value] ?? String(value);
}

export type SpanStatus = {
  message: string;
  /** 0 means unset, 1 means OK, and 2 means an error. */
  code: number;
};

/** A SpanStatus with defaults for what `init` leaves out. */
export function newSpanStatus(init: Partial<SpanStatus> = {}): SpanStatus {
  return {
    message: init.message ?? "",
    code: init.code ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeSpanStatus(x: SpanStatus): number {
  let size = 0;
  if (x.message !== "") size += 1 + sizeString(x.message);
  if (x.code !== 0) size += 1 + sizeNumber(x.code);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSpanStatus` bytes. */
export function writeSpanStatus(w: Writer, x: SpanStatus): void {
  if (x.message !== "") {
    w.number(18);
    w.string(x.message);
  }
  if (x.code !== 0) {
    w.number(24);
    w.number(x.code);
  }
}

const spanStatusNumbers: readonly number[] = [2, 3];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSpanStatus(r: Reader): SpanStatus {
  let message = "";
  let code = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 18:
        message = r.string();
        break;
      case 24:
        code = r.uint32();
        break;
      default:
        r.skip(tag, spanStatusNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    message,
    code,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSpanStatus(x: SpanStatus): Uint8Array {
  const bytes = new Uint8Array(sizeSpanStatus(x));
  writeSpanStatus(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSpanStatus(bytes: Uint8Array): SpanStatus {
  return readSpanStatus(new Reader(bytes));
}

export type SpanAttribute = {
  key: string;
  value: SpanValue | undefined;
};

/** A SpanAttribute with defaults for what `init` leaves out. */
export function newSpanAttribute(init: Partial<SpanAttribute> = {}): SpanAttribute {
  return {
    key: init.key ?? "",
    value: init.value,
  };
}

/** Encoded length in bytes. */
export function sizeSpanAttribute(x: SpanAttribute): number {
  let size = 0;
  if (x.key !== "") size += 1 + sizeString(x.key);
  if (x.value !== undefined) {
    const length = sizeSpanValue(x.value);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSpanAttribute` bytes. */
export function writeSpanAttribute(w: Writer, x: SpanAttribute): void {
  if (x.key !== "") {
    w.number(10);
    w.string(x.key);
  }
  if (x.value !== undefined) {
    w.number(18);
    w.number(sizeSpanValue(x.value));
    writeSpanValue(w, x.value);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSpanAttribute(r: Reader): SpanAttribute {
  let key = "";
  let value: SpanValue | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        key = r.string();
        break;
      case 18: {
        const outer = r.enter();
        value = readSpanValue(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    key,
    value,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSpanAttribute(x: SpanAttribute): Uint8Array {
  const bytes = new Uint8Array(sizeSpanAttribute(x));
  writeSpanAttribute(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSpanAttribute(bytes: Uint8Array): SpanAttribute {
  return readSpanAttribute(new Reader(bytes));
}

/** Which field of `SpanValue.value` is set. */
export type SpanValueValue =
  | { readonly kind: "stringValue"; readonly value: string }
  | { readonly kind: "intValue"; readonly value: number };

export type SpanValue = {
  value: SpanValueValue | undefined;
};

/** A SpanValue with defaults for what `init` leaves out. */
export function newSpanValue(init: Partial<SpanValue> = {}): SpanValue {
  return {
    value: init.value,
  };
}

/** Encoded length in bytes. */
export function sizeSpanValue(x: SpanValue): number {
  let size = 0;
  if (x.value !== undefined) {
    const one = x.value;
    switch (one.kind) {
      case "stringValue": {
        size += 1 + sizeString(one.value);
        break;
      }
      case "intValue": {
        size += 1 + sizeInt(one.value);
        break;
      }
    }
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSpanValue` bytes. */
export function writeSpanValue(w: Writer, x: SpanValue): void {
  if (x.value !== undefined) {
    const one = x.value;
    switch (one.kind) {
      case "stringValue": {
        w.number(10);
        w.string(one.value);
        break;
      }
      case "intValue": {
        w.number(24);
        w.int(one.value);
        break;
      }
    }
  }
}

const spanValueNumbers: readonly number[] = [1, 3];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSpanValue(r: Reader): SpanValue {
  let value: SpanValueValue | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        value = { kind: "stringValue", value: r.string() };
        break;
      case 24:
        value = { kind: "intValue", value: r.int() };
        break;
      default:
        r.skip(tag, spanValueNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    value,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSpanValue(x: SpanValue): Uint8Array {
  const bytes = new Uint8Array(sizeSpanValue(x));
  writeSpanValue(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSpanValue(bytes: Uint8Array): SpanValue {
  return readSpanValue(new Reader(bytes));
}

/** The methods of TraceService. */
export const TraceService: {
  readonly export: Method<ExportTraceServiceRequest, ExportTraceServiceResponse>;
} = {
  export: {
    path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeExportTraceServiceRequest,
    sizeRequest: sizeExportTraceServiceRequest,
    writeRequest: writeExportTraceServiceRequest,
    decodeRequest: decodeExportTraceServiceRequest,
    encodeResponse: encodeExportTraceServiceResponse,
    sizeResponse: sizeExportTraceServiceResponse,
    writeResponse: writeExportTraceServiceResponse,
    decodeResponse: decodeExportTraceServiceResponse,
  },
};
