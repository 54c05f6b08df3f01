/**
 * Describes the flags of a member and of `backup run`, and the methods of an audit policy, so that the chart can refuse
 * a mistake while it renders. The patterns are for Go, and ignore case. They check a value's form, and not its range.
 */
import { methodsMatching } from "@quorate/api";
import { type Command, flagName, GLOBAL_FLAGS, PROGRAM_COMMANDS } from "@quorate/cli";
import { FLAGS, GATE_NAMES } from "@quorate/server";
import { LOG_LEVELS } from "@quorate/telemetry";

type Spec = (typeof FLAGS)[number];
type Accepted = { readonly name: string; readonly isSwitch: boolean; readonly pattern: string };

const BOOL = "1|0|t|f|true|false";
const UINT = "[1-9][0-9_]*|0[0-7_]*|0[xob][0-9a-f_]+";
const DURATION = "[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nu\\xb5m]?s|m|h))+)";
const BY_KIND: Partial<Record<Spec["kind"], string>> = {
  bool: BOOL,
  uint: UINT,
  uint32: UINT,
  int: `[-+]?(${UINT})`,
  duration: DURATION,
  urls: "((https?://[^,/]*:[0-9]+/?|unixs?:[^,]+)[, ]*)*",
  origins: "(([*]|loopback|[a-z]+:[^,]+)[, ]*)*",
  hosts: "(([*]|[a-z0-9_.-]+|[0-9a-f.]*:[0-9a-f.]*:[0-9a-f:.]*) *(,|$) *)*",
  gates: `((AllAlpha|AllBeta|${GATE_NAMES.join("|")}) *= *(${BOOL})[, ]*)*`,
};
/** A member validates these only after it has parsed them. */
const BY_NAME: Readonly<Record<string, string>> = {
  "advertise-version": "[0-9]+[.][0-9]+[.][0-9]+",
  "auth-token": "(simple|jwt)(,.*)?",
  "auto-compaction-mode": "periodic|revision",
  "auto-compaction-retention": `|${UINT}|${DURATION}`,
  "cipher-suites": "(TLS_[A-Z0-9_]+[, ]*)*",
  logger: "zap",
  "log-format": "|json|console",
  "log-level": `|dpanic|${LOG_LEVELS.join("|")}`,
  "log-outputs": ".+",
  "max-learners": UINT,
  "max-request-bytes": "[1-9][0-9_]*|0[0-9a-fxo_]+",
  "tls-max-version": "|TLS1[.][23]",
  "tls-min-version": "|TLS1[.][23]",
};

export function acceptedFlags(): string {
  return [
    "# The chart checks extraArgs, extraEnv and audit.policy against this file, which `npm run chart` generates.",
    "member:",
    ...FLAGS.flatMap(memberLines),
    "backup:",
    ...backupLines(),
    `methods: [${methodsMatching("*").join(", ").toLowerCase()}]\n`,
  ].join("\n");
}

function memberLines(spec: Spec): string[] {
  const accepted = { name: spec.name, isSwitch: spec.kind === "bool", pattern: patternOf(spec) };
  return [spec.name, spec.oldName ?? []].flat().map((spelling) => line(spelling, accepted));
}

function patternOf({ name, kind, initial, choices, unsupported }: Spec): string {
  if (unsupported !== undefined) return initial;
  return kind === "choice" ? choices.join("|") : (BY_NAME[name] ?? BY_KIND[kind] ?? ".*");
}

function backupLines(): string[] {
  const children = (row: Command): readonly Command[] =>
    row.name === "backup" && "commands" in row ? row.commands : [];
  const run = PROGRAM_COMMANDS.flatMap(children).find(({ name }) => name === "run");
  if (run === undefined || "commands" in run) throw new Error("there is no command `backup run`");
  return Object.entries({ ...GLOBAL_FLAGS, ...run.flags }).map(([key, { value }]) => {
    const [name, isSwitch] = [flagName(key), value === undefined];
    const pattern = value === "DURATION" ? `[0-9]+d|${DURATION}` : ".*";
    return line(name, { name, isSwitch, pattern: isSwitch ? BOOL : pattern });
  });
}

function line(spelling: string, accepted: Accepted): string {
  return `  ${spelling}: ${JSON.stringify(accepted)}`;
}
