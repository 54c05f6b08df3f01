/** The auth settings of a member: the token type and the bcrypt cost. The options have etcd's syntax. */
import { messageOf } from "@quorate/base";
import { type FlagValues, type Parsed, parseGoDuration, quote, type ReadFile } from "@quorate/flags";
import type { Notice } from "./notice.ts";

/** JWT signing algorithms, by their standard names (RFC 7518, 3.1; RFC 8037, 3.1). */
const SIGN_METHODS = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "ES512",
  "HS256",
  "HS384",
  "HS512",
  "EdDSA",
] as const;

export type SignMethod = (typeof SIGN_METHODS)[number];

export type JwtTokens = {
  readonly kind: "jwt";
  readonly signMethod: SignMethod;
  /** File contents as latin1: PEM, except for HS256/384/512, whose private key file is the raw secret. */
  readonly publicKey?: string;
  /** Without a private key, tokens can be verified but not issued. */
  readonly privateKey?: string;
  readonly ttlMs: number;
};

export type AuthTokenKind = { readonly kind: "simple" } | JwtTokens;

export type AuthConfig = {
  readonly token: AuthTokenKind;
  /**
   * Whether a client certificate's common name identifies the user. This requires --client-cert-auth. With only
   * --trusted-ca-file, clients must present certificates, but the common names are not used.
   */
  readonly takesCommonNames: boolean;
  readonly bcryptCost: number;
  /** The TTL of simple tokens. JWTs have their own TTL. */
  readonly tokenTtlMs: number;
};

/** Access to the key files that the options name. */
export type AuthHost = {
  readonly readFile: ReadFile;
  /** Validates the keys and returns etcd's error message. If absent, keys are not validated. */
  readonly findKeyFault?: ((tokens: JwtTokens) => string | undefined) | undefined;
};

const BCRYPT = { min: 4, max: 31 };
const INVALID = "auth: invalid auth options";
const KNOWN_OPTIONS: ReadonlySet<string> = new Set(["sign-method", "pub-key", "priv-key", "ttl"]);

export function authOf(values: FlagValues, host: AuthHost, notices: Notice[]): Parsed<AuthConfig> {
  const token = tokenKind(values.text("auth-token"), host, notices);
  if ("problem" in token) return token;
  const bcryptCost = costOf(values, notices);
  const tokenTtlMs = (values.number("auth-token-ttl") || Number(values.defaultOf("auth-token-ttl"))) * 1_000;
  const takesCommonNames = values.isOn("client-cert-auth");
  return { value: { token: token.value, takesCommonNames, bcryptCost, tokenTtlMs } };
}

function costOf(values: FlagValues, notices: Notice[]): number {
  const [given, initial] = [values.number("bcrypt-cost"), Number(values.defaultOf("bcrypt-cost"))];
  if (given >= BCRYPT.min && given <= BCRYPT.max) return given;
  const line = "use default bcrypt cost instead of the invalid given cost";
  const fields = { "min-cost": BCRYPT.min, "max-cost": BCRYPT.max, "default-cost": initial, "given-cost": given };
  notices.push({ level: "warn", line, fields });
  return initial;
}

function tokenKind(text: string, host: AuthHost, notices: Notice[]): Parsed<AuthTokenKind> {
  const [kind = "", ...parts] = text.split(",");
  const options = new Map<string, string>();
  for (const part of parts) {
    const [name = "", value, ...more] = part.split("=");
    if (value === undefined || more.length > 0) return invalid(`${quote(part)} is not of the form name=value`);
    if (options.has(name)) return invalid(`${name} is given twice`);
    options.set(name, value);
  }
  if (kind === "simple") return { value: { kind } };
  if (kind !== "jwt") return invalid(`unknown token type ${quote(kind)}, must be simple or jwt`);
  const unknown = [...options.keys()].filter((name) => !KNOWN_OPTIONS.has(name));
  if (unknown.length > 0) notices.push({ level: "warn", line: "unknown JWT options", fields: { keys: unknown } });
  return jwtTokens(options, host);
}

function jwtTokens(options: ReadonlyMap<string, string>, host: AuthHost): Parsed<AuthTokenKind> {
  const ttlText = options.get("ttl") || "5m";
  const ttl = parseGoDuration(ttlText);
  if ("problem" in ttl) return invalid(`ttl: time: invalid duration ${quote(ttlText)}`);
  if (ttl.value <= 0) return invalid(`ttl must be >0 (set to ${ttlText})`);
  const keys: { publicKey?: string; privateKey?: string } = {};
  for (const [option, name] of [
    ["pub-key", "publicKey"],
    ["priv-key", "privateKey"],
  ] as const) {
    const path = options.get(option) ?? "";
    if (path === "") continue;
    try {
      keys[name] = host.readFile(path);
    } catch (error) {
      return invalid(`${option} cannot be read: ${messageOf(error)}`);
    }
  }
  const given = options.get("sign-method") ?? "";
  const signMethod = SIGN_METHODS.find((method) => method === given);
  if (signMethod === undefined) return invalid(`sign-method must be one of ${SIGN_METHODS.join(", ")}`);
  const tokens: JwtTokens = { kind: "jwt", signMethod, ...keys, ttlMs: ttl.value };
  const fault = host.findKeyFault?.(tokens);
  return fault === undefined ? { value: tokens } : { problem: fault };
}

/** Returns etcd's error for invalid auth options, followed by the reason, which etcd only logs. */
function invalid(why: string): { readonly problem: string } {
  return { problem: `${INVALID}: ${why}` };
}
