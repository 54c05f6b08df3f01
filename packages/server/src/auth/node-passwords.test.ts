import assert from "node:assert/strict";
import { stat } from "node:fs/promises";
import { after, describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { NodePasswords } from "./node-passwords.ts";

const LEAST_COST = 4;
/** The hash of "allmine" from Go's bcrypt, which etcd uses. */
const OF_GO = bytesFromLatin1("$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga");

describe("server/auth/node-passwords", () => {
  const passwords = new NodePasswords(LEAST_COST);
  after(() => passwords.close());
  const hash = (password) => new Promise((done) => passwords.hash(password, done));
  const verify = (password, hashed) => new Promise((done) => passwords.verify(password, hashed, done));

  it("verifies only the right password against a hash", async () => {
    const [one, two] = await Promise.all([hash("secret"), hash("secret")]);
    assert.match(latin1FromBytes(one), /^\$2a\$04\$.{53}$/);
    assert.notDeepEqual(one, two);
    assert.deepEqual(await Promise.all([verify("secret", one), verify("Secret", one), verify("", one)]), [
      true,
      false,
      false,
    ]);
  });

  it("rejects an unknown user and an invalid hash", async () => {
    assert.equal(await verify("", undefined), false);
    assert.equal(await verify("secret", bytesFromLatin1("no hash")), false);
  });

  it("verifies password hashes that etcd has stored", async () => {
    assert.deepEqual(await Promise.all([verify("allmine", OF_GO), verify("allyours", OF_GO)]), [true, false]);
  });

  it("drops work that is cancelled while it waits or runs", async () => {
    const answers = [];
    const cancels = Array.from({ length: 10 }, (_, i) => passwords.hash("x", () => answers.push(i)));
    for (const cancel of cancels) cancel();
    await hash("x");
    assert.deepEqual(answers, []);
  });

  it("leaves threads of the pool to disk work", async () => {
    let hashed = 0;
    const hashes = Array.from({ length: 100 }, () => hash("x").then(() => hashed++));
    await Promise.race(hashes);
    await stat(import.meta.dirname);
    // In one queue with them, the file operation would end after nearly all.
    assert.ok(hashed < 90, `${hashed} passwords were hashed first`);
    await Promise.all(hashes);
  });
});
