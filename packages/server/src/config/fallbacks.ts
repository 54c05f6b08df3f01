/**
 * Handles flag values that etcd accepts, but that are meaningless or unsupported in Quorate. Such a value causes a
 * warning, and is replaced by the closest supported value. The replacement is never less safe than the original.
 */

import { type FlagValue, type FlagValues, quote } from "@quorate/flags";
import { FLAGS } from "./flags.ts";
import type { Notice } from "./notice.ts";

type Fallback = { readonly value: FlagValue; readonly why: string };
type Rule = (values: FlagValues, name: string) => Fallback | undefined;

/** Suites that Go considers insecure but still offers on request. */
const INSECURE_SUITE = /^TLS_(?:RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(?:RC4_128_SHA|3DES_EDE_CBC_SHA|AES_128_CBC_SHA256)$/;
const JOURNAL = "systemd/journal";

const notNegative: Rule = (values, name) =>
  values.number(name) < 0 ? { value: 0, why: "is negative; using 0" } : undefined;

const RULES: Readonly<Record<string, Rule>> = {
  // Unlike other durations, a negative value is not replaced with 0 here. It is rejected later, as in etcd.
  "compact-hash-check-time": () => undefined,
  "backend-batch-limit": notNegative,
  "compaction-batch-limit": notNegative,
  metrics: (values, name) => {
    const text = values.text(name);
    if (["", "basic", "extensive"].includes(text.toLowerCase())) return undefined;
    return { value: "basic", why: `is ${quote(text)}, neither basic nor extensive; using basic` };
  },
  "log-outputs": (values, name) => {
    const outputs = values.texts(name);
    if (!outputs.includes(JOURNAL)) return undefined;
    const value = [...new Set(outputs.map((output) => (output === JOURNAL ? "stderr" : output)))];
    return { value, why: `names ${JOURNAL}; using stderr, which systemd passes to the journal` };
  },
  "cipher-suites": (values, name) => {
    const insecure = values.texts(name).filter((suite) => INSECURE_SUITE.test(suite));
    const value = values.texts(name).filter((suite) => !insecure.includes(suite));
    // Never remove all suites. An empty list would enable the default suites, which the operator has not chosen.
    if (insecure.length === 0 || value.length === 0) return undefined;
    return { value, why: `names insecure suites, which are not offered: ${insecure.join(", ")}` };
  },
};

/** Changes `values`, and adds a warning for each change. */
export function applyFallbacks(values: FlagValues, notices: Notice[]): void {
  for (const spec of FLAGS) {
    const rule = RULES[spec.name] ?? (spec.kind === "duration" ? notNegative : undefined);
    const fallback = rule?.(values, spec.name);
    if (fallback === undefined) continue;
    values.set(spec.name, fallback.value);
    notices.push({ level: "warn", line: `--${spec.name} ${fallback.why}`, fields: {} });
  }
}
