import assert from "node:assert/strict";
import { it } from "node:test";
import * as proto from "@quorate/proto";
import { decodeUtf8, encodeUtf8, sizeUtf8, writeUtf8 } from "./index.ts";

it("protojson/web-utf8 agrees with proto, also on broken text and broken bytes", () => {
  for (const text of ["", "plain", "\ufeffmark", "\u00e9\u20ac\u{1f600}", "\ud800 \udc00"]) {
    const bytes = proto.encodeUtf8(text);
    const target = new Uint8Array(1 + sizeUtf8(text));
    assert.equal(writeUtf8(target, 1, text), target.length);
    assert.deepEqual([encodeUtf8(text), target.subarray(1)], [bytes, bytes]);
    for (let at = 0; at <= bytes.length; at++) {
      assert.equal(decodeUtf8(bytes, at), proto.decodeUtf8(bytes, at));
      assert.equal(decodeUtf8(bytes, 0, at), proto.decodeUtf8(bytes, 0, at));
    }
  }
});
