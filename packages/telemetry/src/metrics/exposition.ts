/**
 * Writes the Prometheus text format 0.0.4: a HELP and a TYPE line per family, then one line per series. Numbers are
 * formatted as in Go. That matters for bucket bounds, which are labels: a query that was written for etcd matches a
 * label only if the text is identical.
 */
import type { Histogram } from "./histogram.ts";

/** The content type that etcd 3.5 sends. Like that version, we do not offer OpenMetrics. */
export const EXPOSITION_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

export type MetricType = "counter" | "gauge" | "histogram" | "summary";

/** Alternating names and values: `["To", "1a", "From", "2b"]`. They are written in this order. */
export type Labels = readonly string[];

const NO_LABELS: Labels = [];

type Family = { readonly name: string; readonly head: string; samples: string };

export class Exposition {
  readonly #families: Family[] = [];

  /** Starts a family; the samples that follow belong to it. A family without samples is left out. */
  family(name: string, type: MetricType, help: string): this {
    this.#families.push({ name, head: `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`, samples: "" });
    return this;
  }

  counter(name: string, help: string, value: number): this {
    return this.family(name, "counter", help).sample(value);
  }

  gauge(name: string, help: string, value: number): this {
    return this.family(name, "gauge", help).sample(value);
  }

  histogram(name: string, help: string, histogram: Histogram): this {
    return this.family(name, "histogram", help).buckets(histogram);
  }

  /** Adds one series to the metric family that was started last. */
  sample(value: number, labels: Labels = NO_LABELS, suffix = ""): this {
    const family = this.#families[this.#families.length - 1]!;
    family.samples += `${family.name}${suffix}${formatLabels(labels)} ${formatNumber(value)}\n`;
    return this;
  }

  /** Adds a histogram's bucket, sum and count series to the metric family that was started last. */
  buckets(histogram: Histogram, labels: Labels = NO_LABELS): this {
    const { bounds, counts, sum, count } = histogram;
    let below = 0;
    for (let i = 0; i < bounds.length; i++) {
      below += counts[i]!;
      this.sample(below, [...labels, "le", formatNumber(bounds[i]!)], "_bucket");
    }
    this.sample(count, [...labels, "le", "+Inf"], "_bucket");
    this.sample(sum, labels, "_sum");
    return this.sample(count, labels, "_count");
  }

  /** The whole exposition, with families sorted by name as in etcd. */
  text(): string {
    return this.#families
      .filter(({ samples }) => samples !== "")
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ head, samples }) => head + samples)
      .join("");
  }
}

/** Formats a number like Go's 'g' format. Sizes below 1e-4 or from 1e6 up get an exponent of at least two digits. */
export function formatNumber(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-4 && size < 1e6)) return String(value);
  const [digits, exponent] = value.toExponential().split("e") as [string, string];
  return `${digits}e${exponent[0]}${exponent.slice(1).padStart(2, "0")}`;
}

function formatLabels(labels: Labels): string {
  if (labels.length === 0) return "";
  let text = "{";
  for (let i = 0; i < labels.length; i += 2) {
    text += `${i === 0 ? "" : ","}${labels[i]}="${escapeLabel(labels[i + 1] ?? "")}"`;
  }
  return `${text}}`;
}

function escapeLabel(value: string): string {
  return /[\\"\n]/.test(value) ? value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n") : value;
}
