/** Reads flags from ETCD_* environment variables. A flag must not be set both there and on the command line. */
import { type Environment, environmentName, type FlagValues, quote, redactFlagValue } from "@quorate/flags";
import type { FlagSpec } from "./flag-spec.ts";
import { flagNamed, flagSpellings, IGNORED_FLAGS } from "./flags.ts";
import type { Notice } from "./notice.ts";

/** Variables that begin with ETCD_ but do not set a flag. */
const NO_FLAGS: ReadonlySet<string> = new Set(["ETCD_UNSUPPORTED_ARCH", "ETCD_VERSION", "ETCD_CONFIG_FILE"]);

/** Adds the variables to `values`. Returns the first error, if any. */
export function applyEnvironment(
  env: Environment,
  values: FlagValues,
  notices: Notice[],
): { readonly problem: string } | undefined {
  const known = new Set([...IGNORED_FLAGS, "version"].map((name) => environmentName("ETCD", name)));
  for (const spelling of flagSpellings()) {
    const variable = environmentName("ETCD", spelling);
    known.add(variable);
    const text = env[variable];
    const spec = flagNamed(spelling);
    if (text === undefined || text === "" || spec === undefined) continue;
    const problem = applyVariable({ spec, variable, text }, values);
    if (problem !== undefined) return { problem };
    notices.push({
      level: "info",
      line: "recognized and used environment variable",
      fields: { "variable-name": variable, "variable-value": redactFlagValue(spec.name, text) },
    });
  }
  for (const variable of Object.keys(env)) {
    if (!variable.startsWith("ETCD_") || known.has(variable) || NO_FLAGS.has(variable)) continue;
    notices.push({
      level: "warn",
      line: "unrecognized environment variable",
      // Log only the name, because the value may be a password.
      fields: { "environment-variable": variable },
    });
  }
  return undefined;
}

function applyVariable(
  { spec, variable, text }: { readonly spec: FlagSpec; readonly variable: string; readonly text: string },
  values: FlagValues,
): string | undefined {
  if (values.isGiven(spec.name)) {
    const advice = "either unset environment variable or disable flag";
    return `conflicting environment variable is shadowed by corresponding command-line flag (${advice}): ${variable}`;
  }
  const parsed = spec.parse(text);
  if ("problem" in parsed) return `invalid value ${quote(text)} for ${variable}: ${parsed.problem}`;
  values.set(spec.name, parsed.value);
  return undefined;
}
