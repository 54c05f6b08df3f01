import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parsePeerHash } from "./peer-hash.ts";

describe("control/corruption/peer-hash", () => {
  for (const [status, body, expected] of [
    [
      200,
      '{"header":{"revision":7},"hash":4294967295,"compact_revision":-1}',
      { kind: "hashed", hash: 0xffff_ffff, compactRevision: -1, revision: 7 },
    ],
    [200, '{"header":{}}', { kind: "hashed", hash: 0, compactRevision: 0, revision: 0 }],
    [400, "mvcc: required revision is a future revision\n", { kind: "behind" }],
    [400, "mvcc: required revision has been compacted\n", { kind: "compacted" }],
    [412, "cluster ID mismatch\n", { kind: "unknown", why: "status 412: cluster ID mismatch" }],
    [200, "<html>", { kind: "unknown", why: "status 200: <html>" }],
    [200, "null", { kind: "unknown", why: "status 200: null" }],
  ] as const) {
    it(`reads ${status} ${JSON.stringify(body)}`, () => {
      assert.deepEqual(parsePeerHash(status, body), expected);
    });
  }
});
