import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parseYaml } from "./file/node-yaml.ts";
import { type Reading, readConfig } from "./read-config.ts";

/** `flags` is split at spaces. With a `file`, the member also gets --config-file=f. */
type Start = { readonly flags?: string; readonly env?: Readonly<Record<string, string>>; readonly file?: string };

function read({ flags = "", env = {}, file }: Start): Reading {
  const argv = [...flags.split(" ").filter(Boolean), ...(file === undefined ? [] : ["--config-file=f"])];
  return readConfig(argv, env, {
    readFile: (path) => `text of ${path}`,
    readBytes: () => new TextEncoder().encode(file),
    parseYaml,
    readLimits: () => ({ value: { rules: [], notes: [] } }),
    defaultAddress: () => undefined,
    build: { version: "0.0.0", node: "v26", os: "linux", arch: "amd64" },
  });
}

function refuses(cases: readonly (readonly [Start, RegExp])[]): void {
  for (const [start, message] of cases) {
    it(`refuses ${JSON.stringify(start)}`, () => {
      const reading = read(start);
      assert.ok(reading.kind === "refuse", "the member starts");
      assert.match(reading.message, message);
      assert.equal(reading.exitCode, 1);
    });
  }
}

function accepts(cases: readonly Start[]): void {
  for (const start of cases) {
    it(`accepts ${JSON.stringify(start)}`, () => {
      const reading = read(start);
      assert.equal(reading.kind === "refuse" ? reading.message : reading.kind, "run");
    });
  }
}

const clientsAt = (urls: string): string => `--listen-client-urls=${urls} --advertise-client-urls=${urls}`;
const HTTPS = clientsAt("https://127.0.0.1:1");
const PAIR = "--cert-file=c --key-file=k";
const FILES = `${PAIR} --trusted-ca-file=ca`;
const ALL = "--client-cert-auth --client-crl-file=crl --client-cert-allowed-hostname=a";
const PEER_HTTPS = "--listen-peer-urls=https://127.0.0.1:2";
const PEER_PAIR = "--peer-cert-file=c --peer-key-file=k";
const PEER_FILES = `${PEER_PAIR} --peer-trusted-ca-file=ca`;

describe("server/config/restrictions, in flags and variables", () => {
  refuses([
    [{ flags: "--client-cert-auth" }, /^--client-cert-auth would have no effect: .*https.* remove --client-cert-auth /],
    [
      { flags: `${FILES} ${ALL}` },
      /^--client-cert-auth and --client-crl-file and --client-cert-allowed-hostname would/,
    ],
    [{ flags: `${FILES} --client-cert-auth ${clientsAt("unix://s:1")}` }, /--listen-client-urls has no https/],
    [{ flags: `${FILES} --client-cert-auth --advertise-client-urls=https://a:1` }, /has no https/],
    [{ flags: `${FILES} --client-cert-auth ${PEER_HTTPS} ${PEER_FILES}` }, /--listen-client-urls has no https/],
    [{ env: { ETCD_CLIENT_CERT_AUTH: "True" } }, /^--client-cert-auth would have no effect/],
    [{ env: { ETCD_CLIENT_CRL_FILE: "crl" } }, /^--client-crl-file would have no effect/],
    [{ flags: `${HTTPS} ${PAIR} --client-cert-auth` }, /^--client-cert-auth needs --trusted-ca-file.* the system/],
    [{ flags: `${HTTPS} ${PAIR} --client-crl-file=crl` }, /^--client-crl-file would .* --trusted-ca-file/],
    [{ flags: `${HTTPS} ${PAIR} --client-cert-allowed-hostname=a` }, /^--client-cert-allowed-hostname would/],
    [{ flags: `${HTTPS} --auto-tls --trusted-ca-file=ca --client-cert-auth` }, /--auto-tls verifies no certificates/],
    [{ flags: `${HTTPS} --auto-tls --client-crl-file=crl` }, /--auto-tls verifies no certificates/],
    [{ flags: `${PEER_FILES} --peer-client-cert-auth` }, /^--peer-client-cert-auth would .* --listen-peer-urls has no/],
    [{ flags: `${PEER_FILES} --peer-client-cert-auth --peer-crl-file=crl` }, /^--peer-client-cert-auth would/],
    [{ flags: `${PEER_HTTPS} ${PEER_PAIR} --peer-client-cert-auth` }, /needs --peer-trusted-ca-file/],
    [{ flags: "--peer-crl-file=crl" }, /^--peer-crl-file would have no effect/],
    [{ env: { ETCD_PEER_CERT_ALLOWED_CN: "a" } }, /^--peer-cert-allowed-cn would have no effect/],
    [{ flags: `${PEER_HTTPS} --peer-auto-tls --peer-client-cert-auth` }, /--peer-auto-tls verifies no certificates/],
    [{ flags: "--peer-auto-tls --peer-trusted-ca-file=ca --peer-cert-allowed-hostname=a" }, /verifies no certificates/],
    [{ flags: "--client-cert-auth --peer-client-cert-auth" }, /^--client-cert-auth .*\. --peer-client-cert-auth /],
  ]);

  accepts([
    { flags: "--client-cert-auth=false --peer-client-cert-auth=0 --client-crl-file= --peer-cert-allowed-cn=" },
    { env: { ETCD_CLIENT_CERT_AUTH: "", ETCD_CLIENT_CRL_FILE: '""', ETCD_PEER_CRL_FILE: "\r" } },
    { flags: `${FILES} ${PEER_FILES}` },
    { flags: `${FILES} ${ALL} ${clientsAt("http://127.0.0.1:3,https://127.0.0.1:1")}` },
    { flags: `${FILES} ${ALL} ${clientsAt("unixs://s:1")}` },
    { flags: `${FILES} ${ALL} --listen-client-http-urls=https://127.0.0.1:3` },
    { flags: `${FILES} ${ALL} --listen-metrics-urls=https://127.0.0.1:3` },
    { flags: `${HTTPS} ${FILES} ${ALL} --auto-tls` },
    { flags: `${HTTPS} ${FILES} --client-crl-file=crl` },
    { flags: `${HTTPS} ${PAIR} --client-cert-auth`, env: { ETCD_TRUSTED_CA_FILE: "ca" } },
    { flags: `${PEER_HTTPS},http://127.0.0.1:3 ${PEER_FILES} --peer-client-cert-auth` },
    // These apply to the peers that the member dials.
    { flags: "--peer-trusted-ca-file=ca --peer-crl-file=crl --peer-cert-allowed-cn=a" },
    { flags: `${PEER_HTTPS} ${PEER_PAIR} --peer-cert-allowed-hostname=a` },
  ]);
});

