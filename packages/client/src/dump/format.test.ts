import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { dumpRowsOf } from "./format.ts";

const LINES = ['{"key":"é","value":"😀\\n"}', "", ' {"value":{"base64":"/wA="},"key":"b","ttl":5} '];
const ROWS = [
  [1, "c3a9", "f09f98800a", undefined],
  [3, "62", "ff00", 5],
];

async function read(file: Buffer, chunkBytes = file.length): Promise<unknown[]> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < file.length; at += chunkBytes) yield file.subarray(at, at + chunkBytes);
  }
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
  const rows = [];
  for await (const { line, key, value, lease } of dumpRowsOf(chunks(), new Uint8Array(0)))
    rows.push([line, hex(key), hex(value), lease?.ttl]);
  return rows;
}

describe("client/dump/format", () => {
  it("reads a file with every line ending, however it is split", async () => {
    for (const ending of ["\n", "\r\n", "\r"])
      for (const text of ["", "\ufeff"].flatMap((bom) => ["", ending].map((last) => bom + LINES.join(ending) + last)))
        for (const size of [1, 2, 3, 1_000]) assert.deepEqual(await read(Buffer.from(text), size), ROWS, text);
  });

  it("refuses UTF-16, with or without a byte order mark", async () => {
    for (const bom of ["", "\ufeff"])
      await assert.rejects(read(Buffer.from(bom + LINES[0], "utf16le"), 1_000), /save the file as UTF-8/);
  });

  it("reads the leases of today's dumps, of earlier ones, of get --json and of etcdctl", async () => {
    for (const [fields, expected] of [
      ['"ttl":5,"lease":"f","origin":"1-2-c1d04330"', { id: 15n, ttl: 5, history: { clusterId: 1n, historyId: 2n } }],
      ['"ttl":5,"lease":"f","origin":"1-2-0"', { id: 15n, ttl: 5, history: undefined }],
      ['"ttl":5', { id: undefined, ttl: 5 }],
      ['"modRevision":7,"lease":"ffffffffffffffff"', { id: -1n, ttl: undefined, revision: 7 }],
      ['"lease":15', { id: 15n, ttl: undefined, revision: undefined }],
      ['"lease":0,"ttl":null', undefined],
    ] as const) {
      const [row] = await Array.fromAsync(dumpRowsOf([Buffer.from(`{"key":"a","value":"",${fields}}`)], Buffer.of()));
      assert.deepEqual(row.lease, expected);
    }
  });

  it("names the line and the cause of an error, but not its content", async () => {
    for (const [line, cause] of [
      ['{"key":"a","value":"secret"', /not valid JSON/],
      ['[{"key":"a","value":"secret"}]', /not an array/],
      ["null", /expected an object/],
      ['{"key":"a"}', /"value" is missing/],
      ['{"key":"","value":"secret"}', /the key is empty/],
      ['{"key":"a","value":1}', /must be a string/],
      ['{"key":"a","value":{"base64":"secret!"}}', /not valid base64/],
      ['{"key":"a","value":"\\ud800"}', /surrogate/],
      ['{"key":"a","value":"secret","tll":1}', /unknown field "tll"/],
      ['{"key":"a","value":"secret","ttl":0.5}', /"ttl" must be/],
      ['{"key":"a","value":"secret","lease":"secret"}', /"lease" must be/],
      ['{"key":"a","value":"secret","lease":"1","origin":"secret"}', /"origin" is not/],
      ['{"error":"secret"}', /the dump is incomplete/],
      ['{"key":"a","value":"secr\xe9t"}', /not UTF-8/],
    ] as const) {
      await assert.rejects(read(Buffer.from(`{"key":"a","value":""}\r\n\r\n${line}\r\n`, "latin1")), (error: Error) => {
        assert.match(error.message, /^line 3: /);
        assert.match(error.message, cause);
        return !error.message.includes("secret");
      });
    }
  });
});
