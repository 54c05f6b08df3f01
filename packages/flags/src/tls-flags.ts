/** Loads the TLS flags of the proxy and of clients. tls.ts knows only a member's flag names, so they are translated. */

import type { FlagValues } from "./flag.ts";
import type { Parsed } from "./go-values.ts";
import { droppedRestriction, termsOf } from "./restrictions.ts";
import { loadTls, OWN_CERTIFICATES, ownTls, type TlsConfig, type TlsFlags, type TlsHost, tlsRules } from "./tls.ts";

export type ProxyTlsHost = TlsHost & {
  /** The common name of the first certificate in a PEM text; "" if it has none. */
  readonly commonNameIn: (cert: string) => string;
};

/** Maps each TLS flag of a member to the proxy's flag with the same purpose. Unlisted flags count as not set. */
const TOWARDS_CLIENTS: Readonly<Record<string, string>> = {
  "cert-file": "cert-file",
  "key-file": "key-file",
  "trusted-ca-file": "trusted-ca-file",
  "client-crl-file": "client-crl-file",
  "cipher-suites": "listen-cipher-suites",
  "tls-min-version": "tls-min-version",
  "tls-max-version": "tls-max-version",
};
const TOWARDS_MEMBERS: Readonly<Record<string, string>> = {
  "cert-file": "cert",
  "key-file": "key",
  "trusted-ca-file": "cacert",
};

/** Loads the TLS settings with which the proxy serves its clients. The value is undefined if it does not use TLS. */
export function clientTlsOf(flags: FlagValues, host: TlsHost, listenHost: string): Parsed<TlsConfig | undefined> {
  const values = translated(TOWARDS_CLIENTS, flags);
  const rules = tlsRules(values);
  if ("problem" in rules) return rules;
  const validYears = flags.number("self-signed-cert-validity");
  const makesOwn = flags.isOn("auto-tls");
  if (makesOwn && validYears === 0) return { problem: "--self-signed-cert-validity must be >0 (set to 0)" };
  const hasFiles = ["cert-file", "key-file", "trusted-ca-file"].some((flag) => flags.text(flag) !== "");
  const dropped = droppedRestriction({
    prefix: "",
    restrictions: termsOf(flags.text("client-crl-file")).length > 0 ? ["client-crl-file"] : [],
    // The proxy has no URL to choose TLS with. A CA file turns it on.
    listensWithTls: true,
    checksOutgoing: false,
    isSelfSigned: makesOwn && !hasFiles,
    hasCa: flags.text("trusted-ca-file") !== "",
  });
  if (dropped !== undefined) return { problem: dropped.problem };
  if (hasFiles) return loadTls(values, "", { ...rules.value, ...host, needsPair: true });
  if (!makesOwn) return { value: undefined };
  const folder = `${flags.text("data-dir")}/${OWN_CERTIFICATES}/proxy`;
  const names = listenHost === "" ? [] : [listenHost];
  return { value: ownTls({ folder, names, validYears }, rules.value) };
}

/**
 * Loads the TLS settings with which the proxy connects to members. The value is undefined if no flag is set. The
 * proxy's certificate must have no common name. A member treats a common name as a user name, so every client of the
 * proxy would get that user's permissions.
 */
export function memberTlsOf(flags: FlagValues, host: ProxyTlsHost): Parsed<TlsConfig | undefined> {
  const tls = dialTlsOf(flags, host);
  if ("problem" in tls || tls.value?.cert === undefined) return tls;
  const name = host.commonNameIn(tls.value.cert);
  return name === "" ? tls : { problem: `cert has non empty Common Name (${name}): ${tls.value.files.cert}` };
}

/** Loads --cacert, --cert and --key, which etcdctl has too; undefined if none is given. */
export function dialTlsOf(flags: FlagValues, host: TlsHost): Parsed<TlsConfig | undefined> {
  if (Object.values(TOWARDS_MEMBERS).every((flag) => flags.text(flag) === "")) return { value: undefined };
  const values = translated(TOWARDS_MEMBERS, flags);
  const rules = tlsRules(values);
  if ("problem" in rules) return rules;
  return loadTls(values, "", { ...rules.value, ...host, needsPair: false });
}

function translated(names: Readonly<Record<string, string>>, flags: FlagValues): TlsFlags {
  const read = <T>(name: string, get: (own: string) => T, none: T): T => {
    const own = names[name];
    return own === undefined ? none : get(own);
  };
  return {
    text: (name) => read(name, (own) => flags.text(own), ""),
    texts: (name) => read<readonly string[]>(name, (own) => flags.texts(own), []),
    nameOf: (name) => names[name] ?? name,
  };
}
