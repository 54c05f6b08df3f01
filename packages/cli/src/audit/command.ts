/** The command line of `quorate audit`. Does no I/O. */
import { AUDIT_OUTCOMES, keyFromText, methodsMatching, prefixRange } from "@quorate/api";
import {
  type Command,
  type EarlyExit,
  type Flag,
  type FlagValues,
  flag,
  type Parsed,
  quote,
  readCommand,
  usageError,
} from "@quorate/flags";
import type { KeyRange } from "@quorate/mvcc";
import { type LocalClock, parseTime } from "../backup/restore/time.ts";
import type { Query } from "./search.ts";

export type SearchCommand = {
  readonly kind: "search";
  readonly files: readonly string[];
  readonly query: Query;
  readonly isJson: boolean;
};

const EXIT_USAGE = 2;

const FLAGS: readonly Flag[] = [
  flag("string", "key", "", String.raw`only this key; \xNN is a byte and \\ a backslash, as in the output`),
  flag("string", "prefix", "", "only keys with this prefix, written like --key"),
  flag("bool", "deletions", "false", "only records that deleted keys, or may have"),
  flag("string", "user", "", "only this user"),
  flag("list", "method", "", "only these methods, such as Put, KV.Put or Auth.*"),
  flag("list", "outcome", "", `only these outcomes: ${AUDIT_OUTCOMES.join(", ")}`),
  flag("string", "since", "", "only from this time on: 10m, 2d, 2026-03-01 (UTC) or 2026-03-01T14:05:00Z"),
  flag("string", "until", "", "only before this time"),
  flag("bool", "json", "false", "print the records and gaps as lines of JSON"),
];

export const AUDIT: Command = {
  name: "quorate audit",
  about: [
    "Merges the files of --audit-log by time, and prints the records that match all flags. Each member records only " +
      "the calls that it received, so give the files of all members. The rotated files beside them are read too. A " +
      "file named *.gz or *.zst is decompressed, and - is standard input.",
    "To read one file alone, give it as standard input. A record that is in several files is printed once. The " +
      "members' clocks can differ, so only the revision gives the true order of writes.",
    "--deletions selects deleted keys and ranges, also in transactions, unlocks, resignations, and ended leases.",
    "Standard error reports incomplete lines, a policy that has dropped changes, and a log that ends without a stop. " +
      "If a file is damaged, the rest is still searched, and the exit code is 1.",
    "MAYBE marks a record that does not prove the match, and GAP a time whose records may be missing.",
    "Who deleted a key: quorate audit */audit.log --key /config/db --deletions",
  ],
  usage: [["quorate audit FILE... [flags]"]],
  sections: [["Flags", FLAGS]],
};

/** Reads the arguments after `audit`. */
export function readAuditCommand(argv: readonly string[], clock: LocalClock): SearchCommand | EarlyExit {
  const line = readCommand(AUDIT, argv);
  if (line.kind !== "flags") return line;
  const { values, args: files } = line;
  if (files.length === 0) return usageError(AUDIT, "audit needs the files to read", EXIT_USAGE);
  const query = queryOf(values, clock);
  if ("problem" in query) return usageError(AUDIT, query.problem, EXIT_USAGE);
  return { kind: "search", files, query: query.value, isJson: values.isOn("json") };
}

function queryOf(values: FlagValues, clock: LocalClock): Parsed<Query> {
  if (values.isGiven("key") && values.isGiven("prefix")) return { problem: "give --key or --prefix, not both" };
  if (values.isGiven("key") && values.text("key") === "") return { problem: "--key is empty" };
  const [methods, outcomes] = [values.texts("method"), values.texts("outcome")];
  const badMethod = methods.find((pattern) => methodsMatching(pattern).length === 0);
  if (badMethod !== undefined)
    return { problem: `unknown method ${quote(badMethod)}; write a name such as Put, KV.DeleteRange or KV.*` };
  const badOutcome = outcomes.find((outcome) => !AUDIT_OUTCOMES.some((known) => known === outcome));
  if (badOutcome !== undefined) {
    return { problem: `unknown outcome ${quote(badOutcome)}; there are ${AUDIT_OUTCOMES.join(", ")}` };
  }
  const [since, until] = [timeOf(values, "since", clock), timeOf(values, "until", clock)];
  if ("problem" in since) return since;
  if ("problem" in until) return until;
  return {
    value: {
      keys: keysOf(values),
      isDeletions: values.isOn("deletions"),
      user: values.isGiven("user") ? keyFromText(values.text("user")) : undefined,
      methods: methods.length === 0 ? undefined : new Set(methods.flatMap(methodsMatching)),
      outcomes: outcomes.length === 0 ? undefined : new Set(outcomes),
      since: since.value,
      until: until.value,
    },
  };
}

function keysOf(values: FlagValues): KeyRange | undefined {
  if (values.isGiven("prefix")) return prefixRange(keyFromText(values.text("prefix")));
  const from = keyFromText(values.text("key"));
  return from === "" ? undefined : { from, to: `${from}\0`, single: true };
}

/** Parses a time flag, and returns it as an ISO 8601 string that can be compared with the times of records. */
function timeOf(values: FlagValues, name: string, clock: LocalClock): Parsed<string | undefined> {
  if (!values.isGiven(name)) return { value: undefined };
  const given = values.text(name).trim();
  const plain = parseTime(given, clock);
  const full = /^\d{4}-\d\d-\d\d$/.test(given) ? `${given}T00:00Z` : `${given} ago`;
  const completed = parseTime(full, clock);
  if ("value" in completed) return { value: new Date(completed.value.ms).toISOString() };
  if ("value" in plain) return { value: new Date(plain.value.ms).toISOString() };
  return { problem: plain.problem.replace("--time", `--${name}`) };
}