const URLS = "listen-client-urls: https://127.0.0.1:1\nlisten-peer-urls: https://127.0.0.1:2\n";
const KEYS = "cert-file: c, key-file: k, trusted-ca-file: ca";
const AUTH = "client-cert-auth: true";

/** A file of four lines with TLS on both ports, and more keys in the two sections. */
function secure(client = "", peer = ""): string {
  return `${URLS}client-transport-security: {${KEYS}, ${client}}\npeer-transport-security: {${KEYS}, ${peer}}\n`;
}

describe("server/config/restrictions, with a configuration file", () => {
  it("reads the revocation lists", () => {
    const reading = read({ file: secure("crl-file: a.crl", "crl-file: b.crl") });
    assert.ok(reading.kind === "run");
    assert.deepEqual([reading.config.clientTls?.crl, reading.config.peerTls?.crl], ["text of a.crl", "text of b.crl"]);
  });

  it("prints the version in spite of an ignored restriction", () => {
    const reading = read({ flags: "--version --client-cert-auth", file: "advertise-version: 3.6.1" });
    assert.match(reading.kind === "print" ? reading.text : reading.kind, /3\.6\.1/);
  });

  refuses([
    [{ file: `client-transport-security: {${AUTH}}` }, /^client-transport-security.client-cert-auth would have no/],
    [{ flags: "--client-cert-auth", file: "" }, /^--client-cert-auth .* client-transport-security.client-cert-auth /],
    [
      { flags: "--client-crl-file=crl", file: secure(AUTH) },
      /^--client-crl-file .* client-transport-security.crl-file/,
    ],
    [{ flags: "--client-crl-file=crl", file: secure("crl-file: other") }, /^--client-crl-file /],
    [{ flags: "--peer-client-cert-auth", file: secure(AUTH) }, /^--peer-client-cert-auth /],
    [{ flags: "--peer-cert-allowed-cn=a", file: secure("", "allowed-cn: [a, b]") }, /^--peer-cert-allowed-cn /],
    [{ env: { ETCD_PEER_CRL_FILE: "crl" }, file: secure("crl-file: crl") }, /^ETCD_PEER_CRL_FILE .* remove /],
    [{ env: { ETCD_CLIENT_CERT_AUTH: "yes" }, file: secure() }, /^ETCD_CLIENT_CERT_AUTH /],
    [{ env: { ETCD_CONFIG_FILE: "f" }, flags: "--client-cert-allowed-hostname=a" }, /^--client-cert-allowed-hostname /],
    [{ file: `${secure("", AUTH)}${AUTH}` }, /^f:5: client-cert-auth .* section client-transport-security,/],
    [{ file: `${secure(AUTH)}peer-client-cert-auth: true` }, /^f:5: .* section peer-transport-security,/],
    [{ file: `${secure()}client-crl-file: crl` }, /^f:5: client-crl-file /],
    [{ file: `${secure()}allowed-cn: [a]` }, /^f:5: allowed-cn .* section client-transport-security,/],
    [{ file: "client-transport-security.client-cert-auth: true" }, /^f:1: /],
    [{ file: "ETCD_CLIENT_CERT_AUTH: 'true'" }, /^f:1: /],
    [{ file: secure("clientCertAuth: true") }, /^f:3: client-transport-security.clientCertAuth /],
    [{ file: secure("", "peer-cert-allowed-hostname: a") }, /^f:4: .* Set allowed-hostname in /],
    [{ file: "client-transport-security: {allowed-cn: [a]}" }, /^client-transport-security.allowed-cn would have no/],
    [{ file: secure("allowed-cn: [a], allowed-hostname: b") }, /mutually exclusive/],
    [{ file: "peer-transport-security: {peer-client-cert-auth: true}" }, /would have no effect/],
    [{ file: secure(`peer-transport-security: {${AUTH}}, ${AUTH}`) }, /^f:3: .* section peer-transport-security,/],
    [{ file: `${secure("", AUTH)}client-transport-securty: {${AUTH}}` }, /^f:5: client-transport-securty.client-cert/],
    [{ file: `${secure(AUTH)}per-transport-security: {${AUTH}}` }, /^f:5: per-transport-security.client-cert-auth /],
    [
      { file: `${URLS.replace("https", "http")}client-tls: &t {${KEYS}, ${AUTH}}\npeer-transport-security: *t` },
      /^f:3: /,
    ],
    [{ file: secure(`${AUTH}, client-cert-auth: false`) }, /^f:3: /],
    [{ file: secure("CLIENT-CERT-AUTH: true, client-cert-auth: false") }, /^f:3: /],
    [{ file: secure(`${AUTH}, <<: {client-cert-auth: false}`) }, /^f:3: /],
    [{ file: `${secure(AUTH)}client-transport-security: {cert-file: c, key-file: k}` }, /^f:3: /],
    [{ file: `---\n---\n${secure(AUTH)}` }, /^f:5: .* second document/],
    [{ file: `${secure()}---\nclient-transport-security: {${AUTH}}` }, /^f:6: /],
  ]);

  accepts([
    { flags: "--client-cert-auth=false --client-crl-file=", env: { ETCD_PEER_CLIENT_CERT_AUTH: "False" }, file: "" },
    { flags: ALL, file: secure(`${AUTH}, crl-file: crl, allowed-hostname: a`) },
    { env: { ETCD_PEER_CERT_ALLOWED_CN: "b, a" }, file: secure("", "allowed-cn: [a, b]") },
    { flags: "--peer-cert-allowed-cn=a,b", file: secure("", "allowed-cn: [a]") },
    {
      file: "client-cert-auth: no\nclient-crl-file: ''\npeer-crl-file:\nallowed-cn: []\ntls: {client-cert-auth: 'false'}",
    },
    { file: `${secure(AUTH)}${AUTH}` },
    { file: secure("allowed-cn: [a]", "peer-client-cert-auth: true") },
    { file: secure("allowed-cn: , allowed-hostname: ", "allowed-cn: [], allowed-hostname: ['']") },
    { file: secure(`client-cert-auth: false, ${AUTH}`) },
    { file: secure(`<<: {${AUTH}}, client-cert-auth: false`) },
    {
      file: `x-tls: &t {${KEYS}, ${AUTH}}\nlisten-client-urls: https://127.0.0.1:1\nclient-transport-security: {<<: *t}`,
    },
    { file: `x-tls: &t {${KEYS}, allowed-cn: a}\nlisten-peer-urls: https://127.0.0.1:2\npeer-transport-security: *t` },
    { file: "name: a\n---\nname: *undefined\n---\n[" },
  ]);
});
