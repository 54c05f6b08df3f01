/** Tokens and their keys as flags name them, and what etcd says of the same ones. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { createCertificateAuthority, etcdBinary, freePort, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import type { AuthConfig } from "./auth.ts";
import { createConfigHost } from "./node-config-host.ts";
import { type Reading, readConfig } from "./read-config.ts";

type Pair = { readonly publicKey: KeyObject; readonly privateKey: KeyObject };

const rsa = generateKeyPairSync("rsa", { modulusLength: 2_048 });
const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
const ed = generateKeyPairSync("ed25519");
const pems = (name: string, { publicKey, privateKey }: Pair): [string, string][] => [
  [`${name}.pub`, publicKey.export({ type: "spki", format: "pem" }).toString()],
  [`${name}.key`, privateKey.export({ type: "pkcs8", format: "pem" }).toString()],
];
const SECRET = new Uint8Array([0, 10, 128, 255]);
const FILES = new Map<string, string | Uint8Array>([
  ...pems("rsa", rsa),
  ...pems("other", generateKeyPairSync("rsa", { modulusLength: 2_048 })),
  ...pems("512", generateKeyPairSync("rsa", { modulusLength: 512 })),
  ...pems("1024", generateKeyPairSync("rsa", { modulusLength: 1_024 })),
  ...pems("ec", ec),
  ...pems("ed", ed),
  ["ec.crt", createCertificateAuthority("ca").issue("member").cert],
  ["secret", SECRET],
  ["words", "no key at all\n"],
]);

/** The timeout for an etcd that starts despite the options. */
const PATIENCE_MS = 60_000;

/** What is wrong, as etcd says it; "ours" where 3.5 does not notice. */
const REFUSED = [
  ["", "auth: invalid auth options", "ours"],
  ["none", "auth: invalid auth options"],
  ["simple,x", "auth: invalid auth options"],
  ["jwt", "auth: invalid auth options"],
  ["jwt,sign-method=RS1", "auth: invalid auth options"],
  ["jwt,sign-method=RS256,sign-method=RS256,priv-key=rsa.key", "auth: invalid auth options"],
  ["jwt,sign-method=RS256,priv-key=none", "auth: invalid auth options"],
  ["jwt,sign-method=RS256,priv-key=rsa.key,ttl=x", "auth: invalid auth options"],
  ["jwt,sign-method=RS256,priv-key=rsa.key,ttl=0s", "auth: invalid auth options", "ours"],
  ["jwt,sign-method=RS256", "auth: missing key data"],
  ["jwt,sign-method=HS256,pub-key=secret", "auth: missing key data"],
  ["jwt,sign-method=PS256,priv-key=rsa.key,pub-key=other.pub", "auth: public and private keys don't match", "ours"],
  ["jwt,sign-method=RS256,priv-key=words", ""],
  ["jwt,sign-method=RS256,priv-key=ec.key", ""],
  ["jwt,sign-method=RS256,pub-key=rsa.key", ""],
  ["jwt,sign-method=RS256,priv-key=512.key", "auth: the key of priv-key has 512 bits", "ours"],
  ["jwt,sign-method=PS512,pub-key=1024.pub", "auth: the key of pub-key has 1024 bits", "ours"],
  ["jwt,sign-method=ES384,priv-key=ec.key", "", "ours"],
] as const;

describe("server/config/node-token-keys", () => {
  const root = tempFolder();
  before(() => {
    for (const [name, content] of FILES) writeFileSync(join(root, name), content);
  });

  const placed = (options: string): string => options.replace(/(-key=)/g, `$1${root}/`);
  const read = (options: string): Reading => readConfig([`--auth-token=${placed(options)}`], {}, createConfigHost("0"));
  const auth = (options: string): AuthConfig => {
    const reading = read(options);
    assert.equal(reading.kind, "run", JSON.stringify(reading));
    return (reading as Extract<Reading, { kind: "run" }>).config.auth;
  };

  it("reads the keys of every method", () => {
    for (const [options, expected] of [
      ["sign-method=RS256,pub-key=rsa.pub,priv-key=rsa.key,ttl=10m", { ttlMs: 600_000, signMethod: "RS256" }],
      ["sign-method=RS256,priv-key=1024.key", { ttlMs: 300_000, signMethod: "RS256" }],
      ["sign-method=PS512,pub-key=rsa.pub", { ttlMs: 300_000, signMethod: "PS512" }],
      ["sign-method=ES256,priv-key=ec.key,ttl=", { ttlMs: 300_000, signMethod: "ES256" }],
      ["sign-method=ES256,pub-key=ec.crt", { ttlMs: 300_000, signMethod: "ES256" }],
      ["sign-method=EdDSA,pub-key=ed.pub,priv-key=ed.key", { ttlMs: 300_000, signMethod: "EdDSA" }],
    ] as const) {
      const name = (option: string): string | undefined => new RegExp(`${option}-key=([^,]*)`).exec(options)?.[1];
      const [publicName, privateName] = [name("pub"), name("priv")];
      assert.deepEqual(auth(`jwt,${options}`).token, {
        kind: "jwt",
        ...expected,
        ...(publicName === undefined ? {} : { publicKey: FILES.get(publicName) }),
        ...(privateName === undefined ? {} : { privateKey: FILES.get(privateName) }),
      });
    }
  });

  it("keeps each byte of a secret", () => {
    const { token } = auth("jwt,sign-method=HS256,priv-key=secret");
    assert.equal(token.kind, "jwt");
    if (token.kind === "jwt") assert.deepEqual(Buffer.from(token.privateKey ?? "", "latin1"), Buffer.from(SECRET));
  });

  it("ignores unknown options with a warning", () => {
    const reading = read("jwt,sign-method=HS256,priv-key=secret,color=red");
    assert.equal(reading.kind, "run");
    if (reading.kind !== "run") return;
    const { fields } = reading.warnings.find(({ line }) => line === "unknown JWT options") ?? {};
    assert.deepEqual(fields, { keys: ["color"] });
  });

  for (const [options, message] of REFUSED) {
    it(`refuses "${options}"`, () => {
      const reading = read(options);
      assert.equal(reading.kind, "refuse", JSON.stringify(reading));
      if (reading.kind !== "refuse") return;
      assert.equal(reading.exitCode, 1);
      assert.ok(reading.message.startsWith(message === "" ? "auth: " : message), reading.message);
    });
  }

  it("refuses what etcd refuses, in its words", { skip: skipWithoutEtcd() }, async () => {
    for (const [options, message, isOurs] of REFUSED) {
      if (isOurs !== undefined) continue;
      const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
      const flags = {
        "data-dir": join(root, "etcd"),
        "auth-token": placed(options),
        "listen-client-urls": client,
        "advertise-client-urls": client,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "initial-cluster": `default=${peer}`,
      };
      const argv = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      const { status, stderr } = spawnSync(etcdBinary() ?? "etcd", argv, { encoding: "utf8", timeout: PATIENCE_MS });
      assert.equal(status, 1, `${options}\n${stderr}`);
      assert.ok(stderr.includes(message), `${options}\n${stderr}`);
    }
  });
});
