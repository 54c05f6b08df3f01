import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { SimpleTokens } from "./simple-tokens.ts";

describe("machine/auth/simple-tokens", () => {
  it("ends a token that nobody uses, and none that somebody does", () => {
    const tokens = new SimpleTokens(1_000);
    tokens.advance(0);
    tokens.assign("used", "alice");
    tokens.assign("idle", "bob");
    tokens.advance(900);
    assert.equal(tokens.use("used"), "alice");
    tokens.advance(1_000);
    assert.equal(tokens.use("idle"), undefined);
    tokens.advance(1_899);
    assert.equal(tokens.use("used"), "alice");
    tokens.advance(2_899);
    assert.deepEqual([tokens.use("used"), tokens.size], [undefined, 0]);
  });

  it("keeps a token while one of its streams is open, and for its TTL afterwards", () => {
    const tokens = new SimpleTokens(5_000);
    const streams = [{ isFinished: false }, { isFinished: false }];
    for (const stream of streams) tokens.keepAlive("t", stream);
    tokens.assign("t", "alice");
    for (const [i, stream] of streams.entries()) {
      tokens.advance((i + 1) * 60_000);
      assert.equal(tokens.size, 1);
      stream.isFinished = true;
    }
    tokens.advance(124_000);
    tokens.advance(128_999);
    assert.equal(tokens.size, 1);
    tokens.advance(129_000);
    assert.equal(tokens.size, 0);
  });

  it("ends all tokens of a user, or of everybody", () => {
    const tokens = new SimpleTokens(1_000);
    for (const [token, user] of [
      ["a1", "alice"],
      ["b", "bob"],
      ["a2", "alice"],
    ])
      tokens.assign(token, user);
    tokens.revoke("alice");
    assert.deepEqual([tokens.use("a1"), tokens.use("a2"), tokens.use("b")], [undefined, undefined, "bob"]);
    tokens.clear();
    assert.equal(tokens.use("b"), undefined);
  });
});
