import assert from "node:assert/strict";
import { test } from "node:test";
import { Records } from "./records.ts";

test("records come out whole from chunks of any size, in memory that is used again", () => {
  const texts = ["one", "", "a longer one than those before it", "x", ""];
  const stream = Buffer.concat(texts.flatMap((text) => [Buffer.of(0, text.length), Buffer.from(text)]));
  for (let size = 1; size <= stream.length; size++) {
    const found: string[] = [];
    const records = new Records(
      2,
      (bytes, at) => bytes.readUInt16BE(at),
      (bytes, start, end) => found.push(bytes.toString("latin1", start + 2, end)),
    );
    const chunk = Buffer.alloc(size);
    for (let at = 0; at < stream.length; at += size) records.push(chunk, 0, stream.copy(chunk, 0, at));
    assert.deepEqual(found, texts, `chunks of ${size}`);
  }
});
