/** Members behind a relay that limits the rate. The tests mostly wait, so they run together. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import { GrpcClient } from "@quorate/grpc";
import { authenticate, enableAuth, LabCluster, moveLeader, STABLE_LEADER, urlOf } from "@quorate/harness";
import { LeaseService } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { findProgram, freePort, listenOnLoopback, notInstalled, SlowLink, startCommand } from "@quorate/testkit";
import { joinFlag } from "../testing/node-replica.ts";

const MEGABYTE = "x".repeat(1_000_000);
const ETCDCTL = findProgram("etcdctl");
const ROOT = { user: "root", password: "secret" };
const TTL = 6;

const behind = async (link, { place }) => `--listen-peer-urls=${urlOf(await link.intercept(place.peerPort))}`;
const countIn = (text, part) => text.split(part).length - 1;

/** Starts a voter, and returns a function that starts its replica. The link is fast until the test changes it. */
async function voterAndReplica(t, flags = []) {
  const link = new SlowLink({}, t);
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 1, flags });
  const [voter] = cluster.members;
  await cluster.boot(voter, [await behind(link, voter)]);
  const db = await cluster.connect({ sync: false });
  const replica = await cluster.place();
  const own = [joinFlag([voter]), "--replica", await behind(link, replica)];
  return { link, cluster, db, voter, replica, start: () => replica.start(own) };
}

/** A load balancer that sends its first connection to one member, and all later ones to another. */
async function balancerOf(t, first, later) {
  const targets = [first];
  const server = createServer((socket) =>
    pipeline(socket, connect((targets.pop() ?? later).place.clientPort, "127.0.0.1"), socket, () => {}),
  );
  const port = await freePort();
  await listenOnLoopback(server, port);
  t.after(() => void server.close());
  return urlOf(port);
}

