/** The certificates of the HTTP transport: reloads their files when they change, and knows when they expire. */
import { readFileSync } from "node:fs";
import { type Logger, messageOf } from "@quorate/base";
import {
  certificatesFault,
  parseCertificates,
  RenewedFiles,
  readKeyPair,
  validityOf,
  weakIssuerOf,
} from "@quorate/tls";
import { bad } from "../check-options.ts";

type Pem = { readonly cert: string; readonly key: string; readonly ca: string };

/** Returns the certificates in use. `pem` stays the same object until they are renewed. */
export type Certificates = () => { readonly pem: Pem; readonly expiresAt: number };

export function fixedCertificates({ cert, key, ca }: Pem, logger: Logger): Certificates {
  const value = examine({ cert, key, ca }, logger);
  return () => value;
}

/**
 * Loads certificates from files, and reloads them when they change. If the new files are unusable, for example because
 * the key is not written yet, the previous certificates stay in use.
 */
export function certificateFiles(files: Pem, logger: Logger): Certificates {
  const paths = [files.cert, files.key, files.ca];
  const read = ([cert = "", key = "", ca = ""]: readonly string[]): ReturnType<Certificates> => {
    const pair = readKeyPair(cert, key);
    if ("fault" in pair) throw new Error(`${files[pair.in]} ${pair.fault}`);
    const fault = parseCertificates(ca).length === 0 ? "holds no certificate" : certificatesFault(ca);
    if (fault !== undefined) throw new Error(`${files.ca} ${fault}`);
    return examine({ ...pair, ca }, logger);
  };
  try {
    const texts = paths.map((path) => readFileSync(path, "latin1"));
    const renewed = new RenewedFiles({
      paths,
      first: { texts, value: read(texts) },
      read,
      onRenewed: () => logger.info(`reloaded the certificates of ${files.cert} and ${files.ca}`),
      onFailure: (why) => logger.warn(`the previous certificates stay in use: ${why}`),
    });
    return () => renewed.current();
  } catch (error) {
    throw bad(`tlsFiles cannot be used: ${messageOf(error)}`);
  }
}

/**
 * Adds the time at which the certificate chain or its CA expires. During a CA rotation, the CA file holds several CAs.
 * Only the CAs that issued this chain count.
 *
 * A doubtful certificate gets a warning, but is used: the peers decide, and may have other CAs or another time.
 */
function examine(pem: Pem, logger: Logger): ReturnType<Certificates> {
  // `String` is needed because JavaScript callers may pass Buffers.
  const chain = parseCertificates(String(pem.cert));
  const issuers = parseCertificates(String(pem.ca)).filter((ca) => chain.some((one) => one.verify(ca.publicKey)));
  const ends = chain.map((one) => validityOf(one).validToMs);
  if (issuers.length > 0) ends.push(Math.max(...issuers.map((ca) => validityOf(ca).validToMs)));
  const expiresAt = Math.min(...ends);
  const validAt = Math.max(...chain.map((one) => validityOf(one).validFromMs));
  const warn = (problem: string): void =>
    logger.warn(`this replica's certificate ${problem}, so peers may refuse new connections`);
  if (issuers.length === 0) warn("was not issued by any of the configured CAs");
  const weak = weakIssuerOf(String(pem.cert), String(pem.ca), "peers");
  if (weak !== undefined) warn(`is from the CA "${weak}", whose key is too weak for OpenSSL`);
  if (expiresAt < Date.now()) warn(`or its CA expired at ${new Date(expiresAt).toISOString()}`);
  if (validAt > Date.now()) warn(`is not valid before ${new Date(validAt).toISOString()}`);
  return { pem, expiresAt };
}
