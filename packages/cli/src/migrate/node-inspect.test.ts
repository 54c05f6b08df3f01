/** The command as an operator runs it, against real members, and against what only looks like one. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer as createHttp } from "node:http";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { describe, it } from "node:test";
import { createServer as createTls } from "node:tls";
import { nodeTlsHost } from "@quorate/flags";
import {
  enableAuth,
  LabCluster,
  LabMember,
  newPlace,
  SERVER_MAIN,
  startEtcd,
  tlsFlags,
  writeIn,
} from "@quorate/harness";
import { AuthService, ClusterService, newMemberAddRequest } from "@quorate/proto";
import {
  createCertificateAuthority,
  createWeakAuthority,
  DnsServer,
  etcdRelease,
  freePort,
  listenOnLoopback,
  runCommand,
  skipWithoutEtcd,
  tempFolder,
  waitUntil,
} from "@quorate/testkit";
import { readMigrateCommand } from "./command.ts";
import { inspectCluster } from "./node-inspect.ts";

const WITHIN_MS = 60_000;
/** A busy machine needs time. */
const PATIENCE = ["--dial-timeout=30s", "--command-timeout=30s"];

/** @returns the exit code and both outputs */
function check(endpoints, ...flags) {
  const argv = [SERVER_MAIN, "migrate", "check", `--endpoints=${endpoints}`, ...PATIENCE, ...flags];
  return runCommand(process.execPath, argv, { env: {}, timeoutMs: 0 });
}

/** The first report without errors: new members need a while to agree on a version. */
function passingReport(endpoints, ...flags) {
  return waitUntil("the cluster can migrate", WITHIN_MS, async () => {
    const { exitCode, stdout } = await check(endpoints, "--write-out=json", ...flags);
    return exitCode === 0 ? JSON.parse(stdout) : undefined;
  });
}

async function listen(t, server) {
  t.after(() => {
    server.closeAllConnections?.();
    server.close();
  });
  return `127.0.0.1:${await listenOnLoopback(server)}`;
}

const textOf = ({ findings }, about) => findings.find((finding) => finding.about === about)?.text;

