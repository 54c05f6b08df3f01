/**
 * The certificates of one side, clients or peers, as their files hold them now, and the list of those that are revoked. New ones that are no good are told
 * of, and the old ones go on: so it is while a certificate is there already and its key is not, or a file is half written.
 */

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
import { ownCertificate } from "./node-auto-tls.ts";

/** What a member shows and trusts where others come to it, and where it goes to them. */
export type RenewedTls = {
  readonly serving: CredentialSource;
  readonly dialling: CredentialSource;
  /** What certificates have to be besides; undefined where nothing more is asked of them. */
  readonly rules: CertificateRules | undefined;
};

export function renewedTls(config: TlsConfig, logger: StructuredLogger): RenewedTls {
  if (config.own !== undefined) return madeTls(config.own, logger);
  const own = renewed(config, ["cert", "key"], logger);
  const dialling = config.clientCert === undefined ? own : renewed(config, ["clientCert", "clientKey"], logger);
  const authorities = renewed(config, ["ca"], logger);
  return {
    serving: together(own, authorities),
    dialling: together(dialling, authorities),
    rules: rulesOf(config, logger),
  };
}

/** A certificate that the member makes itself, at the first look: by then the data directory is its own. Who is dialled asks for none. */
function madeTls(own: OwnCertificate, logger: StructuredLogger): RenewedTls {
  let made: Credentials | undefined;
  return {
    serving: () => {
      made ??= ownCertificate(own, logger);
      return made;
    },
    dialling: () => TRUSTS_NOBODY,
    rules: undefined,
  };
}

/** It is not asked either: whoever has a certificate of its own making looks at no other. */
const TRUSTS_NOBODY: Credentials = { ca: "" };

function rulesOf(config: TlsConfig, logger: StructuredLogger): CertificateRules | undefined {
  const { allowedNames: commonNames, allowedHostnames: hostnames, crl } = config;
  if (commonNames.length + hostnames.length === 0 && crl === undefined) return undefined;
  return new CertificateRules({
    revoked: crl === undefined ? undefined : revocations(config, crl, logger),
    commonNames,
    hostnames,
    onEnded: (remoteAddress, error) =>
      logger.warn("closed a connection whose certificate was revoked", { "remote-addr": remoteAddress, error }),
  });
}

function revocations({ files }: TlsConfig, crl: string, logger: StructuredLogger): () => RevokedSerials {
  const list = new RenewedFiles<RevokedSerials>({
    paths: [files.crl],
    first: { texts: [crl], value: revokedSerials(crl) },
    read: ([text = ""]) => revokedSerials(text),
    onRenewed: ({ size }) =>
      logger.info("uses a renewed revocation list from now on", { file: files.crl, revoked: size }),
    onFailure: (error) =>
      logger.warn("cannot use a renewed revocation list yet; the old one goes on", { file: files.crl, error }),
  });
  return () => list.current();
}

/** Files that belong together: they change together, or not yet. */
function renewed(config: TlsConfig, names: readonly (keyof TlsTexts)[], logger: StructuredLogger): () => Texts {
  const given = names.filter((name) => config[name] !== undefined);
  const paths = given.map((name) => config.files[name]);
  const first = given.map((name) => config[name] ?? "");
  const files = new RenewedFiles<Texts>({
    paths,
    first: { texts: first, value: first },
    read: (texts) => {
      const fault = findTlsFault({ ...NO_TEXTS, ...Object.fromEntries(given.map((name, i) => [name, texts[i]])) });
      if (fault !== undefined) throw new Error(`${config.files[fault.in]} ${fault.what}`);
      return texts;
    },
    onRenewed: () => logger.info("uses renewed certificates from now on", { files: paths }),
    onFailure: (error) =>
      logger.warn("cannot use renewed certificates yet; the old ones go on", { files: paths, error }),
  });
  return () => files.current();
}

type Texts = readonly (string | undefined)[];

function together(pair: () => Texts, authorities: () => Texts): CredentialSource {
  let [ofPair, ofAuthorities] = [pair(), authorities()];
  const join = (): Credentials => ({ cert: ofPair[0], key: ofPair[1], ca: ofAuthorities[0] });
  let joined = join();
  return () => {
    const [newPair, newAuthorities] = [pair(), authorities()];
    if (newPair !== ofPair || newAuthorities !== ofAuthorities) {
      [ofPair, ofAuthorities] = [newPair, newAuthorities];
      joined = join();
    }
    return joined;
  };
}