describe("server/process-thin-links", { concurrency: true }, () => {
  it("tells a view that its replica is behind while the commit index waits behind the data", async (t) => {
    const { link, cluster, db, replica, start } = await voterAndReplica(t);
    await start();
    await replica.loggedReady();
    const view = await (await cluster.connect({ endpoints: [replica.clientUrl], sync: false })).view({ prefix: "k" });
    await db.put("k", "first");
    await replica.wait("the view is current", () => (view.isCurrent && view.get("k")) || undefined);
    link.shape = { bytesPerSecond: 50_000 };
    const { revision } = await db.put("k", MEGABYTE);
    await replica.wait("the view changes", () => !view.isCurrent || view.revision >= revision || undefined);
    assert.deepEqual([view.isCurrent, view.revision < revision], [false, true]);
    link.shape = {};
    await replica.wait("the view has caught up", () => (view.isCurrent && view.revision >= revision) || undefined);
  });

  it("repairs a replica with a snapshot that takes over 15 s", async (t) => {
    const { link, db, voter, replica, start } = await voterAndReplica(t);
    await start();
    await db.put("k", MEGABYTE);
    await replica.loggedReady();
    await replica.stop();
    link.shape = { bytesPerSecond: 50_000 };
    writeFileSync(findBackend(dataDir(replica.place.dataDir)), "damaged".repeat(10_000));
    await start();
    await replica.logged("repaired the backend");
    assert.doesNotMatch(voter.log, /aborting the snapshot/);
  });

  it("stays below the quota while a replica's snapshot is retried under overwrites", async (t) => {
    const flags = ["--quota-backend-bytes=20000000", "--snapshot-count=10", "--snapshot-catchup-entries=1"];
    const { link, db, voter, replica, start } = await voterAndReplica(t, flags);
    const overwrite = async (i) => db.compact((await db.put(`k${i % 500}`, MEGABYTE.slice(-30_000))).revision);
    for (let i = 0; i < 500; i++) await db.put(`k${i}`, MEGABYTE.slice(-30_000));
    link.shape = { bytesPerSecond: 50_000 };
    await start();
    await voter.logged("sending database snapshot");
    // Each round writes as much as is left of the quota. A refused write fails the test.
    for (let writes = 0, round = 1; round <= 6; round++)
      await voter.wait("a round of overwrites", () =>
        overwrite(writes++).then(() => writes > 125 * round || undefined),
      );
    assert.match(voter.log, /grown close to its quota/);
    link.shape = {};
    await replica.loggedReady();
  });

  const skip = ETCDCTL === undefined && notInstalled("etcdctl", "etcd");
  it("keeps the leases of a follower's clients alive while it catches up", { skip }, async (t) => {
    const link = new SlowLink({}, t);
    const cluster = await LabCluster.placeFor(t, {
      mode: "spawned",
      size: 3,
      flags: [...STABLE_LEADER, "--bcrypt-cost=4"],
    });
    const [leader, slow] = cluster.members;
    for (const member of cluster.members)
      await cluster.boot(member, member === leader ? [await behind(link, member)] : []);
    await moveLeader(cluster.members, leader);
    const only = `/raft/stream/msgapp/${idToHex((await slow.ready()).header.memberId)}`;
    const connectTo = () => new GrpcClient({ host: "127.0.0.1", port: slow.place.clientPort });
    const [granting, stopping] = [connectTo(), connectTo()];
    t.after(() => [granting, stopping].map((client) => client.close()));
    for (const [client, method, request] of [
      [granting, LeaseService.leaseGrant, { ID: 1n, TTL: 3_600 }],
      [stopping, LeaseService.leaseGrant, { ID: 2n, TTL: 15 }],
      [stopping, LeaseService.leaseKeepAlive, { ID: 2n }],
    ])
      assert.equal((await new Promise((done) => client.unary(method, request, {}, done))).code, 0);
    await enableAuth(slow.client, ROOT.password);
    const lists = [[slow.clientUrl], cluster.clientUrls, [await balancerOf(t, slow, leader)]];
    const clients = await Promise.all(lists.map((endpoints) => cluster.connect({ endpoints, sync: false, ...ROOT })));
    const sessions = await Promise.all(clients.map((db) => db.session({ ttl: TTL })));
    const keepers = [];
    for (const endpoints of lists.slice(0, 2)) {
      const { ID } = await clients[1].call(LeaseService.leaseGrant, { ID: 0n, TTL });
      const args = [`--endpoints=${endpoints}`, `--user=root:${ROOT.password}`, "lease", "keep-alive", ID.toString(16)];
      keepers.push(startCommand(ETCDCTL, args, { timeoutMs: 0 }));
      t.after(() => keepers.pop().child.kill());
    }
    const renewals = () => Math.min(...keepers.map(({ stdout }) => countIn(stdout(), "keepalived")));
    await slow.wait("etcdctl renews", () => renewals() > 0 || undefined);
    const renewAnonymously = () => slow.client.failure(LeaseService.leaseKeepAlive, { ID: sessions[0].lease });
    assert.match(await renewAnonymously(), /user name is empty/);
    // The connection of the anonymous renewals stays only if it also carries valid ones.
    const [shared, metadata] = [slow.client, await authenticate(slow.client, ROOT.user, ROOT.password)];
    const renew = () => shared.call(LeaseService.leaseKeepAlive, { ID: sessions[0].lease }, { metadata });
    const renewing = setInterval(() => void renew(), 1_000);
    t.after(() => clearInterval(renewing));
    await renew();

    link.shape = { bytesPerSecond: 5_000, only };
    await (await cluster.connect({ endpoints: [leader.clientUrl], sync: false, ...ROOT })).put("k", MEGABYTE);
    await slow.logged("far behind the leader");
    const before = renewals();
    await slow.wait("two TTLs pass", () => renewals() > before + 6 || undefined);
    await slow.wait(
      "those that renew nothing must leave",
      () => (granting.isClosing && stopping.isClosing) || undefined,
    );
    for (const { signal } of sessions) signal.throwIfAborted();
    assert.match(await renewAnonymously(), /user name is empty/);
    await assert.rejects(clients[0].get("k", { timeoutMs: 500 }), /no connection available|no response/);
    for (const db of clients.slice(1)) assert.equal((await db.get("k")).value.length, MEGABYTE.length);
  });
});
