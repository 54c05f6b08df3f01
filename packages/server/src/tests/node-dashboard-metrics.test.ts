/** The metrics that etcd's dashboards and alerts use: each exists with its type and labels, and tracks events. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { put, suiteCluster, watchPrefix } from "@quorate/harness";
import { KVService, LeaseService, newLeaseGrantRequest, newLeaseKeepAliveRequest, WatchService } from "@quorate/proto";
import { request } from "@quorate/testkit";

const CALL = ["grpc_method", "grpc_service", "grpc_type"];
/** As etcd's mixin names them: type, and labels beside those of the scrape. */
const ASKED = {
  etcd_disk_backend_commit_duration_seconds: ["histogram", []],
  etcd_disk_wal_fsync_duration_seconds: ["histogram", []],
  etcd_mvcc_db_total_size_in_bytes: ["gauge", []],
  etcd_mvcc_db_total_size_in_use_in_bytes: ["gauge", []],
  etcd_network_client_grpc_received_bytes_total: ["counter", []],
  etcd_network_client_grpc_sent_bytes_total: ["counter", []],
  etcd_network_peer_received_bytes_total: ["counter", ["From"]],
  etcd_network_peer_round_trip_time_seconds: ["histogram", ["To"]],
  etcd_network_peer_sent_bytes_total: ["counter", ["To"]],
  etcd_network_peer_sent_failures_total: ["counter", ["To"]],
  etcd_server_has_leader: ["gauge", []],
  etcd_server_leader_changes_seen_total: ["counter", []],
  etcd_server_proposals_applied_total: ["gauge", []],
  etcd_server_proposals_committed_total: ["gauge", []],
  etcd_server_proposals_failed_total: ["counter", []],
  etcd_server_proposals_pending: ["gauge", []],
  etcd_server_quota_backend_bytes: ["gauge", []],
  grpc_server_handled_total: ["counter", ["grpc_code", ...CALL]],
  grpc_server_handling_seconds: ["histogram", CALL],
  grpc_server_started_total: ["counter", CALL],
  process_resident_memory_bytes: ["gauge", []],
};
/** These stay 0 while all is well. */
const TROUBLE = /_failures_total|_failed_total|_pending/;

/** Types by family, and samples as [name, labels, value]. */
async function scrape({ place }) {
  const { body } = await request(place.clientPort, "GET", "/metrics");
  const types = new Map(Array.from(body.matchAll(/^# TYPE (\S+) (\S+)$/gm), ([, name, type]) => [name, type]));
  const samples = Array.from(body.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm), ([, name, labels = "", value]) => ({
    name,
    labels: Object.fromEntries(Array.from(labels.matchAll(/(\w+)="([^"]*)"/g), ([, key, text]) => [key, text])),
    value: Number(value),
  }));
  return { types, samples };
}

/** The sum of a metric's series that have these labels. */
async function sum(member, name, labels = {}) {
  const { samples } = await scrape(member);
  return samples
    .filter((s) => s.name === name && Object.entries(labels).every(([key, text]) => s.labels[key] === text))
    .reduce((total, { value }) => total + value, 0);
}

describe("server, metrics of etcd's dashboards and alerts", () => {
  const cluster = suiteCluster({ mode: "inside", size: 3, flags: ["--metrics=extensive"] });

  const until = (what, member, name, labels, isEnough) =>
    cluster.wait(what, async () => (isEnough(await sum(member, name, labels)) ? true : undefined));

  it("has them all, of their types and with their labels, on each member", async () => {
    const leader = await cluster.leader();
    for (let i = 0; i < 50; i++) await leader.client.ok(KVService.put, put(`k${i}`, "x".repeat(100)));
    for (const member of cluster.members) {
      await member.client.ok(KVService.put, put("a", "1"));
      const isTwo = (count) => count === 2;
      await cluster.wait("a probe of both peers", async () => {
        const { samples } = await scrape(member);
        const probed = samples.filter((s) => s.name === "etcd_network_peer_round_trip_time_seconds_count");
        return isTwo(probed.filter(({ value }) => value > 0).length) ? true : undefined;
      });
      const { types, samples } = await scrape(member);
      for (const [name, [type, labels]] of Object.entries(ASKED)) {
        assert.equal(types.get(name), type, name);
        const own = samples.filter((s) => s.name === (type === "histogram" ? `${name}_count` : name));
        assert.ok(own.length > 0, `${name} has a series`);
        for (const { labels: found } of own) assert.deepEqual(Object.keys(found).sort(), [...labels].sort(), name);
        if (labels.length === 1) assert.equal(own.length, 2, `${name} has a series for each peer`);
        if (type === "histogram") assert.ok(samples.some((s) => s.name === `${name}_bucket` && s.labels.le === "+Inf"));
        if (!TROUBLE.test(name))
          assert.ok(
            own.some(({ value }) => value > 0),
            `${name} says something`,
          );
      }
    }
  });

  it("shows open streams as calls that were started and not handled", async () => {
    const { client } = await cluster.leader();
    const member = await cluster.leader();
    const open = async (grpc_service) => {
      const labels = { grpc_service, grpc_type: "bidi_stream" };
      return (
        (await sum(member, "grpc_server_started_total", labels)) -
        (await sum(member, "grpc_server_handled_total", labels))
      );
    };
    const before = [await open("etcdserverpb.Watch"), await open("etcdserverpb.Lease")];
    const watch = client.stream(WatchService.watch);
    watch.call.write(watchPrefix("a"));
    await watch.until(1);
    const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 300 }));
    const alive = client.stream(LeaseService.leaseKeepAlive);
    alive.call.write(newLeaseKeepAliveRequest({ ID }));
    await alive.until(1);
    assert.deepEqual(
      [await open("etcdserverpb.Watch"), await open("etcdserverpb.Lease")],
      [before[0] + 1, before[1] + 1],
    );
    watch.call.end();
    alive.call.end();
  });

  it("shows members that are down, a lost leader, and proposals that wait and fail", async () => {
    const leader = await cluster.leader();
    const [first, second] = await cluster.followers();
    const To = first.running.server.member.memberId.toString(16);
    await first.stop();
    await until("failures to send", leader, "etcd_network_peer_sent_failures_total", { To }, (count) => count > 0);
    assert.equal(await sum(leader, "etcd_server_has_leader"), 1);
    await second.stop();
    const failure = leader.client.failure(KVService.put, put("a", "1"));
    await until("a proposal that waits", leader, "etcd_server_proposals_pending", {}, (count) => count > 0);
    await until("no leader", leader, "etcd_server_has_leader", {}, (has) => has === 0);
    assert.match(await failure, /^14 etcdserver: request timed out/);
    await until("a proposal that failed", leader, "etcd_server_proposals_failed_total", {}, (count) => count > 0);
    const changes = await sum(leader, "etcd_server_leader_changes_seen_total");
    await Promise.all([first, second].map((member) => cluster.boot(member)));
    await cluster.leader();
    await until("a change of leader", leader, "etcd_server_leader_changes_seen_total", {}, (count) => count > changes);
  });
});
