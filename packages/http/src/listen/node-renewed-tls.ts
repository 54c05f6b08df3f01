/**
 * Provides the certificates and the revocation list for clients or for peers, and reloads them when their files change.
 * The files can be invalid for a moment, for example when a file is half written or a certificate is replaced before
 * its key. A warning is then logged, and the old contents stay in use.
 */

import { assert } from "@quorate/base";
import { findTlsFault, NO_TEXTS, type OwnCertificate, type TlsConfig, type TlsTexts } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import {
  CertificateRules,
  type CredentialSource,
  type Credentials,
  RenewedFiles,
  type RevokedSerials,
  revokedSerials,
  type Verifiers,
  validityOf,
  weakCas,
  weakIssuerOf,
} from "@quorate/tls";
import { readAutoCertificate } from "./node-auto-tls.ts";

/** The current state of the TLS files for clients or for peers. */
export type TlsFiles = {
  /** Whether a start would accept the files. */
  readonly areUsable: () => boolean;
  /** Returns the revocation list that is in force, if there is one. */
  readonly revoked: () => RevokedSerials | undefined;
};

/** The credentials with which a member accepts connections, and those with which it dials. */
export type RenewedTls = {
  readonly serving: CredentialSource;
  readonly dialling: CredentialSource;
  /** Additional checks of certificates; undefined if there are none. */
  readonly rules: CertificateRules | undefined;
  /** It is absent with auto TLS. */
  readonly files?: TlsFiles | undefined;
};

const KEEPING_OLD = "cannot reload certificates; keeping the old ones";

export function renewedTls(config: TlsConfig, logger: StructuredLogger, verifiers: Verifiers = "clients"): RenewedTls {
  if (config.own !== undefined) return autoTls(config.own);
  const { files } = config;
  warnOfWeakCas(config.ca, files.ca, logger);
  const cas = renewed(config, ["ca"], logger);
  const join = (cert: keyof TlsTexts, key: keyof TlsTexts): JoinedFiles =>
    new JoinedFiles(
      [renewed(config, [cert, key], logger), cas],
      (credentials) => weakChainFault(credentials, { cert: files[cert], ca: files.ca }, verifiers),
      logger,
    );
  const own = join("cert", "key");
  const dialling = config.clientCert === undefined ? own : join("clientCert", "clientKey");
  const list = config.crl === undefined ? undefined : revocations(config, config.crl, logger);
  const all = [...new Set([own, dialling, list])];
  return {
    serving: own.current,
    dialling: dialling.current,
    rules: rulesOf(config, list, logger),
    files: { areUsable: () => all.every((one) => one?.areUsable() ?? true), revoked: () => list?.current() },
  };
}

/**
 * Returns the credentials for auto TLS. Listeners present the stored self-signed certificate. Outgoing connections
 * present no certificate, because peers do not ask for one.
 */
function autoTls(own: OwnCertificate): RenewedTls {
  let stored: Credentials | undefined;
  return {
    serving: () => {
      stored ??= readAutoCertificate(own);
      assert(stored.cert !== "", "ensureAutoCertificate runs before a port is created");
      return stored;
    },
    dialling: () => TRUSTS_NOBODY,
    rules: undefined,
  };
}

/** An empty list of CAs. It is never consulted, because a member with auto TLS verifies no certificates. */
const TRUSTS_NOBODY: Credentials = { ca: "" };

function rulesOf(
  config: TlsConfig,
  list: RenewedFiles<RevokedSerials> | undefined,
  logger: StructuredLogger,
): CertificateRules | undefined {
  const { allowedNames: commonNames, allowedHostnames: hostnames } = config;
  if (commonNames.length + hostnames.length === 0 && list === undefined) return undefined;
  return new CertificateRules({
    revoked: list && (() => list.current()),
    commonNames,
    hostnames,
    onEnded: (remoteAddress, error) =>
      logger.warn("closed a connection whose certificate was revoked", { "remote-addr": remoteAddress, error }),
  });
}

