/** Rolling restarts, as in an upgrade, under load from a client that knows all members. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { getPrefix, LabClient, LabCluster, STABLE_LEADER } from "@quorate/harness";
import {
  HealthService,
  KVService,
  LeaseService,
  newHealthCheckRequest,
  newLeaseKeepAliveRequest,
} from "@quorate/proto";
import { request, rounds } from "@quorate/testkit";
import { BALANCED_PREFIX, startBalancedWriters } from "../testing/node-balanced-writers.ts";

const RESTARTS = rounds(4, 10);
/** Acknowledged between two restarts. */
const WRITES = 20;

describe("server/process-rolling", () => {
  it(`fails no write in ${RESTARTS} restarts, most of them the leader's`, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: STABLE_LEADER });
    const writers = startBalancedWriters(t, cluster);
    for (let restart = 0; restart < RESTARTS; restart++) {
      const wanted = writers.acknowledged + WRITES;
      await cluster.wait("writes go on", () => (writers.acknowledged >= wanted ? true : undefined));
      const member = restart % 3 === 2 ? cluster.members[restart % 2]! : await cluster.leader();
      assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
      await cluster.boot(member);
      await member.ready();
      // Clients reconnect after a second or two. Restarting the next member sooner would leave them without one.
      await cluster.wait("its clients are back", async () => {
        const { body } = await request(member.place.clientPort, "GET", "/metrics");
        return /^grpc_server_handled_total\{[^}]*"Put"[^}]*\} [1-9]/m.test(body) ? true : undefined;
      });
    }
    await writers.stop();
    assert.deepEqual(writers.failures, []);
    await cluster.settled();
    for (const { client, log } of cluster.members) {
      assert.deepEqual(await writers.lostWrites(client), []);
      assert.equal((await client.ok(KVService.range, getPrefix(BALANCED_PREFIX))).count, writers.keys.length);
      assert.ok(!log.includes("missing from unstable log"), "raft has nothing to say of ordinary work");
    }
  });

  it("notifies streams that it stops, and does not wait for them to end", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member] = cluster.members;
    assert.ok(member !== undefined);
    await member.ready();
    const client = new LabClient(member.place.clientPort);
    t.after(() => client.close());
    const renewals = client.stream(LeaseService.leaseKeepAlive);
    renewals.call.write(newLeaseKeepAliveRequest({ ID: 1n }));
    await renewals.until(1);
    const health = client.stream(HealthService.watch);
    health.call.send(newHealthCheckRequest());
    await health.until(1);
    await member.stop();
    for (const { message } of await Promise.all([renewals.ended, health.ended])) {
      assert.equal(message, "etcdserver: server stopped");
    }
  });
});
