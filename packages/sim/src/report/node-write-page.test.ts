import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { readPageScript } from "./node-write-page.ts";

describe("sim/node-write-page", () => {
  it("bundles the page's script without imports or exports", () => {
    const { text, sha256 } = readPageScript();
    assert.doesNotMatch(text, /^\s*(import|export)\b/m);
    assert.doesNotThrow(() => new Function(text));
    assert.match(sha256, /^[A-Za-z0-9+/]{43}=$/);
  });
});
