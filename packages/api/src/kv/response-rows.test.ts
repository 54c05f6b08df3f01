import assert from "node:assert/strict";
import { it } from "node:test";
import { concatBytes, equalBytes } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { encodeRows } from "./encoding.ts";
import { ResponseRows } from "./response-rows.ts";

it("api/response-rows: keeps the order of rows that are pushed and rows that are written in place", () => {
  withSeed("response-rows", ({ prng }) => {
    for (const count of [10, 1_001, 6_000]) {
      const rows = Array.from({ length: count }, (_, i) =>
        new Uint8Array(i === 4_000 ? 300_000 : prng.below(200)).fill(i),
      );
      const buffer = new ResponseRows();
      for (const row of rows) {
        const w = prng.chance(0.5) ? buffer.reserve(row.length) : undefined;
        const [pushed, isBorrowed] = [row.slice(), buffer.borrowsRows];
        if (w === undefined) buffer.push(pushed);
        else for (const byte of row) w.bytes[w.pos++] = byte;
        if (isBorrowed) pushed.fill(0xff);
      }
      // Only such a part is freed when it has been sent.
      for (const part of buffer.packed?.parts ?? []) assert.equal(part.length, part.buffer.byteLength);
      const packed = concatBytes(buffer.packed?.parts ?? []);
      assert.equal(packed.length, buffer.packed?.byteLength ?? 0);
      assert.ok(equalBytes(concatBytes([packed, encodeRows(buffer.rows)]), encodeRows(rows)));
    }
  });
});
