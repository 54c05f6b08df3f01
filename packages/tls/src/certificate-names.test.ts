import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { canonicalAddress, isNamed, parseSubjectAltName } from "./certificate-names.ts";

describe("tls/certificate-names", () => {
  it("reads names and addresses, but nothing from inside quotes", () => {
    assert.deepEqual(parseSubjectAltName(undefined), { addresses: [], hosts: [] });
    assert.deepEqual(
      parseSubjectAltName("DNS:a.example, IP Address:10.0.0.1, URI:http://x, IP Address:0:0:0:0:0:0:0:1"),
      {
        addresses: ["10.0.0.1", "0:0:0:0:0:0:0:1"],
        hosts: ["a.example"],
      },
    );
    assert.deepEqual(parseSubjectAltName('DNS:"a.example, IP Address:10.0.0.1", email:x@y'), {
      addresses: [],
      hosts: ["a.example, IP Address:10.0.0.1"],
    });
  });

  it("matches an address in any spelling", () => {
    for (const text of ["::ffff:10.0.0.1", "::FFFF:a00:1", "10.0.0.1"])
      assert.equal(canonicalAddress(text), "10.0.0.1");
    for (const text of ["fe80::1%eth0", "FE80:0:0:0:0:0:0:1"]) assert.equal(canonicalAddress(text), "fe80::1");
    assert.equal(canonicalAddress("no:address"), "no:address");
  });

  for (const [name, san, isFine] of [
    ["a.example", "DNS:a.example", true],
    ["A.Example.", "DNS:a.EXAMPLE", true],
    ["b.example", "DNS:a.example, DNS:b.example", true],
    ["a.example", "DNS:*.example", true],
    ["a.b.example", "DNS:*.example", false],
    ["example", "DNS:*.example", false],
    ["a", "DNS:*", false],
    ["*.example", "DNS:*.example", true],
    ["*.example", "DNS:a.example", false],
    [".example", "DNS:*.example", false],
    ["", "DNS:a.example", false],
    ["10.0.0.1", "IP Address:10.0.0.1", true],
    ["10.0.0.1", "DNS:a.example", false],
    ["[::1]", "IP Address:0:0:0:0:0:0:0:1", true],
    ["::2", "IP Address:0:0:0:0:0:0:0:1", false],
    ["a.example", "", false],
  ] as const) {
    it(`finds that ${san || "no name"} ${isFine ? "is" : "is not"} ${name || "an empty name"}`, () => {
      assert.equal(isNamed(parseSubjectAltName(san), name), isFine);
    });
  }
});
