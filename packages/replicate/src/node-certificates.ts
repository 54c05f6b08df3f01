/** The certificates of the HTTP transport: reloads their files when they change, and knows when they expire. */
import { readFileSync } from "node:fs";
import { type Logger, messageOf } from "@quorate/base";
import { certificatesFault, parseCertificates, RenewedFiles, readKeyPair, validityOf } from "@quorate/tls";
import { bad } from "./check-options.ts";

type Pem = { readonly cert: string; readonly key: string; readonly ca: string };

/** Returns the certificates in use. `pem` stays the same object until they are renewed. */
export type Certificates = () => { readonly pem: Pem; readonly expiresAt: number };

export function fixedCertificates({ cert, key, ca }: Pem): Certificates {
  const value = withExpiry({ cert, key, ca });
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
    return withExpiry({ ...pair, ca });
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
 */
function withExpiry(pem: Pem): ReturnType<Certificates> {
  // `String` is needed because JavaScript callers may pass Buffers.
  const chain = parseCertificates(String(pem.cert));
  const issuers = parseCertificates(String(pem.ca)).filter((ca) => chain.some((one) => one.verify(ca.publicKey)));
  const ends = chain.map((one) => validityOf(one).validToMs);
  if (issuers.length > 0) ends.push(Math.max(...issuers.map((ca) => validityOf(ca).validToMs)));
  return { pem, expiresAt: Math.min(...ends) };
}
