/** Creates a self-signed certificate, which provides encryption but no authentication. */
import { randomBytes } from "node:crypto";
import { newEcPair, signCertificate } from "./node-certificate.ts";
import type { KeyPair } from "./node-key-pair.ts";

const SERIAL_BYTES = 16;
/** Clocks of others may be behind ours. */
const EARLIER_MS = 3_600_000;

/** @param names the host names and IP addresses of its owner. */
export function selfSignedPair(organization: string, names: readonly string[], untilMs: number): KeyPair {
  const { publicKey, privateKey } = newEcPair();
  const holder = { organization };
  const terms = {
    serial: randomBytes(SERIAL_BYTES),
    issuer: holder,
    subject: holder,
    publicKey,
    fromMs: Date.now() - EARLIER_MS,
    untilMs,
    isAuthority: false,
    names,
    purposes: ["server", "client"],
  } as const;
  return {
    cert: signCertificate(terms, privateKey),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}
