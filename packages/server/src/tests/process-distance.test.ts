/** Members with peer TLS behind a relay that adds a long round trip. The tests mostly wait, so they run together. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { get, haveEqualHashes, LabCluster, put, tlsFlags } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { createCertificateAuthority, removeFolder, SlowLink } from "@quorate/testkit";

const { ca, issue } = createCertificateAuthority("ca");
const TLS = tlsFlags(issue("peer"), ca, "peer-");
const PATIENT = { timeoutMs: 60_000 };
const secureUrl = (port) => `https://127.0.0.1:${port}`;

async function peerFlags(link, { place }) {
  const listen = `--listen-peer-urls=${secureUrl(await link.intercept(place.peerPort))}`;
  return [...TLS, listen, `--initial-advertise-peer-urls=${secureUrl(place.peerPort)}`];
}

async function clusterBehind(t, link, size, flags = []) {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size, flags, withinMs: 120_000 });
  const { members } = cluster;
  const initial = `--initial-cluster=${members.map(({ place }) => `${place.name}=${secureUrl(place.peerPort)}`)}`;
  const own = await Promise.all(members.map((member) => peerFlags(link, member)));
  const boot = (member) => cluster.boot(member, [...own[members.indexOf(member)], initial]);
  await Promise.all(members.map(boot));
  await Promise.all(members.map((member) => member.loggedReady()));
  return { cluster, boot };
}

describe("server/process-distance", { concurrency: true }, () => {
  it("elects a leader, and serves linearizable reads at a follower, at 1.2 s", async (t) => {
    const link = new SlowLink({ roundTripMs: 1_200 }, t);
    const { cluster } = await clusterBehind(t, link, 3, ["--heartbeat-interval=500", "--election-timeout=6000"]);
    const [one, other] = await cluster.followers();
    await one.client.ok(KVService.put, put("k", "v"), PATIENT);
    assert.equal((await other.client.ok(KVService.range, get("k"), PATIENT)).count, 1);
  });

  it("repairs a voter, and refuses one that has lost its disk, at 700 ms", async (t) => {
    const link = new SlowLink({}, t);
    const { cluster, boot } = await clusterBehind(t, link, 3, ["--election-timeout=2000"]);
    const [victim] = await cluster.followers();
    await victim.client.ok(KVService.put, put("k", "v"));
    await victim.stop();
    link.shape = { roundTripMs: 700 };
    writeFileSync(findBackend(dataDir(victim.place.dataDir)), "damaged".repeat(10_000));
    await boot(victim);
    await victim.loggedReady();
    assert.match(victim.log, /repaired the backend/);
    assert.equal(await cluster.wait("all serve", () => haveEqualHashes(cluster.members)), true);
    await victim.kill();
    removeFolder(victim.place.dataDir);
    await boot(victim);
    await victim.wait("it exits", () => victim.exitStatus);
    assert.match(victim.process.output(), /has already been bootstrapped.*--replace/);
  });

  it("joins with default flags at 1.1 s", async (t) => {
    const link = new SlowLink({ roundTripMs: 1_100 }, t);
    const { cluster } = await clusterBehind(t, link, 1);
    const [voter, replica] = [cluster.members[0], await cluster.place()];
    await voter.client.ok(KVService.put, put("k", "v"));
    const join = `--join=127.0.0.1:${await link.open(voter.place.clientPort)}`;
    await replica.start([join, "--replica", ...(await peerFlags(link, replica))]);
    await replica.loggedReady();
    assert.equal((await replica.client.ok(KVService.range, get("k"), PATIENT)).count, 1);
  });
});
