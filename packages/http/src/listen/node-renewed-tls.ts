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

export function renewedTls(config: TlsConfig, logger: StructuredLogger): RenewedTls {
  if (config.own !== undefined) return autoTls(config.own);
  const own = renewed(config, ["cert", "key"], logger);
  const dialling = config.clientCert === undefined ? own : renewed(config, ["clientCert", "clientKey"], logger);
  const authorities = renewed(config, ["ca"], logger);
  const list = config.crl === undefined ? undefined : revocations(config, config.crl, logger);
  const all = [...new Set([own, dialling, authorities, list])];
  return {
    serving: together(own, authorities),
    dialling: together(dialling, authorities),
    rules: rulesOf(config, list, logger),
    files: { areUsable: () => all.every((files) => files?.areUsable() ?? true), revoked: () => list?.current() },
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
    onRenewed: () => logger.info("reloaded certificates", { files: paths }),
    onFailure: (error) => logger.warn("cannot reload certificates; keeping the old ones", { files: paths, error }),
  });
}

type Texts = readonly (string | undefined)[];

function together(pair: RenewedFiles<Texts>, authorities: RenewedFiles<Texts>): CredentialSource {
  let [ofPair, ofAuthorities] = [pair.current(), authorities.current()];
  const join = (): Credentials => ({ cert: ofPair[0], key: ofPair[1], ca: ofAuthorities[0] });
  let joined = join();
  return () => {
    const [newPair, newAuthorities] = [pair.current(), authorities.current()];
    if (newPair !== ofPair || newAuthorities !== ofAuthorities) {
      [ofPair, ofAuthorities] = [newPair, newAuthorities];
      joined = join();
    }
    return joined;
  };
}
