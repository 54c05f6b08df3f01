/** JSON Web Tokens as etcd makes them: signed, with the user's name and the revision of users and roles at which they logged in. */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import type { SignedTokens } from "@quorate/api";
import { bytesFromLatin1 } from "@quorate/base";
import type { Caller } from "@quorate/host";
import type { JwtTokens } from "../config/auth.ts";

/** Tokens that were verified lately: a client sends the same one with each of its calls. */
const MAX_KNOWN = 1_024;

type Known = { readonly caller: Caller; readonly expiryMs: number };

export class NodeSignedTokens implements SignedTokens {
  readonly #options: JwtTokens;
  readonly #signing: KeyObject | undefined;
  readonly #verifying: KeyObject;
  /** Most members have no use for it, and its many modules take their time. */
  readonly #jose = import("jose");
  readonly #known = new Map<string, Known>();

  /** @param options whose keys the configuration has found to be fit. */
  constructor(options: JwtTokens) {
    this.#options = options;
    const { signMethod, publicKey, privateKey = "" } = options;
    const isSecret = signMethod.startsWith("HS");
    const readPrivate = (key: string): KeyObject =>
      isSecret ? createSecretKey(bytesFromLatin1(key)) : createPrivateKey(key);
    this.#signing = privateKey === "" ? undefined : readPrivate(privateKey);
    this.#verifying = isSecret ? readPrivate(privateKey) : createPublicKey(publicKey ?? privateKey);
  }

  sign(caller: Caller, done: (token: string | undefined) => void): void {
    if (this.#signing === undefined) return done(undefined);
    this.#write(caller, this.#signing).then(done, () => done(undefined));
  }

  verify(token: string, done: (caller: Caller | undefined) => void): void {
    const known = this.#known.get(token);
    if (known !== undefined && known.expiryMs > Date.now()) return done(known.caller);
    this.#known.delete(token);
    this.#read(token).then(
      (found) => {
        if (found !== undefined) this.#remember(token, found);
        done(found?.caller);
      },
      async (error: unknown) => {
        const { errors } = await this.#jose;
        if (!(error instanceof errors.JOSEError)) throw error;
        done(undefined);
      },
    );
  }

  async #write({ user: username, authRevision: revision }: Caller, key: KeyObject): Promise<string> {
    const { SignJWT } = await this.#jose;
    const { signMethod: alg, ttlMs } = this.#options;
    return new SignJWT({ username, revision })
      .setProtectedHeader({ alg, typ: "JWT" })
      .setExpirationTime(new Date(Date.now() + ttlMs))
      .sign(key);
  }

  async #read(token: string): Promise<Known | undefined> {
    const { jwtVerify } = await this.#jose;
    const { payload } = await jwtVerify(token, this.#verifying, { algorithms: [this.#options.signMethod] });
    const { username: user, revision: authRevision, exp } = payload;
    if (typeof user !== "string" || typeof authRevision !== "number") return undefined;
    return { caller: { user, authRevision }, expiryMs: exp === undefined ? Number.POSITIVE_INFINITY : exp * 1_000 };
  }

  #remember(token: string, known: Known): void {
    const oldest = this.#known.keys().next().value;
    if (this.#known.size >= MAX_KNOWN && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(token, known);
  }
}
