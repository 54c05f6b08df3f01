/** Looks into the files of TLS before they are used, at the start and when they are renewed, so that each fault is told with the file it is in. */
import { createSecureContext } from "node:tls";
import { messageOf } from "@quorate/base";
import { certificatesFault, certificatesIn, readKeyPair, revokedSerials, tlsReason } from "@quorate/tls";
import type { TlsFault, TlsTexts } from "./tls.ts";

/** The first thing that is wrong. */
export function findTlsFault({ cert, key, ca, clientCert, clientKey, crl }: TlsTexts): TlsFault | undefined {
  const own = pairFault(cert, key);
  if (own !== undefined) return own;
  const dialling = pairFault(clientCert, clientKey);
  if (dialling !== undefined) return { ...dialling, in: dialling.in === "cert" ? "clientCert" : "clientKey" };
  const what = ca === undefined ? undefined : authoritiesFault(ca);
  if (what !== undefined) return { in: "ca", what };
  if (crl === undefined) return undefined;
  try {
    revokedSerials(crl);
    return undefined;
  } catch (error) {
    return { in: "crl", what: messageOf(error) };
  }
}

function authoritiesFault(ca: string): string | undefined {
  return certificatesIn(ca).length === 0 ? "holds no certificate: nobody could be trusted" : certificatesFault(ca);
}

function pairFault(cert: string | undefined, key: string | undefined): TlsFault | undefined {
  if (cert === undefined || key === undefined) return undefined;
  const pair = readKeyPair(cert, key);
  if ("fault" in pair) return { in: pair.in, what: pair.fault };
  try {
    createSecureContext(pair);
  } catch (error) {
    // Keys that are too short, digests that are too weak.
    return { in: "cert", what: `cannot be used: ${tlsReason(error as Error)}` };
  }
  return undefined;
}
