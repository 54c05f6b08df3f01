/**
 * The flags that every client command accepts, and their ETCDCTL_* environment variables. They follow etcdctl.
 * dispatch.ts has a second list of these flags, which must be kept in sync.
 */
import { bareText, type Environment, environmentName } from "@quorate/flags";
import { choice, duration, type Flag, flagName, list, option, text, toggle, type ValuesOf } from "./values.ts";

type Text = Flag<string | undefined>;
type Duration = Flag<number | undefined>;
type GlobalFlags = Record<"user" | "password" | "authJwtToken" | "cacert" | "cert" | "key", Text> &
  Record<"discoverySrv" | "discoverySrvName" | "keepaliveTime" | "keepaliveTimeout", Text> &
  Record<"dialTimeout" | "commandTimeout", Duration> &
  Record<
    "insecureTransport" | "insecureSkipTlsVerify" | "insecureDiscovery" | "json" | "hex" | "debug",
    Flag<boolean>
  > & {
    readonly endpoints: Flag<string[] | undefined>;
    readonly writeOut: Flag<"simple" | "table" | "json" | "fields" | undefined>;
  };

/** etcdctl's keepalive flags are ignored, because our client probes its endpoints on its own schedule. */
const NO_EFFECT = option("DURATION", "accepted for compatibility with etcdctl", text, { isHidden: true });

export const GLOBAL_FLAGS: GlobalFlags = {
  endpoints: option("LIST", "members' client addresses; default 127.0.0.1:2379", list),
  user: option("NAME[:PASSWORD]", "log in; asks for a missing password", text),
  password: option("PASSWORD", "the password of --user", text),
  authJwtToken: option("TOKEN", "send this token instead of logging in", text),
  cacert: option("FILE", "use TLS, and trust these CAs", text),
  cert: option("FILE", "client certificate", text),
  key: option("FILE", "key of the client certificate", text),
  insecureTransport: toggle("=false: use TLS with the system's CAs", { initial: true }),
  insecureSkipTlsVerify: toggle("accept any server certificate"),
  discoverySrv: option("DOMAIN", "find the endpoints in DNS SRV records", text, { short: "d" }),
  discoverySrvName: option("NAME", "suffix of the SRV service name", text),
  insecureDiscovery: toggle("=false: ignore SRV records without TLS", { initial: true }),
  dialTimeout: option("DURATION", "keep trying to connect for this long", duration),
  commandTimeout: option("DURATION", "limit for each request; default 10s", duration),
  keepaliveTime: NO_EFFECT,
  keepaliveTimeout: NO_EFFECT,
  json: toggle("print JSON, one value per line"),
  writeOut: choice(["simple", "table", "json", "fields"], "format", { short: "w" }),
  hex: toggle("print keys and values in hexadecimal"),
  debug: toggle("report the state of connections"),
};

export type Globals = ValuesOf<GlobalFlags>;

/** Reads the global flags from the ETCDCTL_* environment variables. An empty variable counts as unset. */
export function globalsOfEnvironment(env: Environment): Partial<Globals> {
  const entries = Object.entries(GLOBAL_FLAGS).flatMap(([key, { parse }]) => {
    const variable = environmentName("ETCDCTL", flagName(key));
    const given = env[variable] ?? "";
    // Strip surrounding spaces and quotes, except where they may be part of a password.
    const value = key === "user" || key === "password" ? given : bareText(given);
    return value === "" ? [] : [[key, parse(value, variable)]];
  });
  return Object.fromEntries(entries) as Partial<Globals>;
}

/** Combines flags and environment variables. A flag overrides its own variable, and also any conflicting variable. */
export function mergeGlobals(flags: Partial<Globals>, variables: Partial<Globals>): Globals {
  const initial = Object.fromEntries(Object.entries(GLOBAL_FLAGS).map(([key, flag]) => [key, flag.initial]));
  const overridden = overriddenBy(flags);
  const kept = Object.entries(variables).filter(([key]) => !overridden.includes(key as keyof Globals));
  return { ...initial, ...Object.fromEntries(kept), ...flags } as Globals;
}

/** Returns the flags whose environment variables must be ignored, because they conflict with the command line. */
export function overriddenBy(flags: Partial<Globals>): readonly (keyof Globals)[] {
  const isPlain = flags.endpoints?.every((url) => /^(http|unix):/.test(url)) === true;
  return [
    ...(flags.user?.includes(":") === true ? (["password"] as const) : []),
    ...(flags.user === undefined ? [] : (["authJwtToken"] as const)),
    ...(flags.authJwtToken === undefined ? [] : (["user", "password"] as const)),
    ...(flags.endpoints === undefined ? [] : (["discoverySrv"] as const)),
    ...(flags.discoverySrv === undefined ? [] : (["endpoints"] as const)),
    ...(flags.writeOut === undefined ? [] : (["json"] as const)),
    ...(isPlain ? (["cacert", "cert", "key", "insecureTransport", "insecureSkipTlsVerify"] as const) : []),
  ];
}
