import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { nodeTlsHost, textsOf } from "@quorate/flags";
import { createCertificateAuthority, tempFolder } from "@quorate/testkit";
import { readProxyCommand } from "./command.ts";
import type { ProxyRequest } from "./request.ts";

const folder = tempFolder();
const authority = createCertificateAuthority("authority");

function fileOf(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

function requestOf(...flags: readonly string[]): ProxyRequest {
  const command = readProxyCommand(["start", ...flags], nodeTlsHost);
  return command.kind === "start" ? command.request : assert.fail(JSON.stringify(command));
}

function problemOf(...flags: readonly string[]): string {
  const command = readProxyCommand(["start", ...flags], nodeTlsHost);
  return command.kind === "refuse" ? command.problem : assert.fail(`no problem but ${command.kind}`);
}

describe("proxy/grpc-proxy/command", () => {
  it("has etcd's defaults", () => {
    const { endpoints, discovery, syncIntervalMs, members, clients, ...rest } = requestOf();
    assert.deepEqual(textsOf(endpoints), ["http://127.0.0.1:2379"]);
    assert.deepEqual([discovery, syncIntervalMs], [undefined, 0]);
    assert.deepEqual(members, {
      tls: undefined,
      skipsVerification: false,
      pings: { intervalMs: Number.POSITIVE_INFINITY, timeoutMs: 20_000, withoutStreams: false },
      maxReceiveBytes: 2 ** 31 - 1,
    });
    const { listen, tls, pings, maxConcurrentStreams, maxRequestBytes, hasProfiles, metricsUrl } = clients;
    assert.deepEqual([listen.host, listen.port, tls, hasProfiles], ["127.0.0.1", 23_790, undefined, false]);
    assert.deepEqual(pings, { minTimeMs: 5_000, intervalMs: 7_200_000, timeoutMs: 20_000 });
    assert.deepEqual([maxConcurrentStreams, maxRequestBytes, metricsUrl], [2 ** 32 - 1, 1_572_864, undefined]);
    assert.deepEqual(rest, {
      namespace: "",
      advertiseUrl: "127.0.0.1:23790",
      memoryLimitBytes: 0,
      registration: undefined,
    });
  });

  it("dials with TLS where a URL says so, or a flag of TLS is given", () => {
    const ca = fileOf("ca.crt", authority.ca);
    const list = "--endpoints=m1:1,http://m2:2/,https://m3:3";
    assert.deepEqual(textsOf(requestOf(list).endpoints), ["http://m1:1", "http://m2:2", "https://m3:3"]);
    for (const flag of [`--cacert=${ca}`, "--insecure-skip-tls-verify"]) {
      assert.deepEqual(textsOf(requestOf(list, flag).endpoints), ["https://m1:1", "http://m2:2", "https://m3:3"]);
    }
    assert.deepEqual(textsOf(requestOf("--endpoints=a:1", "--endpoints", "b:2").endpoints), [
      "http://a:1",
      "http://b:2",
    ]);
  });

  it("refuses a client certificate with a common name", () => {
    const { cert, key } = authority.issue("somebody");
    const [named, secret] = [fileOf("named.crt", cert), fileOf("named.key", key)];
    const problem = problemOf(`--cert=${named}`, `--key=${secret}`);
    assert.equal(problem, `cert has non empty Common Name (somebody): ${named}`);
    const other = authority.issue("");
    const files = [`--cert=${fileOf("other.crt", other.cert)}`, `--key=${fileOf("other.key", other.key)}`];
    assert.equal(requestOf(...files).members.tls?.cert, other.cert);
    assert.match(problemOf(`--cert=${named}`), /^KeyFile and CertFile must both be present/);
    assert.match(problemOf("--cacert=/no/such"), /^--cacert cannot be read/);
  });

  it("serves TLS with the files given, or with a self-signed certificate", () => {
    const { cert, key } = authority.issue("proxy");
    const files = [`--cert-file=${fileOf("p.crt", cert)}`, `--key-file=${fileOf("p.key", key)}`];
    const suites = "--listen-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    const { tls } = requestOf(...files, suites, "--tls-max-version=TLS1.2").clients;
    assert.deepEqual(
      [tls?.cert, tls?.clientCertAuth, tls?.ciphers, tls?.maxVersion],
      [cert, false, "ECDHE-RSA-AES128-GCM-SHA256", "TLSv1.2"],
    );
    assert.equal(
      requestOf(...files, `--trusted-ca-file=${fileOf("c.crt", authority.ca)}`).clients.tls?.clientCertAuth,
      true,
    );
    const own = requestOf("--auto-tls", "--data-dir=d", "--self-signed-cert-validity=3").clients.tls?.own;
    assert.deepEqual(own, { folder: "d/fixtures/proxy", names: ["127.0.0.1"], validYears: 3 });
  });

  it("refuses a revocation list unless it verifies clients", () => {
    const { cert, key } = authority.issue("proxy");
    const pair = [`--cert-file=${fileOf("p.crt", cert)}`, `--key-file=${fileOf("p.key", key)}`];
    const crl = `--client-crl-file=${fileOf("p.crl", authority.revoke())}`;
    for (const flags of [[], pair, ["--auto-tls"]])
      assert.match(problemOf(crl, ...flags), /^--client-crl-file would have no effect: .*--trusted-ca-file/);
    const ca = `--trusted-ca-file=${fileOf("c.crt", authority.ca)}`;
    assert.match(requestOf(crl, ca, ...pair, "--auto-tls").clients.tls?.crl ?? "", /X509 CRL/);
  });

  it("rejects invalid command lines", () => {
    assert.match(problemOf("--x"), /^unknown flag: --x/);
    assert.match(problemOf("x"), /^unknown command "x"/);
    assert.equal(problemOf("--endpoints="), "no endpoints found");
    assert.equal(problemOf("--endpoints=m1"), 'error parsing endpoint "m1"');
    assert.equal(problemOf("--listen-addr=1"), "failed to validate listen address: 1");
    assert.match(problemOf("--metrics-addr=127.0.0.1:1"), /^cannot parse "127.0.0.1:1"/);
    assert.match(problemOf("--metrics-addr=https://127.0.0.1:1"), /must be provided for metrics secure url/);
    assert.equal(problemOf("--resolver-prefix=p"), "invalid resolver-ttl 0");
    assert.equal(problemOf("--resolver-ttl=5"), 'invalid resolver-prefix ""');
    assert.match(
      problemOf("--resolver-prefix=p", "--resolver-ttl=5", "--advertise-client-url="),
      /^invalid advertise-client-url/,
    );
    assert.match(problemOf("--auto-tls", "--self-signed-cert-validity=0"), /must be >0/);
    assert.match(problemOf("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"), /is greater than max version/);
    assert.match(problemOf("--grpc-keepalive-timeout=5"), /^invalid argument "5"/);
    for (const flag of ["--experimental-leasing-prefix=l", "--experimental-serializable-ordering"]) {
      assert.match(problemOf(flag), /is not supported: start without it$/);
    }
    assert.equal(requestOf("--experimental-serializable-ordering=0").namespace, "");
  });

  it("prints help, with flags only for the command itself", () => {
    const [group, command] = [readProxyCommand([], nodeTlsHost), readProxyCommand(["start", "-h"], nodeTlsHost)];
    assert.ok(group.kind === "print" && command.kind === "print");
    assert.match(group.text, /See "quorate grpc-proxy start --help"\.\n$/);
    assert.match(command.text, /^ {2}--resolver-ttl NUMBER$/m);
  });
});
