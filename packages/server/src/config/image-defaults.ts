/**
 * Applies the defaults that a container image or the Helm chart sets in QUORATE_DEFAULT_* variables.
 *
 * The image cannot use ordinary flags or ETCD_* variables for its defaults. It is an error to give a setting both as a
 * flag and as a variable, so either form could conflict with the user's setting. Also, both forms are ignored when
 * there is a configuration file.
 */
import { type Environment, environmentName, type FlagValues, quote } from "@quorate/flags";
import { flagNamed } from "./flags.ts";
import type { Notice } from "./notice.ts";

/** Adds the defaults of the flags that `values` does not have. Returns the first error, if any. */
export function applyImageDefaults(env: Environment, values: FlagValues, notices: Notice[]): string | undefined {
  const urls = hasOwnClientPort(values) ? [] : ["listen-client-urls", "advertise-client-urls"];
  for (const name of ["advertise-version", "restore-from", ...urls]) {
    const variable = environmentName("QUORATE_DEFAULT", name);
    const text = env[variable] ?? "";
    if (text === "" || values.isGiven(name)) continue;
    const parsed = flagNamed(name)!.parse(text);
    if ("problem" in parsed) return `invalid value ${quote(text)} for ${variable}: ${parsed.problem}`;
    values.set(name, parsed.value);
    const fields = { "variable-name": variable, "variable-value": text };
    notices.push({ level: "info", line: `using the image's default for --${name}`, fields });
  }
  return undefined;
}

/**
 * Whether the user has configured the client port. The image's default URLs must not apply then, because they would
 * advertise the wrong port, or listen without the user's TLS.
 */
function hasOwnClientPort(values: FlagValues): boolean {
  return values.isGiven("listen-client-urls") || values.text("cert-file") !== "" || values.isOn("auto-tls");
}
