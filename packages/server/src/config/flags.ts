/** All flags of a member: lookup by any of a flag's names, and the command line. */
import { meantName } from "@quorate/base";
import { type CommandLine, explainProblem, type Flag, flag, parseFlags } from "@quorate/flags";
import { type FlagSpec, specsOf } from "./flag-spec.ts";
import * as member from "./flags-member.ts";
import * as sections from "./flags-sections.ts";

/** Every flag but --help, --version and --config-file, in the order of --help. */
export const FLAGS: readonly FlagSpec[] = [
  ...specsOf("Member", member.MEMBER),
  ...specsOf("Clustering", member.CLUSTERING, sections.JOIN, sections.DISCOVERY),
  ...specsOf("Security", sections.TLS, member.HTTP_ACCESS),
  ...specsOf("Auth", sections.AUTH),
  ...specsOf("Profiling and Monitoring", member.MONITORING),
  ...specsOf("Logging", sections.LOGGING, member.SLOW_CALLS),
  ...specsOf("Distributed tracing", sections.TRACING),
  ...specsOf("Features", member.FEATURES),
  ...specsOf("Unsafe", member.UNSAFE),
  ...specsOf("Quorate", member.VERSION, sections.AUDIT, member.QUORATE),
  ...specsOf("Removed after etcd 3.5", sections.OLD),
];

/** Flags of etcd v2: accepted with or without "=value", and ignored. */
export const IGNORED_FLAGS: ReadonlySet<string> = new Set([
  "cluster-active-size",
  "cluster-remove-delay",
  "cluster-sync-interval",
  "config",
  "force",
  "max-result-buffer",
  "max-retry-attempts",
  "peer-heartbeat-interval",
  "peer-election-timeout",
  "retry-interval",
  "snapshot",
  "v",
  "vv",
  "test.coverprofile",
  "test.outputdir",
]);

const BY_NAME: ReadonlyMap<string, FlagSpec> = new Map(
  FLAGS.flatMap((spec) => [
    [spec.name, spec] as const,
    ...(spec.oldName === undefined ? [] : [[spec.oldName, spec] as const]),
  ]),
);

/** Finds a flag by its name, or by its name in etcd 3.5. */
export function flagNamed(name: string): FlagSpec | undefined {
  return BY_NAME.get(name);
}

/** Returns a flag's key in the configuration file, with a dot after each section. */
export function fileKeyOf(name: string): string {
  return (flagNamed(name)?.fileKey ?? name).replaceAll("/", ".");
}

/** Every spelling of every flag. */
export function flagSpellings(): readonly string[] {
  return [...BY_NAME.keys()];
}

/** The flags that exist only on the command line. */
const COMMAND_LINE_ONLY: readonly Flag[] = [
  flag("bool", "version", "false", ""),
  flag("string", "config-file", "", ""),
  ...Array.from(IGNORED_FLAGS, (name): Flag => ({ ...flag("string", name, "", ""), form: "switch" })),
];

/** A mistyped flag of the client commands arrives here if it comes before the command. */
const CLIENT_FLAGS = [
  "endpoints",
  "user",
  "password",
  "cacert",
  "cert",
  "write-out",
  "dial-timeout",
  "command-timeout",
];

export function parseCommandLine(argv: readonly string[]): CommandLine {
  const flags = [...FLAGS, ...COMMAND_LINE_ONLY];
  const line = parseFlags(argv, flags, "go");
  if (line.kind !== "problem") return line;
  const names = flags.map(({ name }) => name).filter((name) => !IGNORED_FLAGS.has(name));
  const meant = meantName(line.unknown ?? "", [...names, ...CLIENT_FLAGS]);
  const hint = CLIENT_FLAGS.includes(meant ?? "") ? " It is a flag of the client commands, such as get and put." : "";
  return { ...line, problem: explainProblem(line, meant === undefined ? [] : [meant]) + hint };
}
