/**
 * Builds the TLS alert for a client whose certificate is rejected. node:tls verifies certificates only after the
 * handshake, and then closes the connection without an alert. The client would see only EOF. So we build the alert
 * ourselves, as a TLS 1.3 record that is encrypted with the connection's secret (RFC 8446, 5.2 and 7.3). The record
 * must be sent after OpenSSL's own records.
 */
import { createCipheriv, createHmac } from "node:crypto";

const APPLICATION_DATA = 23;
const ALERT = 21;
const FATAL = 2;
const IV_BYTES = 12;
const TAG_BYTES = 16;

type Suite = {
  readonly hash: string;
  readonly cipher: "aes-128-gcm" | "aes-256-gcm" | "chacha20-poly1305";
  readonly keyBytes: number;
};

const SUITES: ReadonlyMap<string, Suite> = new Map([
  ["TLS_AES_128_GCM_SHA256", { hash: "sha256", cipher: "aes-128-gcm", keyBytes: 16 }],
  ["TLS_AES_256_GCM_SHA384", { hash: "sha384", cipher: "aes-256-gcm", keyBytes: 32 }],
  ["TLS_CHACHA20_POLY1305_SHA256", { hash: "sha256", cipher: "chacha20-poly1305", keyBytes: 32 }],
]);

export type AlertKeys = {
  /** The cipher suite's standard name. */
  readonly suite: string;
  /** The server's first application traffic secret. */
  readonly secret: Uint8Array;
  /** The number of records that were already encrypted with `secret`. */
  readonly sequence: number;
};

/** An encrypted fatal alert; undefined for an unknown cipher suite. */
export function sealAlert(alert: number, { suite, secret, sequence }: AlertKeys): Uint8Array | undefined {
  const found = SUITES.get(suite);
  if (found === undefined) return undefined;
  const { hash, cipher, keyBytes } = found;
  const key = expandLabel(hash, secret, "key", keyBytes);
  const nonce = expandLabel(hash, secret, "iv", IV_BYTES);
  nonce[IV_BYTES - 1] = (nonce[IV_BYTES - 1] ?? 0) ^ sequence;
  const content = new Uint8Array([FATAL, alert, ALERT]);
  const header = new Uint8Array([APPLICATION_DATA, 3, 3, 0, content.length + TAG_BYTES]);
  // The cast only selects a TypeScript overload. All three ciphers support the calls below.
  const sealing = createCipheriv(cipher as "aes-256-gcm", key, nonce, { authTagLength: TAG_BYTES });
  sealing.setAAD(header, { plaintextLength: content.length });
  return Buffer.concat([header, sealing.update(content), sealing.final(), sealing.getAuthTag()]);
}

/** HKDF-Expand-Label with an empty context, for at most one block of the hash. */
function expandLabel(hash: string, secret: Uint8Array, label: string, bytes: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.concat([new Uint8Array([0, bytes, name.length]), name, new Uint8Array([0, 1])]);
  return createHmac(hash, secret).update(info).digest().subarray(0, bytes);
}
