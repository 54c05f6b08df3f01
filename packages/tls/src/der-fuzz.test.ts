import { describe, it } from "node:test";
import { createCertificateAuthority, fuzz, repeated } from "@quorate/testkit";
import { element, elementsIn, Tag } from "./der.ts";
import { certificatesIn, isTruncated, privateKeyIn } from "./pem.ts";
import { revokedSerials } from "./revocation-list.ts";

const authority = createCertificateAuthority("ca");
const list = authority.revoke("01", "80ff");
const der = Buffer.from(list.replace(/-----.*-----|\s/g, ""), "base64");
const latin1 = (bytes: Uint8Array) => Buffer.from(bytes).toString("latin1");

describe("tls/der-fuzz", () => {
  it("reads or refuses any DER", () => {
    fuzz("der-fuzz", {
      samples: [der, elementsIn(der)[0]!.content],
      shapes: [(size) => repeated(element(Tag.Sequence), size)],
      parse: (bytes) => void elementsIn(bytes),
      isRefusal: (error) => /^Error: an element /.test(String(error)),
    });
  });

  it("reads or refuses any revocation list", () => {
    fuzz("der-fuzz", {
      samples: [der, Buffer.from(list)],
      parse: (bytes) => void revokedSerials(latin1(bytes)),
      isRefusal: (error) => /^Error: (holds no revocation list|is truncated)/.test(String(error)),
    });
  });

  it("finds the PEM blocks of any text", () => {
    const block = (part: string) => (size: number) =>
      Buffer.from(`-----BEGIN CERTIFICATE-----\n${part.repeat(size / part.length)}\n-----END CERTIFICATE-----`);
    fuzz("der-fuzz", {
      samples: [Buffer.from(authority.ca + authority.issue("member").key)],
      shapes: [block("A"), block("-A"), block("-----BEGIN A-----")],
      parse: (bytes) => {
        for (const read of [certificatesIn, privateKeyIn, isTruncated]) read(latin1(bytes));
      },
      isRefusal: () => false,
    });
  });
});
