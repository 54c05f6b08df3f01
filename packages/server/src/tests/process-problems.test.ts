/** `status`, the dashboard and the metrics when the files and settings of running members drift apart. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { connect } from "node:tls";
import { VERSION } from "@quorate/base";
import { LabCluster, LabMember, newPlace, put, SERVER_MAIN, urlOf, writeIn } from "@quorate/harness";
import { ClusterService, decodeReportedMember, KVService, newMemberAddRequest } from "@quorate/proto";
import {
  commandOutput,
  createCertificateAuthority,
  etcdRelease,
  freePort,
  request,
  tempFolder,
} from "@quorate/testkit";
import { release } from "../testing/node-release.ts";
import { LONG_TIMEOUTS, statusAt, untilStatus } from "../testing/node-status.ts";

/** With this timeout a busy machine causes no election. */
const PATIENT = "--election-timeout=2000";
const authority = createCertificateAuthority("ours");
const serialOf = ({ cert }) => new X509Certificate(cert).serialNumber;

function quorate(member, ...args) {
  return commandOutput(process.execPath, [SERVER_MAIN, ...args, ...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`]);
}

async function kindsAt({ place }) {
  const { body } = await request(place.clientPort, "GET", "/metrics");
  return Array.from(body.matchAll(/^quorate_server_problem\{kind="(\w+)"\} 1$/gm), ([, kind]) => kind).join();
}

function untilKinds(member, kinds) {
  return member.wait(`its problems are [${kinds}]`, async () => (await kindsAt(member)) === kinds || undefined);
}

async function stateOf({ clientUrl }) {
  return Buffer.from(await (await fetch(`${clientUrl}/quorate/state`)).arrayBuffer());
}

/** Waits until the member's failures to connect have lasted long enough to be reported. */
function untilDialFails(member) {
  const peers = async () => decodeReportedMember(await stateOf(member)).report.health.peers;
  return member.wait("a dial fails", async () => (await peers()).find(({ dialFailure }) => dialFailure));
}

/** Starts members with TLS between them. `install` writes a member's files, which are named after their flags. */
async function startWithTls(t, size) {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size, flags: [PATIENT] });
  const { members } = cluster;
  const folder = tempFolder();
  const install = (i, files) =>
    Object.entries(files).map(([name, text]) => `--peer-${name}-file=${writeIn(folder, `${name}${i}`, text)}`);
  const urls = members.map(({ peerUrl }) => peerUrl.replace("http", "https"));
  const pairs = members.map(({ place }) => authority.issue(place.name));
  for (const [i, member] of members.entries()) {
    await cluster.boot(member, [
      `--initial-cluster=${urls.map((url, n) => `m${n + 1}=${url}`)}`,
      ...[`--listen-peer-urls=${urls[i]}`, `--initial-advertise-peer-urls=${urls[i]}`, "--peer-client-cert-auth"],
      ...install(i, { ...pairs[i], "trusted-ca": authority.ca, crl: authority.revoke() }),
    ]);
  }
  await Promise.all(members.map((member) => member.loggedReady()));
  return { cluster, members, pairs, install, folder };
}

describe("server/process-problems", { concurrency: 2 }, () => {
  it("finds no error during a renewal, and nothing afterwards, although the old certificates still call", async (t) => {
    const { cluster, members, pairs, install, folder } = await startWithTls(t, 3);
    const renewed = members.map(({ place }) => authority.issue(place.name));
    install(0, { cert: renewed[0].cert });
    rmSync(join(folder, "key1"));
    const half = await statusAt(cluster.clientUrls, ...LONG_TIMEOUTS);
    assert.deepEqual([half.exitCode, half.codes], [0, ["warning MemberProblem"]]);
    assert.match(half.text, /m1, m2 cannot load a certificate, key.*peer port, so the next start will fail/);
    const state = await stateOf(members[1]);
    assert.ok(state.length < 1_000 && !state.includes(folder), `${state}`);
    install(1, pairs[1]);
    assert.equal(await kindsAt(members[1]), "");
    for (const i of [0, 1, 2]) install(i, renewed[i]);

    const serials = pairs.map(serialOf);
    install(0, { crl: authority.revoke(...serials) });
    await untilStatus(
      cluster,
      ["warning SettingsDiffer"],
      members[1],
      /peer-crl-file: 3 revoked .* m1; 0 revoked at m2, m3/,
    );
    for (const i of [1, 2]) install(i, { crl: authority.revoke(...serials.reverse()) });
    await untilStatus(cluster, [], members[1]);
    for (const pair of [pairs[2], createCertificateAuthority("other").issue("m3")]) {
      const socket = connect({ host: "127.0.0.1", port: members[0].place.peerPort, ca: authority.ca, ...pair });
      await new Promise((closed) => socket.on("error", closed).on("close", closed).resume());
      assert.equal(await kindsAt(members[0]), "");
    }
  });

  it("says why a member's certificate is refused", async (t) => {
    const { cluster, members, pairs, install } = await startWithTls(t, 2);
    for (const i of [0, 1]) install(i, { crl: authority.revoke(serialOf(pairs[1])) });
    await untilKinds(members[0], "peer_revoked");
    install(1, authority.issue("m2", { hosts: [], ipv4: ["127.0.0.9"] }));
    await untilKinds(members[0], "peer_address");
    await Promise.all(members.map(untilDialFails));
    const { text } = await statusAt(cluster.clientUrls, ...LONG_TIMEOUTS);
    assert.match(text, /m2 is refused by m1: its peer certificate lacks the address/);
    assert.doesNotMatch(text, /m2 cannot connect|agree on TLS/);
    install(1, authority.issue("m2"));
    await untilKinds(members[0], "");
  });

  it("names the settings that differ, and the command for a member that has moved", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: [PATIENT] });
    const [first, , third] = cluster.members;
    const url = urlOf(await freePort());
    await third.stop();
    assert.match((await statusAt(cluster.clientUrls)).text, /may be waiting.*systemctl status/);
    await cluster.boot(third, [
      ...[`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`],
      ...["--quota-backend-bytes=50000000", "--max-request-bytes=100000"],
      ...["--heartbeat-interval=150", "--election-timeout=3000"],
      `--auth-token=jwt,sign-method=ES256,priv-key=${writeIn(tempFolder(), "key", authority.issue("jwt").key)}`,
    ]);
    await untilDialFails(first);
    const hasSettled = async () => !decodeReportedMember(await stateOf(third)).report.health.hasJustStarted;
    await third.ready();
    await third.wait("its start is over", async () => (await hasSettled()) || undefined);
    const differences = Array(5).fill("warning SettingsDiffer");
    const { problems, text } = await untilStatus(cluster, [...differences, "warning MemberProblem"], third);
    assert.match(text, /2147483648 at m1, m2; 50000000 at m3.*100000 at m3.*simple at m1, m2; ES256 key \w+ at m3/);
    assert.match(
      text,
      /--heartbeat-interval: 100 at m1, m2; 150 at m3.*--election-timeout: 2000 at m1, m2; 3000 at m3/,
    );
    assert.doesNotMatch(text, /firewall/);
    assert.doesNotMatch(first.log, /runs twice/);
    await quorate(first, ...problems[5].advice[0].command);
    await untilKinds(third, "");
    await untilStatus(cluster, differences, first);
  });

  for (const [name, { program, skip }, releases] of [
    ["this release", {}, `Release: Quorate ${VERSION}.`],
    ["0.7.0", release("bb4a519"), `Releases: Quorate ${VERSION} (m1); Quorate 0.7.0 (m2).`],
    ["an older release", release("1466ccf"), `Releases: Quorate ${VERSION} (m1); Quorate 0.6.0 (m2).`],
    ["etcd", etcdRelease("3.7"), `Releases: Quorate ${VERSION} (m1); etcd 3.7.`],
  ]) {
    it(`names the releases, and both processes if a copy of a member of ${name} is started`, { skip }, async (t) => {
      const flags = ["--strict-reconfig-check=false"];
      const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2, flags });
      const [first, original] = cluster.members;
      if (program !== undefined) original.use(program);
      await Promise.all([cluster.boot(first, [PATIENT]), cluster.boot(original)]);
      await Promise.all(cluster.members.map((member) => member.healthy()));
      const table = await quorate(first, "status");
      // The others do not report their timers.
      assert.equal(table.includes("differ in --election-timeout"), program === undefined, table);
      assert.ok(table.includes(`\n\n${releases}`), table);

      // The next commit would end whichever process misses it. Two voters that never start prevent that.
      for (let i = 0; i < 2; i++) {
        const peerURLs = [urlOf(await freePort())];
        await first.client.ok(ClusterService.memberAdd, newMemberAddRequest({ peerURLs }));
      }
      await first.wait("there is no leader", async () => (await first.status())?.leader === 0n || undefined);
      const copy = new LabMember(await newPlace(cluster.root, "copy"), "spawned", program);
      t.after(() => copy.dispose());
      cpSync(original.place.dataDir, copy.place.dataDir, { recursive: true });
      await copy.start(flags);
      const look = () => statusAt([first.clientUrl], "--command-timeout=2s");
      const isDuplicate = ({ kind }) => kind === "peer_duplicate";
      await untilKinds(first, "peer_duplicate");
      const { severity, summary } = await first.wait("status says so", async () =>
        (await look()).problems.find(isDuplicate),
      );
      assert.equal(severity, "error");
      for (const text of ["m2 runs twice", original.peerUrl, copy.peerUrl]) assert.ok(summary.includes(text), summary);

      const findWarning = async () => (await look()).warnings.find((line) => line.includes(copy.peerUrl));
      await first.wait("the warning recurs", findWarning);
      await copy.kill();
      await untilKinds(first, "");
      assert.match(await findWarning(), /runs twice/);
    });
  }

  it("reports a data directory that is gone while writes succeed, and shows whether auth is on", async (t) => {
    const folder = tempFolder();
    const limits = writeIn(folder, "limits", "rules: []\n");
    const flags = ["--bcrypt-cost=4", `--limits=${limits}`];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const [member] = cluster.members;
    const { dataDir } = member.place;
    assert.match(await quorate(member, "status"), /Auth: off\.\nNo problems/);
    for (const path of [dataDir, limits]) renameSync(path, `${path}.moved`);
    await untilKinds(member, "data_missing,limits_file");
    await member.client.ok(KVService.put, put("a", "1"));
    await untilStatus(cluster, ["error MemberProblem", "warning MemberProblem"], member, /files of m1 were deleted/);
    for (const path of [dataDir, limits]) renameSync(`${path}.moved`, path);
    await untilKinds(member, "");
    await quorate(member, "user", "add", "root:secret");
    await quorate(member, "auth", "enable");
    assert.match(await quorate(member, "status", "--user=root:secret"), /Auth: on\.\nNo problems/);
  });
});
