/** What `status` shows of the members' warnings, and who may see them. */
import assert from "node:assert/strict";
import { connect as connectTcp } from "node:net";
import { describe, it } from "node:test";
import { connect } from "node:tls";
import { idToHex } from "@quorate/base";
import { INSPECT_PATH } from "@quorate/fronts";
import { ETCD_RELEASES, LabCluster, put, SERVER_MAIN, tlsFlags, urlOf, writeIn } from "@quorate/harness";
import { AuthService, KVService } from "@quorate/proto";
import {
  commandOutput,
  createCertificateAuthority,
  freePort,
  runCommand,
  skipWithoutEtcd,
  tempFolder,
} from "@quorate/testkit";
import { release } from "../testing/node-release.ts";
import { LONG_TIMEOUTS, statusAt } from "../testing/node-status.ts";

/** With these flags, a busy machine causes no election and no warning. */
const PATIENT = [
  ...["--heartbeat-interval=500", "--election-timeout=2500", "--bcrypt-cost=4"],
  ...["--warning-apply-duration=1m", "--warning-unary-request-duration=1m"],
];
const FORWARDED = `${INSPECT_PATH}/quoratepb.Warnings/Report`;
const OLDER = release("1466ccf");

function quorate(url, ...args) {
  return commandOutput(process.execPath, [SERVER_MAIN, ...args, ...LONG_TIMEOUTS, `--endpoints=${url}`]);
}

async function post(url, body, headers = {}) {
  return (await fetch(url, { method: "POST", body, headers })).text();
}

async function reportAt({ clientUrl }, headers = {}) {
  return JSON.parse(await post(`${clientUrl}/v3/warnings/report`, '{"cluster":true}', headers)).members;
}

function closed(socket) {
  return new Promise((done) => socket.on("error", done).on("close", done).resume());
}

