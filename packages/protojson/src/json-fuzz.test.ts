import { describe, it } from "node:test";
import { decodeTxnRequest, ProtoError } from "@quorate/proto";
import { fuzz, textBytes } from "@quorate/testkit";
import { wireOf } from "./from-json.ts";
import { JsonError } from "./json-error.ts";
import { jsonMessage } from "./json-schema.ts";
import { JsonValues } from "./json-values.ts";

const SAMPLES = [
  '{"compare":[{"key":"Zm9v","result":"NOT_EQUAL","target":2,"mod_revision":"1.5e3"}],"failure":[{"request_txn":{}}]}',
  '{"success":[{"request_put":{"key":"\\u002b\\/\\/+","value":"Zm9v\\nYmFy","lease":-5,"prevKv":true}},{}]}\n{}',
  '{ "other": [null, false, -0.1E+2, "\\ud83d\\ude00\u00e9", {"a": {}}], "success": [{"requestRange": {"limit": null}}] }',
];

const filled = (before: string, part: string, after: string) => (size: number) =>
  textBytes(before + part.repeat(size / part.length) + after);
const value = (part: string) => filled('{"success":[{"request_put":{"value":"', part, '"}}]}');

describe("protojson/json-fuzz", () => {
  for (const chunkBytes of [7, 2 ** 30]) {
    it(`reads or refuses any JSON, in chunks of up to ${chunkBytes} bytes`, () => {
      fuzz("json-fuzz", {
        samples: SAMPLES.map(textBytes),
        shapes: [
          value(`${"A".repeat(99)}\\/`),
          value(`${"A".repeat(76)}\\n`),
          filled('{"x":', "[", ""),
          filled('{"x":[', "{},", "1]}"),
          filled('{"success":[', "{},", "{}]}"),
          filled("{", "\n", "x}"),
        ],
        parse: (body) => {
          const values = new JsonValues(4 * 1024 * 1024);
          for (let at = 0; at < body.length; at += chunkBytes) {
            const isLast = at + chunkBytes >= body.length;
            values.push(body.subarray(at, at + chunkBytes));
            for (let json = values.next(isLast); json !== undefined; json = values.next(isLast))
              decodeTxnRequest(wireOf(json, jsonMessage("TxnRequest")));
          }
        },
        isRefusal: (error) => error instanceof JsonError || error instanceof ProtoError,
      });
    });
  }
});
