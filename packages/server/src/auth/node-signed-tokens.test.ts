import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync } from "node:crypto";
import { describe, it } from "node:test";
import { NodeSignedTokens } from "./node-signed-tokens.ts";

const TTL_MS = 60_000;
const ALICE = { user: "alice", authRevision: 7, passwordStamp: 99 };
const encoding = {
  publicKeyEncoding: { type: "spki", format: "pem" },
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
};
const ec = generateKeyPairSync("ec", { namedCurve: "P-256", ...encoding });
const rsa = generateKeyPairSync("rsa", { modulusLength: 2048, ...encoding });
const shortRsa = generateKeyPairSync("rsa", { modulusLength: 1024, ...encoding });
const ed = generateKeyPairSync("ed25519", encoding);

const tokensOf = (signMethod, keys, ttlMs = TTL_MS) =>
  new NodeSignedTokens({ kind: "jwt", signMethod, ...keys, ttlMs });
const sign = (tokens, caller = ALICE) => new Promise((done) => tokens.sign(caller, done));
const verify = (tokens, token) => new Promise((done) => tokens.verify(token, done));

/** As another issuer would make it, with the secret "kkk...". */
function signed(claims, alg = "HS256") {
  const parts = [{ alg }, claims].map((part) => Buffer.from(`${JSON.stringify(part)}`).toString("base64url")).join(".");
  return `${parts}.${createHmac("sha256", "k".repeat(32)).update(parts).digest("base64url")}`;
}

describe("server/auth/node-signed-tokens", () => {
  for (const [method, keys] of [
    ["ES256", ec],
    ["RS256", rsa],
    ["PS512", rsa],
    ["RS512", shortRsa],
    ["PS384", shortRsa],
    ["EdDSA", ed],
    ["HS256", { privateKey: "\xff a secret of any bytes, and long enough for its hash \x00" }],
  ]) {
    it(`signs with ${method}, and verifies its own tokens repeatedly`, async () => {
      const tokens = tokensOf(method, keys);
      const token = await sign(tokens);
      assert.deepEqual(await verify(tokens, token), ALICE);
      assert.deepEqual(await verify(tokens, token), ALICE);
      const other = tokensOf(method, keys);
      assert.deepEqual(await verify(other, token), ALICE);
      const unsigned = token.slice(0, token.lastIndexOf("."));
      for (const signature of [`${token.slice(unsigned.length + 1, -6)}AAAAAA`, "", "A", "_".repeat(5_000), "\u00e9"])
        assert.equal(await verify(other, `${unsigned}.${signature}`), undefined);
    });
  }

  it("verifies without a private key, and signs nothing", async () => {
    const token = await sign(tokensOf("ES256", ec));
    const reader = tokensOf("ES256", { publicKey: ec.publicKey });
    assert.deepEqual(await verify(reader, token), ALICE);
    assert.equal(await sign(reader), undefined);
  });

  it("turns any revision of another issuer into one that a log entry can hold", async () => {
    const tokens = tokensOf("HS256", { privateKey: "k".repeat(32) });
    const revisionOf = async (revision) => (await verify(tokens, signed({ username: "a", revision }))).authRevision;
    assert.deepEqual([await revisionOf(7.5), await revisionOf(2 ** 64)], [7, Number.MAX_SAFE_INTEGER]);
  });

  it("rejects tokens that are expired, wrongly signed, or without a user", async () => {
    const tokens = tokensOf("HS256", { privateKey: "k".repeat(32) });
    const none = `${Buffer.from('{"alg":"none"}').toString("base64url")}.${Buffer.from('{"username":"root","revision":1}').toString("base64url")}.`;
    const wrong = [
      await sign(tokensOf("HS256", { privateKey: "k".repeat(32) }, -1_000)),
      await sign(tokensOf("HS256", { privateKey: "other".repeat(8) })),
      signed({ username: "root", revision: 1 }, "HS384"),
      signed({ revision: 1 }),
      signed({ username: "root" }),
      signed({ username: 7, revision: 1 }),
      signed({ username: "root", revision: -1 }),
      signed({ username: "root", revision: 1, exp: "never" }),
      signed({ username: "root", revision: 1, nbf: Date.now() }),
      signed(null),
      signed(undefined),
      none,
      "",
      "a.b.c",
    ];
    for (const token of wrong) assert.equal(await verify(tokens, token), undefined, token);
    assert.deepEqual(await verify(tokens, signed({ username: "root", revision: 1 })), {
      user: "root",
      authRevision: 1,
    });
  });
});
