/** What an ordinary command says when either end refuses the other's certificate. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { it } from "node:test";
import { initialCluster, LabMember, newPlace, writeIn } from "@quorate/harness";
import { type Certificate, createCertificateAuthority, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const authority = createCertificateAuthority("ca");
const [valid, revoked] = [authority.issue("valid"), authority.issue("revoked")];
const expired = authority.issue("old", undefined, { untilMs: Date.UTC(2020, 0) });
const early = authority.issue("early", undefined, { fromMs: Date.UTC(2048, 0), untilMs: Date.UTC(2049, 0) });
const foreign = createCertificateAuthority("other").issue("app");
const EXPIRED = /the client certificate has expired \(2020-01-01 00:00 UTC\): renew it\n.*--cert and --key/;

type Case = readonly [name: string, ofMember: Certificate, ofClient: Certificate | undefined, says: RegExp];
const CASES: Readonly<Record<string, readonly Case[]>> = {
  "TLS1.3": [
    ["an expired member", expired, valid, /its certificate, or the CA's, has expired.*\n.*quorate status/],
    [
      "a member that is not yet valid",
      early,
      valid,
      /its certificate, or the CA's, is not yet valid: check the clocks/,
    ],
    ["an expired client", valid, expired, EXPIRED],
    ["a revoked client", valid, revoked, /the client certificate is revoked: get a new one/],
    ["a client of another CA", valid, foreign, /the client certificate is not from a CA that the member trusts/],
    ["a client without a certificate", valid, undefined, /requires a trusted client certificate\nGive one with --cert/],
  ],
  // In this version a member closes the connection without an alert.
  "TLS1.2": [
    ["an expired client", valid, expired, EXPIRED],
    ["a revoked client", valid, revoked, /accept the client certificate.*\n.*member's log/],
    [
      "a client without a certificate",
      valid,
      undefined,
      /does it require a client certificate.*\nGive one with --cert/,
    ],
  ],
};

for (const [version, cases] of Object.entries(CASES)) {
  it(`cli/process-ctl-certificates with ${version}`, async (t) => {
    const folder = tempFolder();
    const install = ({ cert, key }: Certificate, suffix = ""): string[] =>
      Object.entries({ cert, key }).map(([name, text]) => `--${name}${suffix}=${writeIn(folder, name + suffix, text)}`);
    const ca = writeIn(folder, "ca", authority.ca);
    const crl = writeIn(folder, "crl", authority.revoke(new X509Certificate(revoked.cert).serialNumber));
    const member = new LabMember(await newPlace(folder, "one"), "inside");
    const endpoint = member.clientUrl.replace("http", "https");
    await member.serveFor(t, [
      initialCluster([member.place]),
      `--listen-client-urls=${member.clientUrl},${endpoint}`,
      ...[`--trusted-ca-file=${ca}`, `--client-crl-file=${crl}`, `--tls-max-version=${version}`],
      ...install(valid, "-file"),
    ]);
    const ctl = new Ctl({ ETCDCTL_ENDPOINTS: endpoint, ETCDCTL_CACERT: ca });
    for (const [name, ofMember, ofClient, says] of cases) {
      await t.test(`explains ${name}`, async () => {
        install(ofMember, "-file");
        const { code, err } = await ctl.run("get", "a", ...(ofClient ? install(ofClient) : []));
        assert.match(err, says);
        assert.doesNotMatch(err, ofClient ? /dial-timeout|SSL routines|Give one/ : /dial-timeout|SSL routines/);
        assert.equal(code, 3);
      });
    }
  });
}
