/**
 * Reads the tracing settings from the flags, and from the OTEL_* variables that etcd's exporter honors. As in etcd, a
 * bad setting never prevents a start. Warnings never quote a variable's value, because the HEADERS variables may hold
 * credentials.
 */
import { messageOf } from "@quorate/base";
import { Metadata } from "@quorate/grpc";
import { encodeUtf8 } from "@quorate/proto";
import type { ExporterOptions } from "@quorate/telemetry";
import type { BuildInput } from "./build-input.ts";
import { parseGrpcTarget } from "./grpc-target.ts";

export type TracingConfig = ExporterOptions & {
  /** This is the collector's address as it was given. */
  readonly address: string;
  /** This rate applies to calls that carry no sampling decision. */
  readonly samplesPerMillion: number;
};

/** A timer cannot wait longer than this many milliseconds. */
const MAX_NUMBER = 2 ** 31 - 1;

/** Returns undefined if tracing is disabled, or if its settings leave no way to reach the collector. */
export function tracingOf(input: BuildInput): TracingConfig | undefined {
  if (!input.values.isOn("enable-distributed-tracing")) return undefined;
  try {
    return readTracing(input);
  } catch (error) {
    warn(input, `distributed tracing is off: ${messageOf(error)}`);
    return undefined;
  }
}

/** The default numbers are those of OpenTelemetry's own exporters. */
function readTracing(input: BuildInput): TracingConfig {
  const address = input.values.text("distributed-tracing-address");
  const target = parseGrpcTarget(address);
  if (target === undefined)
    throw new Error("--distributed-tracing-address must be host:port, dns:///host:port or unix:path");
  const maxQueued = numberOf(input, "OTEL_BSP_MAX_QUEUE_SIZE", 2_048);
  return {
    address,
    collector: { ...target, ...tlsOf(input) },
    headers: headersOf(input),
    resource: resourceOf(input),
    maxQueued,
    batchSize: Math.min(maxQueued, numberOf(input, "OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 512)),
    everyMs: numberOf(input, "OTEL_BSP_SCHEDULE_DELAY", 5_000),
    timeoutMs: Math.min(
      numberOf(input, exporterVariable(input, "TIMEOUT"), 10_000),
      numberOf(input, "OTEL_BSP_EXPORT_TIMEOUT", 30_000),
    ),
    samplesPerMillion: input.values.number("distributed-tracing-sampling-rate"),
  };
}

/**
 * Returns the TLS options for the collector, if a certificate is set. An unreadable file throws, because falling back
 * to plain text would expose the credentials in the headers.
 */
function tlsOf(input: BuildInput): Pick<ExporterOptions["collector"], "tls"> {
  const [ca, cert, key] = ["CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"].map((suffix) => {
    const path = textOf(input, exporterVariable(input, suffix));
    return path === "" ? undefined : input.readFile(path);
  });
  if (ca === undefined && cert === undefined) return {};
  return { tls: { ...(ca !== undefined && { ca }), ...(cert !== undefined && { cert, key }) } };
}

function headersOf(input: BuildInput): Metadata {
  const fields = pairsOf(input, exporterVariable(input, "HEADERS"), (key, value) => {
    const name = key.toLowerCase();
    return Metadata.of([[name, name.endsWith("-bin") ? encodeUtf8(value) : value]]).fields;
  });
  return new Metadata(fields.flat());
}

/** Returns the resource attributes. The flags override the attributes in OTEL_RESOURCE_ATTRIBUTES. */
function resourceOf(input: BuildInput): ExporterOptions["resource"] {
  const attributes = new Map(pairsOf(input, "OTEL_RESOURCE_ATTRIBUTES", (key, value) => [key, value] as const));
  attributes.set("service.name", input.values.text("distributed-tracing-service-name"));
  const instance = input.values.text("distributed-tracing-instance-id");
  if (instance !== "") attributes.set("service.instance.id", instance);
  return [...attributes];
}

/** Reads `key=value,key=value` with percent-encoded values. It skips an item for which `convert` throws. */
function pairsOf<T>(input: BuildInput, variable: string, convert: (key: string, value: string) => T): T[] {
  const items = textOf(input, variable).split(",").filter(Boolean);
  return items.flatMap((item, i) => {
    const [, key, value = ""] = /^\s*([^=\s]+)\s*=(.*)$/s.exec(item) ?? [];
    try {
      if (key !== undefined) return [convert(key, decodeURIComponent(value).trim())];
    } catch {
      // The error could quote a credential, so the warning only gives the item's position.
    }
    warn(input, `item ${i + 1} of ${variable} is invalid, and is ignored`);
    return [];
  });
}

function numberOf(input: BuildInput, variable: string, fallback: number): number {
  const text = textOf(input, variable);
  if (/^\d+$/.test(text) && Number(text) > 0) return Math.min(Number(text), MAX_NUMBER);
  if (text !== "") warn(input, `${variable} is not a positive integer; using ${fallback}`);
  return fallback;
}

/** Returns the name of the OTEL_EXPORTER_OTLP_TRACES_* variable if it is set, and otherwise of the general variable. */
function exporterVariable(input: BuildInput, suffix: string): string {
  const forTraces = `OTEL_EXPORTER_OTLP_TRACES_${suffix}`;
  return textOf(input, forTraces) === "" ? `OTEL_EXPORTER_OTLP_${suffix}` : forTraces;
}

function textOf({ env }: BuildInput, variable: string): string {
  return env[variable]?.trim() ?? "";
}

function warn({ notices }: BuildInput, line: string): void {
  notices.push({ level: "warn", line, fields: {} });
}