describe("cli/migrate", () => {
  it("checks an etcd", { skip: skipWithoutEtcd() }, async (t) => {
    const etcd = await startEtcd();
    t.after(() => etcd.stop());
    const report = await passingReport(`127.0.0.1:${etcd.clientPort}`);
    assert.equal(report.members, "1 member. etcd: default");
    assert.equal(textOf(report, "leader"), "default");
    assert.match(textOf(report, "versions"), /^etcd 3\.\d+\.\d+$/);
    assert.match(textOf(report, "quorum"), /^the only voter/);
    assert.match(textOf(report, "data"), /^equal on default at revision 1$/);
    assert.equal(textOf(report, "flags"), "Quorate accepts all visible flags");
    const commands = report.steps.flatMap((step) => step.commands);
    assert.ok(commands.some((line) => line.startsWith("quorate --name=default --data-dir=")));
  });

  const { program, skip } = etcdRelease("3.7");
  it("reports a CA that is too weak, although the members do not present it", { skip }, async (t) => {
    const weak = createWeakAuthority("weak");
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2, program });
    const urls = cluster.members.map(({ peerUrl }) => peerUrl.replace("http", "https"));
    const secure = `https://127.0.0.1:${await freePort()}`;
    for (const [i, member] of cluster.members.entries()) {
      await cluster.boot(member, [
        `--initial-cluster=m1=${urls[0]},m2=${urls[1]}`,
        ...[`--listen-peer-urls=${urls[i]}`, `--initial-advertise-peer-urls=${urls[i]}`],
        ...tlsFlags(weak.issue("peer"), weak.ca, "peer-"),
        ...(i === 0 ? [`--listen-client-urls=${member.clientUrl},${secure}`, ...tlsFlags(weak.issue("m1"))] : []),
      ]);
    }
    await Promise.all(cluster.members.map((member) => member.healthy()));
    const { stdout } = await check(secure, "--insecure-skip-tls-verify");
    assert.match(stdout, /^stop +tls +m1 and m2: the CA of the peer certificate has a key that is too weak/m);
    assert.match(stdout, /^look +tls +m1: the CA of the server certificate has a key that is too weak/m);
    const { stderr } = await check(secure, `--cacert=${writeIn(tempFolder(), "ca", weak.ca)}`);
    assert.match(stderr, /its certificate, or the CA's, is too weak for OpenSSL/);
  });

  it("finds the other members, and prints the steps back to etcd", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const report = await passingReport(`127.0.0.1:${cluster.members[0].place.clientPort}`);
    assert.equal(report.members, "3 members. Quorate: m1, m2 and m3");
    assert.equal(report.direction, "to-etcd");
    const starts = report.steps.flatMap((step) => step.commands).filter((line) => line.startsWith("etcd "));
    assert.deepEqual(starts.map((line) => /--name=(\S+)/.exec(line)[1]).sort(), ["m1", "m2", "m3"]);

    const tls = { ...createCertificateAuthority("ca").issue("front"), ALPNProtocols: ["http/1.1", "h2"] };
    const relay = (socket) =>
      pipeline(socket, connect(cluster.members[0].place.clientPort, "127.0.0.1"), socket, () => {});
    const front = `https://${await listen(t, createTls(tls, relay))}`;
    const secured = await check(front, "--insecure-skip-tls-verify", "--auth-jwt-token=a.b.c");
    assert.match(secured.stdout, /m2 is unreachable: .* has no TLS/);

    await cluster.members[2].kill();
    const { exitCode, stdout } = await check(`127.0.0.1:${cluster.members[0].place.clientPort}`);
    assert.equal(exitCode, 1);
    assert.match(stdout, /^ {2}health: m3 is unreachable: .*ECONNREFUSED/m);
  });

  it("accepts a learner, and compares the data of the voters", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const [voter, learner] = [await cluster.leader(), await cluster.place()];
    const add = newMemberAddRequest({ peerURLs: [learner.peerUrl], isLearner: true });
    await voter.client.ok(ClusterService.memberAdd, add);
    await cluster.join(learner, [voter]);
    await learner.ready();
    const report = await passingReport(`127.0.0.1:${voter.place.clientPort}`);
    assert.equal(textOf(report, "learner"), "m2 is a learner; migrate it like the others");
    assert.match(textOf(report, "data"), /^equal on m1 at/);
  });

  it("sends a token, and does not print it", async (t) => {
    const { client, place } = await (await LabCluster.startFor(t, { mode: "inside", size: 1 })).leader();
    await enableAuth(client, "secret");
    const { token } = await client.ok(AuthService.authenticate, { name: "root", password: "secret" });
    const report = await passingReport(`127.0.0.1:${place.clientPort}`, `--auth-jwt-token=${token}`);
    assert.match(textOf(report, "data"), /^equal on m1 at/);
    assert.ok(!JSON.stringify(report).includes(token));
    assert.match(report.steps[0].title, /ETCDCTL_USER.*ETCDCTL_AUTH_JWT_TOKEN/);
    const refused = await check(`127.0.0.1:${place.clientPort}`, "--auth-jwt-token=garbage");
    assert.equal(refused.exitCode, 2);
    assert.match(refused.stderr, /^Error: the token is invalid or has expired/);
  });

  it("reports the error of each endpoint within the timeout", async (t) => {
    const silent = await listen(t, createServer());
    const web = await listen(
      t,
      createHttp((_, response) => response.end("hello")),
    );
    const gone = `127.0.0.1:${await freePort()}`;
    const { exitCode, stdout, stderr } = await check([silent, web, gone].join(), "--command-timeout=2s");
    assert.equal(exitCode, 2);
    assert.equal(stdout, "");
    const [first, ...lines] = stderr.trimEnd().split("\n");
    assert.equal(first, "Error: no endpoint responds");
    assert.equal(lines.length, 3);
    assert.equal(lines[0], `http://${silent}: no response within 2s`);
    assert.match(lines[2], /ECONNREFUSED/);
  });

  it("presents a client certificate, and reports untrusted certificates, also at endpoints from DNS", async (t) => {
    const folder = tempFolder();
    const [ours, theirs] = [createCertificateAuthority("ours"), createCertificateAuthority("theirs")];
    const { cert, key } = ours.issue("client");
    for (const [name, text] of Object.entries({ ours: ours.ca, theirs: theirs.ca, cert, key })) {
      writeFileSync(join(folder, name), text);
    }
    const fileOf = (name) => join(folder, name);
    const member = new LabMember(await newPlace(folder, "m1"), "spawned");
    const url = `https://127.0.0.1:${member.place.clientPort}`;
    await member.start([
      `--initial-cluster=m1=${member.peerUrl}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      ...tlsFlags({ cert, key }, ours.ca),
    ]);
    t.after(() => member.stop());
    const pair = [`--cert=${fileOf("cert")}`, `--key=${fileOf("key")}`];
    await passingReport(url, `--cacert=${fileOf("ours")}`, ...pair);
    const errorOf = async (...flags) => (await check(url, ...flags)).stderr.split("\n")[1];
    assert.match(await errorOf(`--cacert=${fileOf("theirs")}`, ...pair), /certificate/);
    assert.match(await errorOf(`--cacert=${fileOf("ours")}`), /certificate/);

    const record = { name: "localhost", port: member.place.clientPort, priority: 0, weight: 0 };
    const dns = await DnsServer.start({ "_etcd-client-ssl._tcp.example.test": [record] });
    t.after(() => dns.close());
    const discover = (...flags) => {
      const argv = [
        "check",
        "--discovery-srv=example.test",
        `--cacert=${fileOf("ours")}`,
        ...pair,
        ...PATIENCE,
        ...flags,
      ];
      const { request } = readMigrateCommand(argv, {}, nodeTlsHost);
      return inspectCluster({ ...request, srv: { ...request.srv, nameServers: [dns.address] } });
    };
    assert.equal((await discover()).members[0].seen.value.url, `https://localhost:${record.port}`);
    await assert.rejects(discover("--insecure-discovery=false"), /example\.test.*altnames/);
  });
});
