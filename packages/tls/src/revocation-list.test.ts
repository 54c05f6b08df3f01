import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createCertificateAuthority } from "@quorate/testkit";
import { bitString, element, integer, objectId, octets, sequence, Tag, text, time } from "./der.ts";
import { isRevoked, revokedSerials, serialOf } from "./revocation-list.ts";

const authority = createCertificateAuthority("ca");
const SERIALS = ["01", "80ff", "0123456789ABCDEF0123456789ABCDEF"];
const pem = authority.revoke(...SERIALS);
const der = Buffer.from(pem.replace(/-----.*-----|\s/g, ""), "base64").toString("latin1");

describe("tls/revocation-list", () => {
  it("reads lists in PEM and DER, several in one file, and an empty one", () => {
    const expected = new Set(["1", "80ff", "123456789abcdef0123456789abcdef"]);
    for (const file of [pem, der, `words around\r\n${pem.replaceAll("\n", "\r\n")}`]) {
      assert.deepEqual(revokedSerials(file), expected);
    }
    assert.deepEqual(
      revokedSerials(createCertificateAuthority("other").revoke("02") + pem),
      new Set(["2", ...expected]),
    );
    assert.deepEqual(revokedSerials(authority.revoke()), new Set());
  });

  it("matches the issuer by its name in any encoding, or by its key identifier", () => {
    const attribute = (id: string, value: Uint8Array) => element(Tag.Set, sequence(objectId(id), value));
    const extensions = (id: string, field: Uint8Array) => sequence(sequence(objectId(id), octets(sequence(field))));
    const keyId = (id: number) => extensions("2.5.29.35", element(0x80, Uint8Array.of(id)));
    const signed = (...fields: Uint8Array[]) => sequence(sequence(...fields), sequence(), bitString(Uint8Array.of(0)));
    const [serial, organization] = [integer(Uint8Array.of(7)), attribute("2.5.4.10", text("org"))];
    const ours = sequence(attribute("2.5.4.3", text("Our CA")), organization);
    const certificate = signed(element(0xa0), serial, sequence(), ours, element(0xa3, keyId(1)));
    const revokes = (issuer: Uint8Array, key: number, ...more: Uint8Array[]): boolean => {
      const entries = sequence(sequence(serial, time(0), ...more));
      const list = signed(sequence(), issuer, time(0), entries, element(0xa0, keyId(key)));
      return isRevoked(revokedSerials(Buffer.from(list).toString("latin1")), "7", certificate);
    };
    const printable = element(0x13, Buffer.from("our  ca"));
    const bmp = element(0x1e, Buffer.from("Our CA", "utf16le").swap16());
    for (const name of [printable, bmp]) assert.ok(revokes(sequence(organization, attribute("2.5.4.3", name)), 2));
    const other = sequence(organization);
    assert.equal(revokes(other, 2), false);
    assert.equal(revokes(other, 1), true);
    assert.equal(revokes(other, 2, extensions("2.5.29.29", element(0xa4, ours))), true, "an indirect list");
  });

  it("has one spelling for a serial number", () => {
    for (const hex of ["0A", "a", "000a"]) assert.equal(serialOf(hex), "a");
    assert.equal(serialOf("00"), "0");
  });

  it("refuses everything else", () => {
    for (const file of ["", "words", authority.ca, authority.issue("x").key, der.slice(0, -1), der.slice(1)]) {
      assert.throws(() => revokedSerials(file), /^Error: holds no revocation list, or a damaged one$/);
    }
    assert.throws(() => revokedSerials(pem.slice(0, -30)), /^Error: is truncated/);
  });
});
