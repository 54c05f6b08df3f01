/** Parses a certificate and its key from one or two files into a form that OpenSSL reads, or reports the problem. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { certificatesIn, isTruncated, type PemBlock, privateKeyIn } from "./pem.ts";

export type KeyPair = { readonly cert: string; readonly key: string };

/** Why a certificate or key is unusable. `fault` follows the file's name in a message, as in "is truncated". */
export type KeyPairFault = { readonly in: "cert" | "key"; readonly fault: string };

/** Parses a certificate chain and its key. The certificate that matches the key is moved to the front of the chain. */
export function readKeyPair(cert: string, key: string): KeyPair | KeyPairFault {
  const chain = certificatesIn(cert);
  const fault = chain.length === 0 ? missingBlockError(cert, "certificate") : certificatesFault(cert);
  if (fault !== undefined) return { in: "cert", fault };
  const block = privateKeyIn(key);
  if (block === undefined) return { in: "key", fault: missingBlockError(key, "private key") };
  if (block.isEncrypted) return { in: "key", fault: "is encrypted: password-protected keys are not supported" };
  const secret = keyOf(block);
  if (secret === undefined) return { in: "key", fault: "holds a damaged private key" };
  const own = chain.find((one) => new X509Certificate(one).checkPrivateKey(secret));
  if (own === undefined) return { in: "key", fault: "holds a private key that does not belong to the certificate" };
  return {
    cert: [own, ...chain.filter((one) => one !== own)].join("\n"),
    key: secret.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

/** What is wrong with the certificates in a text; undefined if all are readable. */
export function certificatesFault(text: string): string | undefined {
  for (const certificate of certificatesIn(text)) {
    try {
      void new X509Certificate(certificate);
    } catch (error) {
      return `holds a damaged certificate: ${(error as Error).message}`;
    }
  }
  return isTruncated(text) ? "is truncated: a PEM block has no END line" : undefined;
}

/** Parses a private key by trying each format, because Go programs accept and write keys with the wrong PEM label. */
function keyOf({ base64 }: PemBlock): KeyObject | undefined {
  const der = Buffer.from(base64, "base64");
  for (const type of ["pkcs8", "sec1", "pkcs1"] as const) {
    try {
      return createPrivateKey({ key: der, format: "der", type });
    } catch {
      // Tries the next format.
    }
  }
  return undefined;
}

function missingBlockError(text: string, wanted: "certificate" | "private key"): string {
  if (isTruncated(text)) return `is truncated: it holds no complete ${wanted}`;
  const [isOther, other] =
    wanted === "certificate"
      ? [privateKeyIn(text) !== undefined, "private key"]
      : [certificatesIn(text).length > 0, "certificate"];
  return isOther ? `holds a ${other} and no ${wanted}: files may be swapped` : `holds no ${wanted}`;
}