function revocations({ files }: TlsConfig, crl: string, logger: StructuredLogger): RenewedFiles<RevokedSerials> {
  return new RenewedFiles<RevokedSerials>({
    paths: [files.crl],
    first: { texts: [crl], value: revokedSerials(crl) },
    read: ([text = ""]) => revokedSerials(text),
    onRenewed: ({ size }) => logger.info("reloaded the revocation list", { file: files.crl, revoked: size }),
    onFailure: (error) =>
      logger.warn("cannot reload the revocation list; keeping the old one", { file: files.crl, error }),
  });
}

/**
 * Follows the TLS files in `names`, such as a certificate and its key.
 * The files are reloaded together, and only if all of them are valid.
 */
function renewed(config: TlsConfig, names: readonly (keyof TlsTexts)[], logger: StructuredLogger): RenewedFiles<Texts> {
  const given = names.filter((name) => config[name] !== undefined);
  const paths = given.map((name) => config.files[name]);
  const first = given.map((name) => config[name] ?? "");
  return new RenewedFiles<Texts>({
    paths,
    first: { texts: first, value: first },
    read: (texts) => {
      const fault = findTlsFault({ ...NO_TEXTS, ...Object.fromEntries(given.map((name, i) => [name, texts[i]])) });
      if (fault !== undefined) throw new Error(`${config.files[fault.in]} ${fault.what}`);
      return texts;
    },
    onRenewed: (texts) => {
      logger.info("reloaded certificates", { files: paths });
      warnOfWeakCas(texts[given.indexOf("ca")], config.files.ca, logger);
    },
    onFailure: (error) => logger.warn(KEEPING_OLD, { files: paths, error }),
  });
}

type Texts = readonly (string | undefined)[];

/** Joins a certificate and its key with the CAs. It keeps all old files if a weak CA would break their handshakes. */
class JoinedFiles {
  readonly #pair: RenewedFiles<Texts>;
  readonly #cas: RenewedFiles<Texts>;
  /** Returns why the handshakes would fail. */
  readonly #faultOf: (credentials: Credentials) => string | undefined;
  readonly #logger: StructuredLogger;
  /** The newest valid files. They are in use unless they differ from `#used`. */
  #newest: Credentials;
  #used: Credentials;

  constructor(
    [pair, cas]: readonly [RenewedFiles<Texts>, RenewedFiles<Texts>],
    faultOf: (credentials: Credentials) => string | undefined,
    logger: StructuredLogger,
  ) {
    this.#pair = pair;
    this.#cas = cas;
    this.#faultOf = faultOf;
    this.#logger = logger;
    this.#newest = this.#read();
    this.#used = this.#newest;
  }

  readonly current: CredentialSource = () => {
    const next = this.#read();
    const { cert, key, ca } = this.#newest;
    if (next.cert === cert && next.key === key && next.ca === ca) return this.#used;
    this.#newest = next;
    const error = this.#faultOf(next);
    // A member that has started with a weak CA, because it has no peers, loses nothing by the new files.
    if (error === undefined || this.#faultOf(this.#used) !== undefined) this.#used = next;
    else this.#logger.warn(KEEPING_OLD, { error });
    return this.#used;
  };

  areUsable(): boolean {
    return this.current() === this.#newest && this.#pair.areUsable() && this.#cas.areUsable();
  }

  #read(): Credentials {
    const [cert, key] = this.#pair.current();
    return { cert, key, ca: this.#cas.current()[0] };
  }
}

/** Describes the weak CA that makes the handshakes with a certificate fail. Returns undefined if there is none. */
export function weakChainFault(
  { cert, ca }: Credentials,
  paths: { readonly cert: string; readonly ca: string },
  verifiers: Verifiers,
): string | undefined {
  const subject = cert === undefined || ca === undefined ? undefined : weakIssuerOf(cert, ca, verifiers);
  if (subject === undefined) return undefined;
  return `${paths.ca} holds the CA "${subject}" of ${paths.cert}, and its key is too weak for OpenSSL`;
}

function warnOfWeakCas(ca: string | undefined, file: string, logger: StructuredLogger): void {
  for (const one of ca === undefined ? [] : weakCas(ca)) {
    const fields = { file, subject: validityOf(one).subject };
    logger.warn(
      "a trusted CA's key is too weak for OpenSSL, which refuses the certificates that it has signed",
      fields,
    );
  }
}
