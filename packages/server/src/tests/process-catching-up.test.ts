/** Tests what clients, probes and `status` see of a member that returns, joins or falls behind. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { describe, it } from "node:test";
import { connect as connectTls } from "node:tls";
import {
  buildSlowSync,
  get,
  LabCluster,
  metricSum,
  moveLeader,
  put,
  SERVER_MAIN,
  urlOf,
  watchPrefix,
} from "@quorate/harness";
import { ClusterService, DashboardService, KVService, newMemberAddRequest, WatchService } from "@quorate/proto";
import { freePort, listenOnLoopback, request, runCommand, skipWithoutLinux, tempFolder } from "@quorate/testkit";

const FEW_ENTRIES = ["--snapshot-count=10", "--snapshot-catchup-entries=1"];
const CATCHING_UP = "quorate: the member is catching up with the cluster";
const LOCAL_READ = get("k", { serializable: true });
const PATIENT = { timeoutMs: 60_000 };

/** Stands at the peer URL of `member`, and drops the snapshots for it until `isOpen` is set. */
async function snapshotGate(t, member) {
  const port = await freePort();
  const gate = { isOpen: false, flags: [`--listen-peer-urls=${urlOf(port)}`] };
  const server = createServer((from) => {
    const to = connect(port, "127.0.0.1");
    from.on("data", (chunk) => {
      if (!gate.isOpen && chunk.includes("POST /raft/snapshot")) to.destroy();
    });
    for (const [one, other] of [
      [from, to],
      [to, from],
    ])
      one
        .on("error", () => {})
        .on("close", () => other.destroy())
        .pipe(other);
  });
  await listenOnLoopback(server, member.place.peerPort);
  t.after(() => void server.close());
  return gate;
}

/** Writes until no running member has the earlier entries in its log, and returns the revision. */
async function writePastLog(cluster) {
  const db = await cluster.connect();
  for (let i = 0; i < 100; i++) await db.put("k", `${i}`);
  const { revision } = await db.put("k", "last");
  // A restart drops the entries before the last snapshot.
  const { running } = cluster;
  await Promise.all(running.map((member) => member.stop()));
  await Promise.all(running.map((member) => cluster.boot(member)));
  await cluster.leader();
  return revision;
}

function probes({ place }) {
  const paths = ["/livez", "/health?serializable=true", "/readyz", "/health"];
  return Promise.all(paths.map(async (path) => (await request(place.clientPort, "GET", path)).status));
}

function readOverHttp({ place }) {
  const body = JSON.stringify({ key: btoa("k"), serializable: true });
  return request(place.clientPort, "POST", "/v3/kv/range", { body, ...PATIENT });
}

/** Returns the first response to a serializable read. */
function firstRead(member) {
  return member.waitAlive("it reads", async () => (await member.client.call(KVService.range, LOCAL_READ)).response);
}

async function clusterWithAbsentMember(t) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: FEW_ENTRIES });
  const [absent] = await cluster.followers();
  await absent.loggedReady();
  await absent.client.ok(KVService.put, put("k", "old"));
  await absent.stop();
  return { cluster, absent, revision: await writePastLog(cluster), gate: await snapshotGate(t, absent) };
}

