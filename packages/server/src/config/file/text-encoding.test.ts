import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeText } from "./text-encoding.ts";

const TEXT = "name: k\u00f6ln\r\ndata-dir: /d\r\n";

describe("server/config/file/text-encoding", () => {
  for (const [name, bytes] of [
    ["UTF-8", Buffer.from(TEXT)],
    ["UTF-8 with a mark", Buffer.from(`\ufeff${TEXT}`)],
  ] as const) {
    it(`reads ${name}`, () => {
      assert.deepEqual(decodeText(bytes), { value: TEXT });
    });
  }

  for (const [name, bytes, problem] of [
    ["a code page", Buffer.from(`# first\n${TEXT}`, "latin1"), /^line 2 is not in UTF-8; save the file as UTF-8$/],
    ["UTF-16 without a mark", Buffer.from(TEXT, "utf16le"), /^line 1 is not in UTF-8; save the file as UTF-8$/],
    ["UTF-16", Buffer.from(`\ufeff${TEXT}`, "utf16le"), /^line 1 is not in UTF-8/],
  ] as const) {
    it(`says what is wrong with ${name}`, () => {
      const read = decodeText(bytes);
      assert.match("problem" in read ? read.problem : "", problem);
    });
  }
});
