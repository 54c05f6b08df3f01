/**
 * Decides whether the flags that restrict certificates have an effect. A member or a proxy must not start otherwise,
 * because it would admit clients that its operator believes to be locked out. Does no I/O.
 */
import type { FlagValue } from "./flag.ts";
import { bareText } from "./go-values.ts";

/** The flags that restrict who may connect, by the prefix of their side: "" for clients, and "peer-" for peers. */
export const RESTRICTIONS = {
  "": ["client-cert-auth", "client-crl-file", "client-cert-allowed-cn", "client-cert-allowed-hostname"],
  "peer-": ["peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"],
} as const;

/** What a program does with TLS, towards either clients or peers. */
export type TlsUse = {
  readonly prefix: keyof typeof RESTRICTIONS;
  /** Those of the side's RESTRICTIONS that are neither false nor empty. */
  readonly restrictions: readonly string[];
  /** At least one listener uses TLS. */
  readonly listensWithTls: boolean;
  /** The CRL and the allowed names are also checked in outgoing connections. */
  readonly checksOutgoing: boolean;
  readonly isSelfSigned: boolean;
  readonly hasCa: boolean;
};

export type DroppedRestriction = {
  readonly cause: "no-tls" | "self-signed" | "no-ca";
  /** Says how to enforce the restriction, and how to run without it. */
  readonly problem: string;
};

/** Returns what a restriction's value asks for: "true", a path, or names. It is empty if the value asks for nothing. */
export function termsOf(value: FlagValue): string[] {
  if (value === false) return [];
  return [value].flat().flatMap((term) => bareText(String(term)) || []);
}

/**
 * Returns why some of the restrictions would not be enforced, or undefined if each applies to some connections.
 * @param nameOf returns a flag as the operator writes it.
 */
export function droppedRestriction(
  use: TlsUse,
  nameOf = (flag: string): string => `--${flag}`,
): DroppedRestriction | undefined {
  const cause = whyUnverified(use);
  const auth = `${use.prefix}client-cert-auth`;
  const checksOutgoing = use.checksOutgoing && !use.isSelfSigned;
  const dropped = use.restrictions.filter((flag) => flag === auth || !checksOutgoing);
  if (cause === undefined || dropped.length === 0) return undefined;
  const name = (flag: string): string => nameOf(use.prefix + flag);
  const ca = name("trusted-ca-file");
  if (cause === "no-ca" && dropped.includes(auth)) {
    const problem =
      `${nameOf(auth)} needs ${ca}, because any CA of the system could otherwise sign an accepted certificate. ` +
      "Name the file of your CA or, to trust all of those CAs, the system's CA bundle";
    return { cause, problem };
  }
  const urls = nameOf(use.prefix === "" ? "listen-client-urls" : "listen-peer-urls");
  const why = {
    "no-tls": `${urls} has no https URL. Add one`,
    "self-signed": `${name("auto-tls")} verifies no certificates. Set ${name("cert-file")}, ${name("key-file")} and ${ca}`,
    "no-ca": `certificates are not requested without ${ca}. Set it`,
  }[cause];
  const names = dropped.map(nameOf).join(" and ");
  return { cause, problem: `${names} would have no effect: ${why}, or remove ${names} to let anyone connect` };
}

/** Returns why no listener verifies certificates against the operator's CA, or undefined if one does. */
function whyUnverified({ isSelfSigned, listensWithTls, hasCa }: TlsUse): DroppedRestriction["cause"] | undefined {
  if (isSelfSigned) return "self-signed";
  if (!listensWithTls) return "no-tls";
  return hasCa ? undefined : "no-ca";
}
