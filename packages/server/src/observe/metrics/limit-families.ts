/** The metrics of `--limits`. Their labels name rules, and never keys, users or addresses. */
import type { Exposition } from "@quorate/telemetry";

type RuleSample = {
  readonly rule: {
    readonly name: string;
    readonly isEnforced: boolean;
    readonly quota: { readonly maxKeys: number; readonly maxBytes: number } | undefined;
  };
  readonly matched: number;
  /** The number of calls for each outcome. */
  readonly counts: Readonly<Record<string, number>>;
  readonly queuedCalls: number | undefined;
  readonly usage: { readonly keys: number; readonly bytes: number; readonly isComplete: boolean } | undefined;
};

export type LimitsStats = { readonly isFileValid: boolean; readonly rules: readonly RuleSample[] };

export function writeLimitFamilies(out: Exposition, { isFileValid, rules }: LimitsStats): void {
  out.gauge("quorate_limits_file_valid", "0 while the limits file is missing or invalid.", Number(isFileValid));
  out.family("quorate_limit_calls_total", "counter", "Calls that a rule delayed or refused, or would have.");
  for (const { rule, counts } of rules) {
    const mode = rule.isEnforced ? "enforce" : "report";
    for (const [outcome, count] of Object.entries(counts))
      out.sample(count, ["mode", mode, "outcome", outcome, "rule", rule.name]);
  }
  out.family("quorate_limit_matched_calls_total", "counter", "Calls that a rule applied to, limited or not.");
  for (const { rule, matched } of rules) out.sample(matched, ["rule", rule.name]);
  const gauge = (name: string, help: string, valueFor: (sample: RuleSample) => number | undefined): void => {
    out.family(name, "gauge", help);
    for (const sample of rules) {
      const value = valueFor(sample);
      if (value !== undefined && Number.isFinite(value)) out.sample(value, ["rule", sample.rule.name]);
    }
  };
  gauge("quorate_limit_queued_calls", "Calls that wait for a rule's rate.", ({ queuedCalls }) => queuedCalls);
  gauge("quorate_limit_stored_keys", "Keys under the prefix of a quota.", ({ usage }) => usage?.keys);
  gauge("quorate_limit_stored_bytes", "Keys and values under the prefix of a quota of bytes.", ({ rule, usage }) =>
    Number.isFinite(rule.quota?.maxBytes) ? usage?.bytes : undefined,
  );
  gauge("quorate_limit_max_keys", "A rule's max-keys.", ({ rule }) => rule.quota?.maxKeys);
  gauge("quorate_limit_max_bytes", "A rule's max-bytes.", ({ rule }) => rule.quota?.maxBytes);
  gauge(
    "quorate_limit_counting",
    "1 while the usage of a quota is still being counted.",
    ({ usage }) => usage && Number(!usage.isComplete),
  );
}
