/**
 * Reads and validates TLS files, both at startup and on renewal. Checking the files before they are used lets each
 * error name the file at fault.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { messageOf } from "@quorate/base";
import { certificatesFault, certificatesIn, commonNameOf, readKeyPair, revokedSerials, tlsReason } from "@quorate/tls";
import type { TlsFault, TlsTexts } from "./tls.ts";
import type { ProxyTlsHost } from "./tls-flags.ts";

export const nodeTlsHost: ProxyTlsHost = {
  readFile: (path) => readFileSync(path, "latin1"),
  findTlsFault,
  commonNameIn: (text) => {
    const [first] = certificatesIn(text);
    return first === undefined ? "" : (commonNameOf(new X509Certificate(first).toLegacyObject().subject) ?? "");
  },
};

/** Validates the certificates, keys, CAs and revocation list, and returns the first error. */
export function findTlsFault({ cert, key, ca, clientCert, clientKey, crl }: TlsTexts): TlsFault | undefined {
  const own = pairFault(cert, key);
  if (own !== undefined) return own;
  const dialing = pairFault(clientCert, clientKey);
  if (dialing !== undefined) return { ...dialing, in: dialing.in === "cert" ? "clientCert" : "clientKey" };
  const what = ca === undefined ? undefined : caFault(ca);
  if (what !== undefined) return { in: "ca", what };
  if (crl === undefined) return undefined;
  try {
    revokedSerials(crl);
    return undefined;
  } catch (error) {
    return { in: "crl", what: messageOf(error) };
  }
}

function caFault(ca: string): string | undefined {
  return certificatesIn(ca).length === 0 ? "holds no certificate" : certificatesFault(ca);
}

function pairFault(cert: string | undefined, key: string | undefined): TlsFault | undefined {
  if (cert === undefined || key === undefined) return undefined;
  const pair = readKeyPair(cert, key);
  if ("fault" in pair) return { in: pair.in, what: pair.fault };
  try {
    createSecureContext(pair);
  } catch (error) {
    // OpenSSL refuses, for example, a key that is too short or a weak digest.
    return { in: "cert", what: `cannot be used: ${tlsReason(error as Error)}` };
  }
  return undefined;
}
