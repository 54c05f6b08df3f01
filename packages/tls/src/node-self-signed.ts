/** Creates a self-signed certificate, which provides encryption but no authentication. */
import { BACKDATE_MS, newEcPair, newSerial, privateKeyPem, signCertificate } from "./node-certificate.ts";
import type { KeyPair } from "./node-key-pair.ts";

/** @param names the host names and IP addresses of its owner. */
export function selfSignedPair(organization: string, names: readonly string[], untilMs: number): KeyPair {
  const { publicKey, privateKey } = newEcPair();
  const holder = { organization };
  const terms = {
    serial: newSerial(),
    issuer: holder,
    subject: holder,
    publicKey,
    fromMs: Date.now() - BACKDATE_MS,
    untilMs,
    isAuthority: false,
    names,
    purposes: ["server", "client"],
  } as const;
  return {
    cert: signCertificate(terms, privateKey),
    key: privateKeyPem(privateKey),
  };
}
