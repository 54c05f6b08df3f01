/**
 * Signs and verifies JSON Web Tokens (RFC 7518, section 3; RFC 8037) with node:crypto. JWT libraries refuse RSA keys
 * below 2048 bits, which etcd accepts and existing clusters use. Asymmetric operations run in the thread pool.
 */
import { constants, createHmac, type KeyObject, sign, timingSafeEqual, verify } from "node:crypto";
import { promisify } from "node:util";
import type { SignMethod } from "../config/auth.ts";

/** @throws if the key does not fit the method. */
export async function signatureOf(method: SignMethod, key: KeyObject, data: Buffer): Promise<Buffer> {
  const hash = hashOf(method);
  if (key.type === "secret") return createHmac(`${hash}`, key).update(data).digest();
  return promisify(sign)(hash, data, { key, ...encodingOf(method, constants.RSA_PSS_SALTLEN_DIGEST) });
}

/** @throws for some malformed signatures. */
export async function isSignatureOf(
  method: SignMethod,
  key: KeyObject,
  data: Buffer,
  signature: Buffer,
): Promise<boolean> {
  if (key.type === "secret") {
    const expected = await signatureOf(method, key, data);
    return expected.length === signature.length && timingSafeEqual(expected, signature);
  }
  // etcd accepts a salt of any length.
  const encoding = encodingOf(method, constants.RSA_PSS_SALTLEN_AUTO);
  return promisify(verify)(hashOf(method), data, { key, ...encoding }, signature);
}

function hashOf(method: SignMethod): string | null {
  return method === "EdDSA" ? null : `sha${method.slice(2)}`;
}

type Encoding = { readonly padding?: number; readonly saltLength?: number; readonly dsaEncoding?: "ieee-p1363" };

function encodingOf(method: SignMethod, saltLength: number): Encoding {
  if (method.startsWith("PS")) return { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
  return method.startsWith("ES") ? { dsaEncoding: "ieee-p1363" } : {};
}
