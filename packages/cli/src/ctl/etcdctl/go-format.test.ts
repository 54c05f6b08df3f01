import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newKeyValue, newRangeResponse, newResponseHeader } from "@quorate/proto";
import { goJson, goMessage, percentQ } from "./go-format.ts";

describe("cli/ctl/etcdctl/go-format", () => {
  it("writes every digit of an id, bytes in base64, and no zero values", () => {
    const header = newResponseHeader({ clusterId: 2n ** 64n - 1n, raftTerm: 2 });
    const kvs = [newKeyValue({ key: Uint8Array.of(0xff), modRevision: 7, lease: 2n ** 53n + 1n })];
    assert.equal(
      goJson(goMessage(newRangeResponse({ header, kvs }))),
      '{"header":{"cluster_id":18446744073709551615,"raft_term":2},' +
        '"kvs":[{"key":"/w==","mod_revision":7,"lease":9007199254740993}]}',
    );
    assert.equal(goJson({ name: "<a&b>", keys: null }), String.raw`{"name":"\u003ca\u0026b\u003e","keys":null}`);
  });

  it("quotes text, hidden characters and bytes that are not UTF-8", () => {
    assert.equal(percentQ('a "\\\n\0\x7f\u00e9\u200b'), `"a \\"\\\\\\n\\x00\\x7f\u00e9\\u200b"`);
    assert.equal(percentQ(Uint8Array.of(0xc3, 0xa9, 0xc3, 0x41, 0xed, 0xa0, 0x80)), '"\u00e9\\xc3A\\xed\\xa0\\x80"');
  });
});
