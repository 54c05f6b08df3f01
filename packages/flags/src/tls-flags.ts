/** What the flags of the proxy say of TLS, in a member's terms: towards clients it is a server as a member is, towards members a client. */

import type { FlagReader } from "./flag-reader.ts";
import type { Parsed } from "./go-values.ts";
import { loadTls, OWN_CERTIFICATES, ownTls, type TlsConfig, type TlsFlags, type TlsHost, tlsRules } from "./tls.ts";

export type ProxyTlsHost = TlsHost & {
  /** Of the first certificate in a text of PEM; "" where it has none. */
  readonly commonNameIn: (cert: string) => string;
};

/** A member's flags by those of the proxy. What is not here is at its default. */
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

/** How clients connect; undefined where they do so without TLS. */
export function clientTlsOf(flags: FlagReader, host: TlsHost, listenHost: string): Parsed<TlsConfig | undefined> {
  const values = translated(TOWARDS_CLIENTS, flags);
  const rules = tlsRules(values);
  if ("problem" in rules) return rules;
  const validYears = flags.number("self-signed-cert-validity");
  const makesOwn = flags.isOn("auto-tls");
  if (makesOwn && validYears === 0) return { problem: "--self-signed-cert-validity must be >0 (set to 0)" };
  if (["cert-file", "key-file", "trusted-ca-file"].some((flag) => flags.text(flag) !== "")) {
    return loadTls(values, "", { ...rules.value, ...host, needsPair: true });
  }
  if (!makesOwn) return { value: undefined };
  const folder = `${flags.text("data-dir")}/${OWN_CERTIFICATES}/proxy`;
  const names = listenHost === "" ? [] : [listenHost];
  return { value: ownTls({ folder, names, validYears }, rules.value) };
}

/**
 * How members are dialled; undefined where no flag speaks of it. The certificate may have no common name: a member would take it for the name of a
 * user, and every client of the proxy for that one.
 */
export function memberTlsOf(flags: FlagReader, host: ProxyTlsHost): Parsed<TlsConfig | undefined> {
  const tls = dialTlsOf(flags, host);
  if ("problem" in tls || tls.value?.cert === undefined) return tls;
  const name = host.commonNameIn(tls.value.cert);
  return name === "" ? tls : { problem: `cert has non empty Common Name (${name}): ${tls.value.files.cert}` };
}

/** What --cacert, --cert and --key say, as etcdctl has them too; undefined where none is given. */
export function dialTlsOf(flags: FlagReader, host: TlsHost): Parsed<TlsConfig | undefined> {
  if (Object.values(TOWARDS_MEMBERS).every((flag) => flags.text(flag) === "")) return { value: undefined };
  const values = translated(TOWARDS_MEMBERS, flags);
  const rules = tlsRules(values);
  if ("problem" in rules) return rules;
  return loadTls(values, "", { ...rules.value, ...host, needsPair: false });
}

function translated(names: Readonly<Record<string, string>>, flags: FlagReader): TlsFlags {
  const read = <T>(name: string, get: (own: string) => T, none: T): T => {
    const own = names[name];
    return own === undefined ? none : get(own);
  };
  return {
    text: (name) => read(name, (own) => flags.text(own), ""),
    texts: (name) => read<readonly string[]>(name, (own) => flags.texts(own), []),
    isOn: () => false,
    nameOf: (name) => names[name] ?? name,
  };
}
