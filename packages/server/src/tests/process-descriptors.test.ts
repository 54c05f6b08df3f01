/** Processes with a limit of 256 open files, and more connections than that. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { connect, type NetConnectOpts, type Socket } from "node:net";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { LabClient, LabCluster, type LabMember, put, SERVER_MAIN, spawnMember } from "@quorate/harness";
import {
  KVService,
  LeaseService,
  MaintenanceService,
  newLeaseGrantRequest,
  newLeaseTimeToLiveRequest,
  newSnapshotRequest,
} from "@quorate/proto";
import { freePort, request, skipWithoutLinux, until } from "@quorate/testkit";
import { statusAt } from "../testing/node-status.ts";

const LIMIT = 256;
/** Enough for the threads and files of several images. */
const MIN_FREE = 32;
const CONNECTIONS = 300;
const LIMITED = ["sh", "-c", `ulimit -n ${LIMIT} && exec "$@"`, "sh", process.execPath, SERVER_MAIN];
const REQUEST = "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n";

/**
 * Opens connections one after the other, and leaves them open. With a greeting, each waits for its answer or its end.
 */
async function flood(t: TestContext, place: NetConnectOpts, greeting?: string): Promise<Socket[]> {
  const sockets: Socket[] = [];
  t.after(() => {
    for (const socket of sockets) socket.destroy();
  });
  while (sockets.length < CONNECTIONS) {
    const socket = connect(place);
    sockets.push(socket);
    await once(socket, "connect");
    socket.on("error", () => {}).resume();
    if (greeting === undefined) continue;
    socket.write(greeting);
    await new Promise((resolve) => socket.once("data", resolve).once("close", resolve));
  }
  await until(() => sockets.filter(({ closed }) => !closed).length < LIMIT, "the server closes the excess");
  return sockets;
}

function at(port: number): NetConnectOpts {
  return { host: "127.0.0.1", port };
}

describe("server/process-descriptors", { skip: skipWithoutLinux("/proc and ulimit -n") }, () => {
  let cluster: LabCluster;
  let member: LabMember;
  let other: LabMember;
  let metricsPort: number;
  let path: string;

  before(async () => {
    cluster = await LabCluster.start({ mode: "spawned", size: 3, later: 1, program: LIMITED });
    // From here on both running members are needed for a quorum.
    const [first, second, third] = cluster.members;
    assert.ok(first !== undefined && second !== undefined && third !== undefined);
    [member, other, metricsPort, path] = [third, second, await freePort(), join(cluster.root, "client.sock")];
    await cluster.boot(member, [
      `--listen-client-urls=http://127.0.0.1:${member.place.clientPort},unix://${path}`,
      `--listen-metrics-urls=http://127.0.0.1:${metricsPort}`,
    ]);
    await member.ready();
    await first.stop();
    await cluster.leader();
  });

  after(() => cluster.stop());

  it("lets status in, which names the address that has taken the connections", async (t) => {
    await flood(t, { ...at(member.place.clientPort), localAddress: "127.0.0.2" }, REQUEST);
    await LabClient.with(member.place.clientPort, (client) => client.ok(KVService.put, put("k", "v")));
    const { problems } = await statusAt([member.clientUrl]);
    assert.match(problems.find(({ code }) => code === "OpenFiles").largestUser.text, /address 127\.0\.0\.2, with/);
  });

  it("warns when silent connections use up the open files", async (t) => {
    await flood(t, at(member.place.clientPort));
    assert.match((await statusAt([member.clientUrl])).warnings.join(), /m3: \d+ rejected .*limit of 256 open files/);
  });

  // This runs before the flood of the peer port, which logs "too many peer connections".
  it("forwards more lease requests at once than it has descriptors", async () => {
    const [follower] = await cluster.followers();
    assert.ok(follower !== undefined);
    const { client } = follower;
    const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 600 }));
    const ask = () => client.call(LeaseService.leaseTimeToLive, newLeaseTimeToLiveRequest({ ID }));
    // On a slow machine the last ones may time out.
    const [first] = await Promise.all(Array.from({ length: CONNECTIONS }, ask));
    assert.equal(first?.response?.grantedTTL, 600);
    for (const { log } of cluster.running) assert.doesNotMatch(log, /EMFILE|too many peer connections/);
  });

  it("closes silent connections on every port to admit active clients", async (t) => {
    const { clientPort, peerPort } = member.place;
    for (const place of [at(clientPort), at(metricsPort), at(peerPort), { path }]) {
      await flood(t, place);
      assert.ok(member.running.kind === "spawned");
      const open = readdirSync(`/proc/${member.running.child.pid}/fd`).length;
      assert.ok(open <= LIMIT - MIN_FREE, `${open} descriptors are open`);
    }
    const client = new LabClient(clientPort);
    t.after(() => client.close());
    await client.ok(KVService.put, put("a", "1"));
  });

  it("keeps storage, peers and health checks working while clients hold their whole share", async (t) => {
    const { client } = member;
    await client.ok(KVService.put, put("a", "2"));
    for (const place of [at(member.place.clientPort), { path }]) await flood(t, place, REQUEST);
    await member.logged("too many client connections for a limit of 256 open files");
    assert.match((await statusAt([other.clientUrl])).text, /"error","summary":"m3 has reached its limit of open files/);
    assert.match((await request(metricsPort, "GET", "/metrics")).body, /^quorate_server_out_of_files 1$/m);
    await other.kill();
    await cluster.boot(other);
    await cluster.leader();
    await client.ok(KVService.put, put("a", "3"));
    await client.ok(MaintenanceService.defragment, {});
    const snapshot = client.stream(MaintenanceService.snapshot);
    snapshot.call.send(newSnapshotRequest());
    assert.equal((await snapshot.ended).code, 0);
    assert.equal((await request(metricsPort, "GET", "/health")).status, 200);
    assert.doesNotMatch(member.log, /EMFILE/);
  });

  for (const [command, ready, refused] of [
    ["gateway", "ready to proxy", "too many connections"],
    ["grpc-proxy", "started gRPC proxy", "too many client connections"],
  ] as const) {
    it(`leaves ${command} the descriptors for its endpoints`, async (t) => {
      const [port, file] = [await freePort(), join(cluster.root, `${command}.log`)];
      const flags = [`--endpoints=127.0.0.1:${other.place.clientPort}`, `--listen-addr=127.0.0.1:${port}`];
      const front = spawnMember([command, "start", ...flags], file, LIMITED);
      t.after(() => front.child.kill("SIGKILL"));
      const log = (): string => readFileSync(file, "utf8");
      await until(() => log().includes(ready), log);
      const client = new LabClient(port);
      t.after(() => client.close());
      await client.ok(KVService.put, put("b", "1"));
      await flood(t, at(port), REQUEST);
      await until(() => log().includes(refused), log);
      await client.ok(KVService.put, put("b", "2"));
      assert.doesNotMatch(log(), /EMFILE/);
    });
  }
});
