/**
 * JSON Web Tokens in etcd's format: signed, with the user's name and the auth revision at login. Quorate's tokens also
 * carry a stamp of the password, which etcd ignores. No token, however malformed, causes an exception.
 */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import type { SignedTokens } from "@quorate/api";
import { bytesFromLatin1 } from "@quorate/base";
import type { Requester } from "@quorate/machine";
import type { JwtTokens } from "../config/auth.ts";
import { isSignatureOf, signatureOf } from "./node-jws.ts";

/** How many verified tokens are cached. The cache pays off because a client sends the same token with every call. */
const MAX_KNOWN = 1_024;
const MS = 1_000;
const THREE_PARTS = /^([\w-]+)\.([\w-]+)\.([\w-]+)$/;

type Known = { readonly caller: Requester; readonly expiryMs: number };
type Fields = Readonly<Record<string, unknown>>;

export class NodeSignedTokens implements SignedTokens {
  readonly #options: JwtTokens;
  readonly #signing: KeyObject | undefined;
  readonly #verifying: KeyObject;
  readonly #known = new Map<string, Known>();

  /** @param options the JWT settings. Their keys were already validated when the configuration was read. */
  constructor(options: JwtTokens) {
    this.#options = options;
    const { signMethod, publicKey, privateKey = "" } = options;
    const isSecret = signMethod.startsWith("HS");
    const readPrivate = (key: string): KeyObject =>
      isSecret ? createSecretKey(bytesFromLatin1(key)) : createPrivateKey(key);
    this.#signing = privateKey === "" ? undefined : readPrivate(privateKey);
    this.#verifying = isSecret ? readPrivate(privateKey) : createPublicKey(publicKey ?? privateKey);
  }

  sign(caller: Requester, done: (token: string | undefined) => void): void {
    if (this.#signing === undefined) return done(undefined);
    this.#write(caller, this.#signing).then(done, () => done(undefined));
  }

  verify(token: string, done: (caller: Requester | undefined) => void): void {
    const known = this.#known.get(token);
    if (known !== undefined && known.expiryMs > Date.now()) return done(known.caller);
    this.#known.delete(token);
    this.#read(token).then(
      (found) => {
        if (found !== undefined) this.#remember(token, found);
        done(found?.caller);
      },
      () => done(undefined),
    );
  }

  async #write({ user, authRevision, passwordStamp }: Requester, key: KeyObject): Promise<string> {
    const { signMethod: alg, ttlMs } = this.#options;
    const exp = Math.floor((Date.now() + ttlMs) / MS);
    const claims = { username: user, revision: authRevision, exp, password_stamp: passwordStamp };
    const signed = `${encodePart({ alg, typ: "JWT" })}.${encodePart(claims)}`;
    const signature = await signatureOf(alg, key, Buffer.from(signed));
    return `${signed}.${signature.toString("base64url")}`;
  }

  /**
   * Verifies a token's signature with the configured method, and only then parses its claims.
   * @throws for some invalid tokens.
   */
  async #read(token: string): Promise<Known | undefined> {
    const { signMethod } = this.#options;
    const [, header, claims, signature] = THREE_PARTS.exec(token) ?? [];
    if (header === undefined || claims === undefined || signature === undefined) return undefined;
    const signed = Buffer.from(`${header}.${claims}`);
    if (!(await isSignatureOf(signMethod, this.#verifying, signed, Buffer.from(signature, "base64url"))))
      return undefined;
    const { alg } = decodePart(header);
    return alg === signMethod ? knownOf(decodePart(claims), Date.now()) : undefined;
  }

  #remember(token: string, known: Known): void {
    const oldest = this.#known.keys().next().value;
    if (this.#known.size >= MAX_KNOWN && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(token, known);
  }
}

function encodePart(fields: Fields): string {
  return Buffer.from(JSON.stringify(fields)).toString("base64url");
}

function decodePart(part: string): Fields {
  return { ...(JSON.parse(Buffer.from(part, "base64url").toString()) as Fields) };
}

/** Undefined unless the claims name a user and are valid now. */
function knownOf(claims: Fields, nowMs: number): Known | undefined {
  const { username: user, revision, password_stamp: passwordStamp, exp = Number.POSITIVE_INFINITY, nbf = 0 } = claims;
  if (typeof user !== "string" || typeof revision !== "number" || revision < 0) return undefined;
  if (typeof exp !== "number" || typeof nbf !== "number" || nowMs >= exp * MS || nowMs < nbf * MS) return undefined;
  // Another issuer may have written any number, but a log entry can hold only a safe integer.
  const authRevision = Math.min(Math.floor(revision), Number.MAX_SAFE_INTEGER);
  const caller = typeof passwordStamp === "number" ? { user, authRevision, passwordStamp } : { user, authRevision };
  return { caller, expiryMs: exp * MS };
}