describe("server/process-warnings", { concurrency: 2 }, () => {
  it("shows an expired client certificate despite a scanner, and causes no warning itself", async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 1, flags: PATIENT });
    const [member] = cluster.members;
    const [clients, peers] = ["clients", "peers"].map((name) => createCertificateAuthority(name));
    const [url, peerUrl] = [member.clientUrl, member.peerUrl].map((plain) => plain.replace("http", "https"));
    const plainPeerUrl = urlOf(await freePort());
    await cluster.boot(member, [
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, `--initial-cluster=m1=${peerUrl}`],
      ...[`--listen-peer-urls=${peerUrl},${plainPeerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
      ...[...tlsFlags(clients.issue("m1"), clients.ca), "--client-cert-auth"],
      ...[...tlsFlags(peers.issue("m1"), peers.ca, "peer-"), "--peer-client-cert-auth"],
    ]);
    await member.loggedReady();
    const files = Object.entries({ ...clients.issue("root"), cacert: clients.ca });
    const flags = files.map(([name, text]) => `--${name}=${writeIn(tempFolder(), name, text)}`);
    const { members } = JSON.parse(await quorate(url, "status", "--json", ...flags));
    assert.ok(members[0].certificates.some(({ use }) => use === "peer"));
    await quorate(url, "status", ...flags);
    assert.doesNotMatch(member.log, /rejected connection/);
    assert.match(await quorate(url, "status", "--all-warnings", ...flags), /^ {2}once, \w+ ago: scheme is HTTP/m);

    const at = { host: "127.0.0.1", port: member.place.clientPort };
    const expired = clients.issue("app", undefined, { fromMs: Date.now() - 9e6, untilMs: Date.now() - 6e6 });
    for (let i = 0; i < 5; i++) await closed(connect({ ...at, ca: clients.ca, ...expired }));
    for (let i = 0; i < 30; i++) await closed(connectTcp(at).end(`GET /${i} HTTP/1.0\r\n\r\n`));
    assert.match(
      await quorate(url, "status", ...flags),
      /No problems found\.\n\nRecent warnings of m1:\n {2}5 times .*127\.0\.0\.1.*has expired.*\n {2}30 times .*\n?$/,
    );
    const [, clusterId] = /"cluster-id":"(\w+)"/.exec(member.log);
    assert.match(await post(plainPeerUrl + FORWARDED, "", { "x-etcd-cluster-id": clusterId }), /not report warnings/);
  });

  it("shows failed logins to root alone, as text, and never an unknown name", async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2, flags: PATIENT });
    const [first, second] = cluster.members;
    // Nothing listens at the advertised URL, so `status` has to ask through the first member.
    const hidden = ["--log-level=error", `--advertise-client-urls=${urlOf(await freePort())}`];
    await Promise.all([cluster.boot(first), cluster.boot(second, hidden)]);
    const [{ header }] = await Promise.all([first.ready(), second.ready()]);
    const odd = "odd\x1b[2J\nError";
    for (const name of ["root", "ann", odd]) await quorate(first.clientUrl, "user", "add", `${name}:secret`);
    await quorate(first.clientUrl, "auth", "enable");
    for (let i = 0; i < 30; i++) {
      await first.client.failure(AuthService.authenticate, { name: "hunter2", password: "x" });
      await second.client.failure(AuthService.authenticate, { name: odd, password: "hunter2" });
    }
    const text = await quorate(first.clientUrl, "status", "--user=root:secret");
    assert.match(
      text,
      /of m1:\n {2}30 times .*failed login \(the latest: remote-addr=127\.0\.0\.1, reason=unknown user\)/,
    );
    assert.match(text, /of m2:\n {2}30 times .*wrong password, user=odd\\u001b\[2J\\(n|u000a)Error\)/);
    assert.doesNotMatch(text + first.log + second.log, /hunter2/);
    assert.equal(first.log.match(/failed login/g).length, 10);
    await first.client.failure(AuthService.authenticate, { name: "root", password: "x" });
    await cluster.wait("the flood does not hide it", () => /failed login.*"root"/.exec(first.log) ?? undefined);

    const asAnn = await statusAt(cluster.clientUrls, "--user=ann:secret", ...LONG_TIMEOUTS);
    assert.deepEqual(asAnn.warnings, ["m1: they need the role root", "m2: they need the role root"]);
    const { token } = await second.client.ok(AuthService.authenticate, { name: "ann", password: "secret" });
    const headers = { "x-etcd-cluster-id": idToHex(header.clusterId) };
    assert.match(await post(second.peerUrl + FORWARDED, "", headers), /user name is empty/);
    assert.match(await post(second.peerUrl + FORWARDED, "", { ...headers, authorization: token }), /permission denied/);
    const open = ["/quorate/state", "/metrics"].map(async (path) => (await fetch(second.clientUrl + path)).text());
    for (const body of await Promise.all([...open, post(`${second.peerUrl}${INSPECT_PATH}/report`, "", headers)]))
      assert.ok(body.includes("3.5") && !body.includes("wrong password"), body);
  });

  it("keeps refused requests, except those of status and health checks", async (t) => {
    const flags = [...PATIENT, "--max-txn-ops=1", "--max-request-bytes=1000"];
    const [{ client, clientUrl }] = (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags })).members;
    for (const size of [2_000, 600_000]) await client.failure(KVService.put, put("k", "x".repeat(size)));
    await post(`${clientUrl}/v3/kv/txn`, '{"compare":[{"key":"YQ=="},{"key":"YQ=="}]}');
    for (const name of ["root", "ann"]) await quorate(clientUrl, "user", "add", `${name}:secret`);
    await quorate(clientUrl, "auth", "enable");
    await statusAt([clientUrl], "--user=ann:secret", ...LONG_TIMEOUTS);
    for (const key of ["k", "health"]) await assert.rejects(quorate(clientUrl, "get", key, "--user=ann:secret"));
    const { warnings } = await statusAt([clientUrl], "--all-warnings", "--user=root:secret", ...LONG_TIMEOUTS);
    const lines = warnings.filter((line) => line.includes(" a request")).sort();
    assert.equal(lines.length, 4, lines.join("\n"));
    assert.match(lines[0], /1 denied .*permission denied.*Range, user=ann, address=127/);
    assert.match(lines[1], /request is too large, limit=--max-request-bytes/);
    assert.match(lines[2], /too many operations.*--max-txn-ops/);
    assert.match(lines[3], /larger than max.*--max-request-bytes.*address=127/);
  });

  it("names the caller of denied HTTP calls and watches, and quotes no request", async (t) => {
    const [{ client, clientUrl }] = (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: PATIENT }))
      .members;
    for (const name of ["root", "ann"]) await quorate(clientUrl, "user", "add", `${name}:secret`);
    await quorate(clientUrl, "auth", "enable");
    await statusAt([clientUrl], ...LONG_TIMEOUTS);
    await assert.rejects(quorate(clientUrl, "get", "health"));
    const { token } = await client.ok(AuthService.authenticate, { name: "ann", password: "secret" });
    const headers = { authorization: token };
    await post(`${clientUrl}/v3/kv/put`, '{"key":"YQ=="}');
    await post(`${clientUrl}/v3/kv/put`, '{"key":"YQ=="}', headers);
    await post(`${clientUrl}/v3/auth/authenticate`, '{"password":hunter2}');
    const seen = async () => {
      const { warnings } = await statusAt([clientUrl], "--all-warnings", "--user=root:secret", ...LONG_TIMEOUTS);
      return warnings.filter((line) => line.includes("a request")).sort();
    };
    assert.deepEqual(await seen(), [
      "m1: 1 a request failed error=malformed JSON request, method=/etcdserverpb.Auth/Authenticate, address=127.0.0.1",
      "m1: 1 denied a request error=etcdserver: permission denied, method=/etcdserverpb.KV/Put, user=ann, address=127.0.0.1",
      "m1: 1 denied a request error=etcdserver: user name is empty, method=/etcdserverpb.KV/Put, address=127.0.0.1",
    ]);
    const body = '{"create_request":{"key":"YQ=="}}';
    const watch = (await fetch(`${clientUrl}/v3/watch`, { method: "POST", body, headers })).body.getReader();
    await watch.read();
    await watch.cancel();
    assert.match((await seen()).at(-1), /^m1: 2 denied .*=etcdserver: permission denied.*Watch, user=ann, address=127/);
  });

  it("shows a watch that keeps retrying a compacted revision", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: PATIENT });
    const [member] = cluster.members;
    for (const value of ["1", "2", "3"]) await member.client.ok(KVService.put, put("a", value));
    await member.client.ok(KVService.compact, { revision: 4 });
    const body = '{"create_request":{"key":"YQ==","start_revision":2}}';
    const { details } = await cluster.wait("the watch is a warning", async () => {
      const response = await fetch(`${member.clientUrl}/v3/watch`, { method: "POST", body });
      for await (const chunk of response.body) if (Buffer.from(chunk).includes("compact_revision")) break;
      return (await reportAt(member))[0].warnings?.find(({ message }) => message === "a request failed");
    });
    assert.match(details, /has been compacted.*Watch, revision=2, address=127/);
  });

  it("names a client of the v2 API, but neither other unknown paths nor a migration check", async (t) => {
    const [member] = (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: PATIENT })).members;
    const call = async (path) => assert.equal(await post(member.clientUrl + path), "404 page not found\n");
    for (const path of ["/v1/keys", "/v2x", "/favicon.ico"]) await call(path);
    await runCommand(process.execPath, [SERVER_MAIN, "migrate", "check", `--endpoints=${member.clientUrl}`]);
    assert.doesNotMatch(member.log, /v2 API/);
    for (let i = 0; i < 30; i++) await call("/v2/keys/hunter2");
    const text = await quorate(member.clientUrl, "status");
    assert.match(text, /No problems found\.\n\nRecent warnings of m1:\n {2}30 times .*v2 API.*addr=127\.0\.0\.1/);
    assert.doesNotMatch(text + member.log, /hunter2/);
    assert.equal(member.log.match(/v2 API/g).length, 1);
  });

  it("names a cluster ID mismatch, and logs it once", async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3 });
    const [first, second, third] = cluster.members;
    await Promise.all([cluster.boot(first), cluster.boot(second), cluster.boot(third, ["--initial-cluster-token=x"])]);
    await first.ready();
    await cluster.wait("the mismatch recurs", async () =>
      (await statusAt([first.clientUrl])).warnings.find((line) => /^m1.*ID mismatch.*cluster-token/.test(line)),
    );
    assert.equal(first.log.match(/ID mismatch/g).length, 1);
  });

  it("shows a peer that is down, and nothing after a rolling restart", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: PATIENT });
    for (const member of cluster.members) {
      await member.stop();
      await cluster.wait("the others complain", async () =>
        (await reportAt(cluster.running[0])).find(({ warnings = [] }) =>
          warnings.some(({ is_recurring, details }) => is_recurring && details?.includes(member.peerUrl)),
        ),
      );
      await cluster.boot(member);
      await member.healthy();
    }
    const { codes, warnings } = await statusAt(cluster.clientUrls, ...LONG_TIMEOUTS);
    assert.deepEqual([codes, warnings], [[], []]);
  });

  it("does not complain of etcd and an older release", { skip: OLDER.skip || skipWithoutEtcd() }, async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3, flags: PATIENT.slice(0, 2) });
    cluster.members[1].use(OLDER.program);
    cluster.members[2].use(ETCD_RELEASES[0].program);
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    await Promise.all(cluster.members.map((member) => member.healthy()));
    assert.doesNotMatch(await quorate(cluster.clientUrls[0], "status"), /Cannot see/);
    await cluster.wait(
      "no member has an error",
      async () => (await reportAt(cluster.members[0])).every(({ error }) => !error) || undefined,
    );
  });
});
