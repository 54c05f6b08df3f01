import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parseLocation } from "./location.ts";

describe("backup/location", () => {
  it("takes anything without a scheme as a path", () => {
    for (const path of ["backups", "C:\\backups", "C://backups", "./s3:/x"])
      assert.deepEqual(parseLocation(path), { kind: "folder", path });
  });

  for (const [text, prefix, addressing] of [
    ["s3://b", "", undefined],
    ["S3://b/", "", undefined],
    ["s3://b//a b/ü%20#/", "a b/ü%20#/", undefined],
    ["s3://b/p?addressing=virtual", "p/", "virtual"],
  ])
    it(`reads ${text}`, () =>
      assert.deepEqual(parseLocation(text!), { kind: "bucket", bucket: "b", prefix, addressing }));

  for (const [text, message] of [
    ["https://storage.example/b", /AWS_ENDPOINT_URL/],
    ["s3:///p", /name of a bucket/],
    ["s3://host:9000/b", /name of a bucket/],
    ["s3://b/a/../c", /cannot have/],
    ["s3://b/p?region=x", /only options/],
    ["s3://id:secret@b/p", /^the URL cannot be/],
  ] as const)
    it(`refuses ${text}`, () => assert.throws(() => parseLocation(text), { code: "NotABackup", message }));
});
