import assert from "node:assert/strict";
import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { describe, it } from "node:test";
import { createSecureContext } from "node:tls";
import { createCertificateAuthority } from "@quorate/testkit";
import { certificatesIn, readKeyPair } from "./index.ts";

const authority = createCertificateAuthority("ca");
const branch = authority.delegate("branch");
const { cert, key } = branch.issue("member");
const sec1 = createPrivateKey(key).export({ type: "sec1", format: "pem" }).toString();
const EC_PARAMETERS = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
const GO_MESSAGES = "Certificate:\n    Data:\n        Version: 3 (0x2)\n  Not After : tomorrow -- or later\n";
const oneLine = (pem: string): string =>
  pem.replace(/(-----\n)([^-]+)(\n-----)/g, (_all, begin, body, end) => begin + body.replaceAll("\n", "") + end);

describe("tls/node-key-pair", () => {
  const forms: readonly (readonly [string, string, string])[] = [
    ["as they come", cert, key],
    ["with carriage returns", cert.replaceAll("\n", "\r\n"), key.replaceAll("\n", "\r\n")],
    ["with a byte order mark", `\ufeff${cert}`, `\ufeff${key}`],
    [
      "with words around them",
      `${GO_MESSAGES}${cert}${GO_MESSAGES}`,
      `Bag Attributes\n    friendlyName: x\n${key}\nthe end`,
    ],
    ["without a newline at the end", cert.trimEnd(), key.trimEnd()],
    ["one behind the other without a newline", cert.trimEnd() + branch.ca, key],
    ["in one file", `${key}${cert}`, `${key}${cert}`],
    ["in one long line", oneLine(cert), oneLine(key)],
    ["indented", cert.replaceAll("\n", "\n  "), key.replaceAll("\n", "\n\t")],
    ["with a key of SEC 1", cert, sec1],
    ["with parameters before the key", cert, `${EC_PARAMETERS}${sec1}`],
    ["with a key under another name", cert, key.replaceAll("PRIVATE KEY", "RSA PRIVATE KEY")],
    ["with a chain", `${cert}${branch.ca}${authority.ca}`, key],
    ["with a chain that begins at its end", `${authority.ca}${branch.ca}${cert}`, key],
  ];
  for (const [how, certText, keyText] of forms)
    it(`reads a pair ${how}`, () => {
      const pair = readKeyPair(certText, keyText);
      assert.ok(!("fault" in pair), JSON.stringify(pair));
      assert.equal(new X509Certificate(pair.cert).subject, "CN=member");
      assert.equal(certificatesIn(pair.cert).length, certificatesIn(certText).length);
      createSecureContext(pair);
    });

  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
  const protectedKey = rsa.export({ type: "pkcs1", format: "pem", cipher: "aes-128-cbc", passphrase: "x" });
  const faults: readonly (readonly [string, string, string, "cert" | "key", RegExp])[] = [
    ["another's key", cert, authority.issue("other").key, "key", /does not belong to the certificate/],
    ["another's key, of RSA", cert, rsa.export({ type: "pkcs1", format: "pem" }).toString(), "key", /does not belong/],
    ["a key with a password", cert, protectedKey.toString(), "key", /is encrypted/],
    ["half a certificate", cert.slice(0, 300), key, "cert", /is truncated/],
    ["half a chain", cert + branch.ca.slice(0, 300), key, "cert", /is truncated/],
    ["half a key", cert, key.slice(0, 100), "key", /is truncated/],
    ["a damaged certificate", cert.replace(/\n[^-]{20}/, "\n"), key, "cert", /holds a damaged certificate/],
    ["a damaged key", cert, key.replace(/\n[^-]{20}/, "\n"), "key", /holds a damaged private key/],
    ["files that are swapped", key, cert, "cert", /files may be swapped/],
    ["an empty file", "", key, "cert", /holds no certificate/],
  ];
  for (const [what, certText, keyText, where, fault] of faults)
    it(`says what is wrong with ${what}`, () => {
      const found = readKeyPair(certText, keyText);
      assert.ok("fault" in found);
      assert.equal(found.in, where);
      assert.match(found.fault, fault);
    });
});
