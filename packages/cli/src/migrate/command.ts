/** The command line of `quorate migrate`, with etcdctl's flags, defaults and variables. Does not use the network. */

import {
  type Command,
  dialTlsOf,
  type EarlyExit,
  type Environment,
  environmentName,
  type Flag,
  type FlagValues,
  flag,
  type MemberUrl,
  type Parsed,
  type ParsedFlags,
  parseEndpoints,
  quote,
  readCommand,
  readGroup,
  refuse,
  type TlsConfig,
  type TlsHost,
} from "@quorate/flags";

/** How to connect to members. */
export type Connection = {
  /** Undefined: https endpoints are verified with the system's CAs. */
  readonly tls: TlsConfig | undefined;
  readonly skipsVerification: boolean;
  readonly dialTimeoutMs: number;
  readonly commandTimeoutMs: number;
};

export type User = { readonly name: string; readonly password: string };

export type CheckRequest = {
  readonly endpoints: readonly MemberUrl[];
  readonly connection: Connection;
  readonly user: User | undefined;
  readonly format: "simple" | "json";
  readonly isBack: boolean;
  /** The variables that etcdctl still needs for the same connection. They never include a password. */
  readonly variables: ReadonlyMap<string, string>;
};

export type MigrateCommand = EarlyExit | { readonly kind: "check"; readonly request: CheckRequest };

/** etcdctl's connection flags. Each can also be an environment variable: ETCDCTL_CACERT for --cacert. */
const CONNECTION_FLAGS: readonly Flag[] = [
  flag("list", "endpoints", "127.0.0.1:2379", "some members of the cluster; the others are found automatically"),
  flag("string", "cacert", "", "trusted CA for members' certificates"),
  flag("string", "cert", "", "client certificate, a PEM file"),
  flag("string", "key", "", "key of --cert"),
  flag("bool", "insecure-transport", "true", "use no TLS for an endpoint without a scheme, unless a TLS file is given"),
  flag("bool", "insecure-skip-tls-verify", "false", "do not verify members' certificates"),
  flag("string", "user", "", "NAME or NAME:PASSWORD; only root can check everything"),
  flag("string", "password", "", "password of --user"),
  flag("duration", "dial-timeout", "2s", "timeout for connecting"),
  flag("duration", "command-timeout", "5s", "timeout for a response"),
];

const CHECK_FLAGS: readonly Flag[] = [
  ...CONNECTION_FLAGS,
  flag("bool", "back", "false", "print the steps back to etcd, even if some members still run etcd"),
  { ...flag("string", "write-out", "simple", "output format: simple or json"), short: "w" },
];

const MIGRATE: Command = {
  name: "quorate migrate",
  about: ["Helps to migrate a running cluster from etcd to Quorate, or back, without downtime."],
  usage: [["quorate migrate check [flags]", 'See "quorate migrate check --help".']],
};

export const CHECK: Command = {
  name: "quorate migrate check",
  about: [
    "Inspects a running cluster as a client, without changing it. Prints its findings, and the commands that migrate " +
      "the cluster to Quorate, in order. If all members already run Quorate, the commands migrate back to etcd.",
  ],
  usage: [["quorate migrate check [flags]"]],
  notes: [
    "Connection flags can also be set by etcdctl's environment variables, such as ETCDCTL_ENDPOINTS.",
    "Exit code: 0 the cluster can migrate, 1 something must be fixed first, 2 the check could not be run.",
  ],
  sections: [["Flags", CHECK_FLAGS]],
};

/** Left out of the printed commands, which use the endpoints that were found and do not need the others. */
const NOT_PRINTED: ReadonlySet<string> = new Set(["endpoints", "password", "dial-timeout", "command-timeout"]);

/** Reads the arguments after `migrate`. */
export function readMigrateCommand(argv: readonly string[], env: Environment, host: TlsHost): MigrateCommand {
  if (argv[0] !== "check") return readGroup(MIGRATE, argv);
  const line = readWithVariables(argv.slice(1), env);
  if (line.kind !== "flags") return line;
  const {
    values: flags,
    args: [unexpected],
  } = line;
  if (unexpected !== undefined) return refuse(`${quote(unexpected)} is not a flag; pass endpoints with --endpoints`);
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
    dialTimeoutMs: flags.number("dial-timeout"),
    commandTimeoutMs: flags.number("command-timeout"),
  };
  if (connection.dialTimeoutMs <= 0 || connection.commandTimeoutMs <= 0) return refuse("timeouts must be >0");
  const isBack = flags.isOn("back");
  const variables = variablesFor(line, env, user.value);
  return {
    kind: "check",
    request: { endpoints: endpoints.value, connection, user: user.value, format, isBack, variables },
  };
}

/** Flags take precedence over environment variables. */
function readWithVariables(argv: readonly string[], env: Environment): ParsedFlags | EarlyExit {
  const line = readCommand(CHECK, argv);
  if (line.kind !== "flags") return line;
  const fromVariables = CONNECTION_FLAGS.flatMap(({ name }) => {
    const text = env[environmentName("ETCDCTL", name)];
    return text === undefined || text === "" || line.given.has(name) ? [] : [`--${name}=${text}`];
  });
  return readCommand(CHECK, [...fromVariables, ...argv]);
}

/** As in etcdctl, the user name is not split at a colon if --password is set. */
function readUser(flags: FlagValues): Parsed<User | undefined> {
  const [user, password] = [flags.text("user"), flags.text("password")];
  if (user === "") return { value: undefined };
  if (password !== "") return { value: { name: user, password } };
  const at = user.indexOf(":");
  if (at < 0) return { problem: `the password of ${quote(user)} is missing: set ETCDCTL_PASSWORD, or --password` };
  return { value: { name: user.slice(0, at), password: user.slice(at + 1) } };
}

function variablesFor({ given }: ParsedFlags, env: Environment, user: User | undefined): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const { name } of CONNECTION_FLAGS) {
    const [variable, text] = [environmentName("ETCDCTL", name), given.get(name)];
    if (text === undefined || NOT_PRINTED.has(name) || text === (env[variable] ?? "")) continue;
    variables.set(variable, name === "user" ? (user?.name ?? "") : text);
  }
  return variables;
}
