/** Validates JWT keys at start as etcd does: they must fit the signing method and match each other. */
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import type { JwtTokens, SignMethod } from "./auth.ts";

type KeyRule = { readonly type: string; readonly called: string; readonly curve?: string; readonly minBits?: number };

/** Go, and therefore etcd, rejects shorter RSA keys. */
const MIN_RSA_BITS = 1_024;
/** PSS needs space for the hash, a salt of the same length and two bytes (RFC 8017, 9.1.1). */
const MIN_PS512_BITS = 1_034;

/** The key that a method requires; undefined if any secret will do. */
function ruleOf(method: SignMethod): KeyRule | undefined {
  switch (method) {
    case "HS256":
    case "HS384":
    case "HS512":
      return undefined;
    case "ES256":
      return { type: "ec", called: "ECDSA", curve: "prime256v1" };
    case "ES384":
      return { type: "ec", called: "ECDSA", curve: "secp384r1" };
    case "ES512":
      return { type: "ec", called: "ECDSA", curve: "secp521r1" };
    case "EdDSA":
      return { type: "ed25519", called: "Ed25519" };
    default:
      return { type: "rsa", called: "RSA", minBits: method === "PS512" ? MIN_PS512_BITS : MIN_RSA_BITS };
  }
}

/** Checks the JWT keys, and returns the first error message, if any. */
export function findKeyFault({ signMethod, publicKey = "", privateKey = "" }: JwtTokens): string | undefined {
  const rule = ruleOf(signMethod);
  const isMissing = privateKey === "" && (rule === undefined || publicKey === "");
  if (isMissing) return "auth: missing key data";
  if (rule === undefined) return undefined;
  const own = privateKey === "" ? undefined : read("priv-key", () => createPrivateKey(privateKey), rule);
  if (typeof own === "string") return own;
  const other = publicKey === "" ? undefined : read("pub-key", () => publicKeyIn(publicKey), rule);
  if (typeof other === "string") return other;
  if (own === undefined || other === undefined || createPublicKey(own).equals(other)) return undefined;
  return "auth: public and private keys don't match";
}

/** Reads a public key or a certificate. Rejects a private key, although Node could derive a public one from it. */
function publicKeyIn(text: string): KeyObject {
  if (text.includes("PRIVATE KEY-----")) throw new Error("it contains a private key");
  return createPublicKey(text);
}

/** Returns the key, or an error message. */
function read(
  option: string,
  readKey: () => KeyObject,
  { type, called, curve, minBits = 0 }: KeyRule,
): KeyObject | string {
  let key: KeyObject;
  try {
    key = readKey();
  } catch (error) {
    return `auth: the file of ${option} contains no readable key: ${(error as Error).message}`;
  }
  if (key.asymmetricKeyType !== type) return `auth: the key of ${option} is not a valid ${called} key`;
  const { namedCurve, modulusLength: bits = 0 } = key.asymmetricKeyDetails ?? {};
  if (bits < minBits)
    return `auth: the key of ${option} has ${bits} bits, and the sign-method needs at least ${minBits}`;
  if (curve === undefined || namedCurve === curve) return key;
  return `auth: the key of ${option} is on the curve ${namedCurve}, and the sign-method needs ${curve}`;
}
