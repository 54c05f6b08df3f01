import assert from "node:assert/strict";
import { createPrivateKey } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { createCertificateAuthority, tempFolder } from "@quorate/testkit";
import { createConfigHost } from "./node-config-host.ts";
import { readConfig } from "./read-config.ts";

const authority = createCertificateAuthority("ca");
const { cert, key } = authority.issue("member");
const encrypted = createPrivateKey(key).export({
  type: "pkcs8",
  format: "pem",
  cipher: "aes-256-cbc",
  passphrase: "x",
});
const sec1 = createPrivateKey(key).export({ type: "sec1", format: "pem" });
const torn = cert.replace(/\n[^-]{20}/, "\n");

const FILES: Readonly<Record<string, string>> = {
  cert,
  key,
  ca: authority.ca,
  chain: `${cert}${authority.ca}`,
  together: `${key}${cert}`,
  sec1: sec1.toString(),
  other: authority.issue("other").key,
  encrypted: encrypted.toString(),
  empty: "",
  words: "no PEM at all\n",
  torn,
};

describe("server/config/node-tls", () => {
  const root = tempFolder();
  before(() => {
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, name), text);
  });

  const SIDES = [
    ["", "--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://127.0.0.1:1"],
    ["", "--listen-metrics-urls=https://127.0.0.1:1"],
    ["peer-", "--listen-peer-urls=https://127.0.0.1:1"],
    ["peer-"],
  ] as const;
  const problems = (files: readonly [string, string, string?]): string[] =>
    SIDES.map(([prefix, ...urls]) => {
      const flags = ["cert-file", "key-file", "trusted-ca-file"].flatMap((flag, i) =>
        files[i] === undefined ? [] : [`--${prefix}${flag}=${join(root, files[i])}`],
      );
      const reading = readConfig([...urls, ...flags], {}, createConfigHost("0"));
      return reading.kind === "refuse" ? reading.message.replace(`--${prefix}`, "--").replace(`${root}/`, "") : "";
    });

  for (const files of [
    ["cert", "key", "ca"],
    ["chain", "sec1"],
    ["together", "together"],
    ["cert", "key", "chain"],
  ] as const)
    it(`accepts ${files.join(", ")}`, () => assert.deepEqual(problems(files), ["", "", "", ""]));

  for (const [files, problem] of [
    [["cert", "key", "empty"], /^--trusted-ca-file: empty holds no certificate$/],
    [["cert", "key", "words"], /^--trusted-ca-file: words holds no certificate/],
    [["cert", "key", "key"], /^--trusted-ca-file: key holds no certificate/],
    [["cert", "key", "torn"], /^--trusted-ca-file: torn holds a damaged certificate: /],
    [["cert", "key", "away"], /^--trusted-ca-file cannot be read: ENOENT.*away/],
    [["key", "cert"], /^--cert-file: key holds a private key and no certificate: files may be swapped$/],
    [["cert", "ca"], /^--key-file: ca holds a certificate and no private key: files may be swapped$/],
    [["empty", "key"], /^--cert-file: empty holds no certificate$/],
    [["torn", "key"], /^--cert-file: torn holds a damaged certificate: /],
    [["cert", "encrypted"], /^--key-file: encrypted is encrypted: /],
    [["cert", "other"], /^--key-file: other holds a private key that does not belong to the certificate$/],
  ] as const)
    it(`refuses ${files.join(", ")}, and names the file`, () => {
      for (const message of problems(files)) assert.match(message, problem);
    });

  it("validates the client key pair too, and requires both of its files", () => {
    const problem = (cert: string, key?: string): string => {
      const flags = [`--peer-client-cert-file=${join(root, cert)}`];
      if (key !== undefined) flags.push(`--peer-client-key-file=${join(root, key)}`);
      const reading = readConfig(flags, {}, createConfigHost("0"));
      return reading.kind === "refuse" ? reading.message : "";
    };
    assert.equal(problem("cert", "key"), "");
    assert.match(problem("cert", "other"), /^--peer-client-key-file: .*other holds a private key that does not belong/);
    assert.match(problem("empty", "key"), /^--peer-client-cert-file: .*empty holds no certificate/);
    assert.match(problem("cert"), /^ClientKeyFile and ClientCertFile must both be present or both absent/);
  });

  it("accepts a peer CA without a key pair if no listener uses TLS", () => {
    const ca = `--peer-trusted-ca-file=${join(root, "ca")}`;
    const reading = readConfig([ca], {}, createConfigHost("0"));
    assert.equal(reading.kind === "run" ? reading.config.peerTls?.ca : undefined, authority.ca);
    const half = readConfig([ca, "--peer-cert-file=x"], {}, createConfigHost("0"));
    assert.match(half.kind === "refuse" ? half.message : "", /^KeyFile and CertFile must both be present/);
  });
});
