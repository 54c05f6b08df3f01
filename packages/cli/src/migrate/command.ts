/** What `quorate migrate ...` asks for, with etcdctl's flags and variables. Nothing is connected to here. */

import {
  dialTlsOf,
  FlagReader,
  type MemberUrl,
  type Parsed,
  parseEndpoints,
  quote,
  readWords,
  type TlsConfig,
  type TlsHost,
  type Words,
} from "@quorate/flags";
import type { Environment } from "@quorate/server";
import { CHECK_FLAGS, CHECK_HELP, CONNECTION_FLAGS, MIGRATE_HELP } from "./help.ts";

/** How members are asked. */
export type Connection = {
  /** Undefined: members whose URL says https are dialled with the system's authorities. */
  readonly tls: TlsConfig | undefined;
  readonly skipsVerification: boolean;
  readonly dialTimeoutMs: number;
  readonly answerTimeoutMs: number;
};

export type User = { readonly name: string; readonly password: string };

export type CheckRequest = {
  readonly endpoints: readonly MemberUrl[];
  readonly connection: Connection;
  readonly user: User | undefined;
  readonly format: "simple" | "json";
  readonly isBack: boolean;
  /** Variables that etcdctl needs for the same connection, and does not have yet. No password is among them. */
  readonly variables: ReadonlyMap<string, string>;
};

export type MigrateCommand =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "refuse"; readonly problem: string }
  | { readonly kind: "check"; readonly request: CheckRequest };

/** They are in no command that is printed: one is told with the members that were found, and nobody else needs the others. */
const NOT_PASSED_ON: ReadonlySet<string> = new Set(["endpoints", "password", "dial-timeout", "command-timeout"]);

/** @param argv the words behind `migrate` */
export function readMigrateCommand(argv: readonly string[], env: Environment, host: TlsHost): MigrateCommand {
  const [first = "--help", ...rest] = argv;
  if (first === "check") return readCheck(rest, env, host);
  if (first === "--help" || first === "-h" || first === "help") return { kind: "print", text: MIGRATE_HELP };
  const what = first.startsWith("-")
    ? `unknown flag: ${first}`
    : `unknown command ${quote(first)} for "quorate migrate"`;
  return refuse(`${what}\nRun 'quorate migrate --help' for usage.`);
}

function readCheck(argv: readonly string[], env: Environment, host: TlsHost): MigrateCommand {
  const words = withVariables(argv, env);
  if (words.kind === "help") return { kind: "print", text: CHECK_HELP };
  if (words.kind === "problem") return refuse(`${words.problem}\nRun 'quorate migrate check --help' for usage.`);
  const [unexpected] = words.files;
  if (unexpected !== undefined) return refuse(`${quote(unexpected)} is no flag; endpoints come with --endpoints`);
  const flags = new FlagReader(words.flags);
  const format = flags.text("write-out");
  if (format !== "simple" && format !== "json")
    return refuse(`--write-out must be simple or json, not ${quote(format)}`);
  const tls = dialTlsOf(flags, host);
  if ("problem" in tls) return refuse(tls.problem);
  const isSecure = tls.value !== undefined || !flags.isOn("insecure-transport");
  const endpoints = parseEndpoints(flags.texts("endpoints"), isSecure);
  if ("problem" in endpoints) return refuse(endpoints.problem);
  const user = readUser(flags);
  if ("problem" in user) return refuse(user.problem);
  const connection = {
    tls: tls.value,
    skipsVerification: flags.isOn("insecure-skip-tls-verify"),
    dialTimeoutMs: flags.duration("dial-timeout"),
    answerTimeoutMs: flags.duration("command-timeout"),
  };
  if (connection.dialTimeoutMs <= 0 || connection.answerTimeoutMs <= 0) return refuse("timeouts must be >0");
  const isBack = flags.isOn("back");
  const variables = variablesFor(words.given, env, flags, user.value);
  return {
    kind: "check",
    request: { endpoints: endpoints.value, connection, user: user.value, format, isBack, variables },
  };
}

/** Flags count before variables. */
function withVariables(argv: readonly string[], env: Environment): Words {
  const words = readWords(argv, CHECK_FLAGS);
  if (words.kind !== "words") return words;
  const fromVariables = CONNECTION_FLAGS.flatMap(({ name }) => {
    const text = env[variableOf(name)];
    return text === undefined || text === "" || words.given.has(name) ? [] : [`--${name}=${text}`];
  });
  return readWords([...fromVariables, ...argv], CHECK_FLAGS);
}

function variableOf(flag: string): string {
  return `ETCDCTL_${flag.toUpperCase().replaceAll("-", "_")}`;
}

/** As in etcdctl a password of its own leaves the user's name whole, colons too. */
function readUser(flags: FlagReader): Parsed<User | undefined> {
  const [user, password] = [flags.text("user"), flags.text("password")];
  if (user === "") return { value: undefined };
  if (password !== "") return { value: { name: user, password } };
  const at = user.indexOf(":");
  if (at < 0) return { problem: `the password of ${quote(user)} is missing: set ETCDCTL_PASSWORD, or --password` };
  return { value: { name: user.slice(0, at), password: user.slice(at + 1) } };
}

function variablesFor(
  given: ReadonlySet<string>,
  env: Environment,
  flags: FlagReader,
  user: User | undefined,
): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const { name } of CONNECTION_FLAGS) {
    const variable = variableOf(name);
    if (!given.has(name) || NOT_PASSED_ON.has(name) || flags.text(name) === (env[variable] ?? "")) continue;
    variables.set(variable, name === "user" ? (user?.name ?? "") : flags.text(name));
  }
  return variables;
}

function refuse(problem: string): MigrateCommand {
  return { kind: "refuse", problem };
}
