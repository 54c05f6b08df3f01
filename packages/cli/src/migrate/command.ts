/** The command line of `quorate migrate`, with etcdctl's flags, defaults and variables. Does not use the network. */

import type { SrvOptions } from "@quorate/client";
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
import { GLOBAL_FLAGS, type Globals, overriddenBy } from "../ctl/global-flags.ts";
import { flagName } from "../ctl/values.ts";

/** How to connect to members. */
export type Connection = {
  /** If it is undefined, https endpoints are verified with the system's CAs. */
  readonly tls: TlsConfig | undefined;
  readonly skipsVerification: boolean;
  /** If it is set, the members' certificates must have this name instead of their hosts' names. */
  readonly serverName?: string | undefined;
  readonly dialTimeoutMs: number;
  readonly commandTimeoutMs: number;
};

export type User = { readonly name: string; readonly password: string };

export type CheckRequest = {
  readonly endpoints: readonly MemberUrl[];
  /** If it is set, the endpoints come from these DNS records instead. */
  readonly srv: SrvOptions | undefined;
  readonly connection: Connection;
  readonly user: User | undefined;
  /** The value of `--auth-jwt-token`. It is ignored if `user` is set. */
  readonly token: string | undefined;
  readonly format: "simple" | "json";
  readonly isBack: boolean;
  /** The environment variables that the printed etcdctl commands need for connecting. They never include a secret. */
  readonly variables: ReadonlyMap<string, string>;
};

export type MigrateCommand = EarlyExit | { readonly kind: "check"; readonly request: CheckRequest };

/** The flags of all client commands that say how to connect. Each has a variable, such as ETCDCTL_CACERT. */
const SHARED = Object.entries(GLOBAL_FLAGS).filter(
  ([key, { isHidden }]) => isHidden !== true && !["json", "writeOut", "hex", "debug"].includes(key),
);

/**
 * Overrides the defaults and help texts of some shared flags. Unlike the other client commands, `migrate check` asks
 * each member only once, and never prompts for a password.
 */
const DIFFERENCES: Partial<Record<keyof Globals, Partial<Flag>>> = {
  endpoints: { initial: "127.0.0.1:2379", help: "some members of the cluster; the others are found automatically" },
  user: { help: "NAME or NAME:PASSWORD; only root can check everything" },
  dialTimeout: { initial: "2s", help: "timeout for connecting" },
  commandTimeout: { initial: "5s", help: "timeout for a response" },
};

const CONNECTION_FLAGS: readonly Flag[] = SHARED.map(([key, { value, initial = "", about, short }]) => ({
  ...flag(typeOf(value), flagName(key), String(initial), about),
  ...(short !== undefined && { short }),
  ...DIFFERENCES[key as keyof Globals],
}));

function typeOf(placeholder: string | undefined): "bool" | "list" | "duration" | "string" {
  if (placeholder === undefined) return "bool";
  if (placeholder === "LIST") return "list";
  return placeholder === "DURATION" ? "duration" : "string";
}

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

const TLS_FLAGS = ["cacert", "cert", "key", "insecure-transport", "insecure-skip-tls-verify"];
/**
 * The flags that are passed on to the printed etcdctl commands. Secrets are left out, and so is --endpoints, because
 * those commands use the endpoints that the check has discovered.
 */
const PRINTED = [...TLS_FLAGS, "user"];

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
  const srv = readSrv(flags);
  if (srv !== undefined && flags.isGiven("endpoints"))
    return refuse("give only one of --endpoints and --discovery-srv");
  const token = flags.text("auth-jwt-token") || undefined;
  const isBack = flags.isOn("back");
  const variables = variablesFor(line, env, user.value);
  return {
    kind: "check",
    request: { endpoints: endpoints.value, srv, connection, user: user.value, token, format, isBack, variables },
  };
}

/** Flags take precedence over environment variables. */
function readWithVariables(argv: readonly string[], env: Environment): ParsedFlags | EarlyExit {
  const line = readCommand(CHECK, argv);
  if (line.kind !== "flags") return line;
  const given = SHARED.filter(([key]) => line.given.has(flagName(key)));
  const overridden = overriddenBy(Object.fromEntries(given.map(([key]) => [key, line.values.get(flagName(key))])));
  // Keep the TLS variables even if --endpoints has only http URLs, because other members may still need TLS.
  const ignored = [...line.given.keys(), ...overridden.map(flagName).filter((name) => !TLS_FLAGS.includes(name))];
  const fromVariables = CONNECTION_FLAGS.flatMap(({ name }) => {
    const text = env[environmentName("ETCDCTL", name)];
    return text === undefined || text === "" || ignored.includes(name) ? [] : [`--${name}=${text}`];
  });
  return readCommand(CHECK, [...fromVariables, ...argv]);
}

function readSrv(flags: FlagValues): SrvOptions | undefined {
  const [domain, serviceName] = [flags.text("discovery-srv"), flags.text("discovery-srv-name") || undefined];
  return domain === "" ? undefined : { domain, serviceName, insecure: flags.isOn("insecure-discovery") };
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
  for (const name of PRINTED) {
    const [variable, text] = [environmentName("ETCDCTL", name), given.get(name)];
    if (text === undefined || text === (env[variable] ?? "")) continue;
    variables.set(variable, name === "user" ? (user?.name ?? "") : text);
  }
  return variables;
}