describe("server/process: a member that is catching up", { concurrency: 2 }, () => {
  it("serves nothing older than its start, and is alive but not ready until then", async (t) => {
    const { cluster, absent, revision, gate } = await clusterWithAbsentMember(t);
    const [leader, tlsPort] = [await cluster.leader(), await freePort()];
    const urls = `--listen-client-urls=${absent.clientUrl},https://127.0.0.1:${tlsPort}`;
    await cluster.boot(absent, [...gate.flags, urls, "--auto-tls"]);
    const read = firstRead(absent);
    assert.equal(await Promise.race([absent.logged("refusing clients"), read]), true);
    assert.deepEqual(await probes(absent), [200, 200, 503, 503]);
    const refusal = await readOverHttp(absent);
    assert.deepEqual([refusal.status, JSON.parse(refusal.body).message], [503, CATCHING_UP]);
    // Kubernetes probes an https port with HTTP/2 if the server agrees to it.
    const protocolOfProbe = async () => {
      const socket = connectTls(tlsPort, "127.0.0.1", { ALPNProtocols: ["h2", "http/1.1"], rejectUnauthorized: false });
      await once(socket, "secureConnect");
      return socket.destroy().alpnProtocol;
    };
    assert.equal(await protocolOfProbe(), "http/1.1");
    // The snapshot fails again and again. Between the attempts, that must not look like a loss of large packets.
    await absent.logged("this member is stalled");
    const failures = () => metricSum(leader, "etcd_network_snapshot_send_failures");
    const [views, before] = [new Set(), await failures()];
    while ((await failures()) < before + 5) {
      const { members } = await leader.client.ok(DashboardService.report, {});
      const [from, to] = [leader, absent].map(({ place }) => members.find(({ name }) => name === place.name));
      views.add(from.report.health.peers.find(({ ID }) => ID === to.ID).replication);
    }
    assert.deepEqual([...views], ["snapshot"]);
    const { stdout } = await runCommand(process.execPath, [SERVER_MAIN, "status", `--endpoints=${cluster.clientUrls}`]);
    assert.match(
      stdout,
      new RegExp(`^${absent.place.name}\\t.*\\tcatching up\\t.*\\n[^]*is catching up, and serves no`, "m"),
    );
    gate.isOpen = true;
    assert.equal((await read).header.revision, revision);
    assert.deepEqual(await probes(absent), [200, 200, 200, 200]);
    assert.equal(await protocolOfProbe(), "h2");
  });

  it("serves what it has without a leader, and closes when a leader shows that it is behind", async (t) => {
    const { cluster, absent, revision, gate } = await clusterWithAbsentMember(t);
    const others = cluster.running;
    await Promise.all(others.map((member) => member.kill()));
    await cluster.boot(absent, gate.flags);
    assert.equal((await firstRead(absent)).header.revision, 2);
    await Promise.all(others.map((member) => cluster.boot(member)));
    await absent.wait("it has a leader", async () => (await metricSum(absent, "etcd_server_has_leader")) || undefined);
    assert.equal((await readOverHttp(absent)).status, 503);
    gate.isOpen = true;
    assert.equal((await firstRead(absent)).header.revision, revision);
  });

  it("serves no keys before it has caught up once, even after a restart without a leader", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: FEW_ENTRIES });
    const [first, added] = [cluster.members[0], await cluster.place()];
    await writePastLog(cluster);
    await first.client.ok(
      ClusterService.memberAdd,
      newMemberAddRequest({ peerURLs: [added.peerUrl], isLearner: true }),
    );
    const gate = await snapshotGate(t, added);
    await cluster.join(added, [first], gate.flags);
    await added.logged("elected leader");
    await Promise.all([first.kill(), added.kill()]);
    await cluster.join(added, [first], gate.flags);
    await added.waitAlive("it reports its status", () => added.status());
    assert.equal(await added.client.failure(KVService.range, LOCAL_READ), "14 etcdserver: no leader");
    gate.isOpen = true;
    await cluster.boot(first);
    assert.equal((await firstRead(added)).count, 1);
  });

  it("is healthy only once it has published itself", async (t) => {
    // A member publishes itself at a tick, so slow ticks leave time to ask before that.
    const flags = ["--heartbeat-interval=2000", "--election-timeout=10000"];
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 1, flags });
    const [first] = cluster.members;
    await cluster.boot(first);
    await first.healthy();
    const { members } = await first.client.ok(ClusterService.memberList, { linearizable: false });
    assert.deepEqual(members[0].clientURLs, [first.clientUrl]);
  });

  it("sends its clients away while it is far behind", { skip: skipWithoutLinux("seccomp") }, async (t) => {
    const wrapper = buildSlowSync(tempFolder());
    if (typeof wrapper === "string") return t.skip(wrapper);
    const onPlaced = (member, i) => i === 0 && member.use([...wrapper, process.execPath, SERVER_MAIN]);
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, onPlaced });
    const [slow, leader] = cluster.members;
    await moveLeader(cluster.members, leader);
    const watch = slow.client.stream(WatchService.watch);
    watch.call.write(watchPrefix("k"));
    await watch.until(1);
    writeFileSync(wrapper[1], "6000000");
    const write = async () => (await leader.client.ok(KVService.put, put("k", "v"))).header.revision;
    await slow.wait("the watch ends", () => write().then(() => watch.status));
    assert.deepEqual(watch.status, { code: 14, message: CATCHING_UP });
    const revision = await write();
    assert.deepEqual(await probes(slow), [200, 200, 503, 503]);
    writeFileSync(wrapper[1], "0");
    assert.equal((await firstRead(slow)).header.revision, revision);
  });
});
