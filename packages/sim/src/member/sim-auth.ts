/**
 * The auth ports of a simulated process: password hashes and signed tokens in plain text. Like bcrypt and JWT they take
 * time, so that users and roles can change meanwhile, and no two hashes of a password are equal.
 */
import type { AuthDeps, SignedTokens } from "@quorate/api";
import { bytesFromLatin1, type Cancel, latin1FromBytes, type Prng } from "@quorate/base";
import { type Requester, SimpleTokens } from "@quorate/machine";
import type { MemberSettings } from "../plan/plan.ts";
import type { MemberClock } from "../world/member-clock.ts";

const MAX_HASH_MS = 150;
const MAX_SIGNATURE_MS = 5;
const TOKEN_TTL_MS = { simple: 300_000, shortLived: 1_000 };

export type AuthPorts = AuthDeps & { readonly signedTokens: SignedTokens | undefined };

export function authPorts(clock: MemberClock, random: Prng, { tokens }: MemberSettings): AuthPorts {
  const within = (ms: number, run: () => void): Cancel => clock.after(random.below(ms), run);
  const signed: SignedTokens = {
    sign: (caller, done) => void within(MAX_SIGNATURE_MS, () => done(JSON.stringify(caller))),
    verify: (token, done) => void within(MAX_SIGNATURE_MS, () => done(JSON.parse(token) as Requester)),
  };
  return {
    passwords: {
      hash: (password, done) => within(MAX_HASH_MS, () => done(bytesFromLatin1(`${random.uint32()}$${password}`))),
      verify: (password, hash, done) => within(MAX_HASH_MS, () => done(hash !== undefined && isHashOf(hash, password))),
    },
    newSecret: () => random.uint32().toString(36),
    signedTokens: tokens === "signed" ? signed : undefined,
  };
}

export function isHashOf(hash: Uint8Array, password: string): boolean {
  return latin1FromBytes(hash).endsWith(`$${password}`);
}

/** The token table of a new process; undefined if tokens are signed. */
export function newTokens({ tokens = "simple" }: MemberSettings): SimpleTokens | undefined {
  return tokens === "signed" ? undefined : new SimpleTokens(TOKEN_TTL_MS[tokens]);
}
