/** Under a load that does a little of everything, every histogram counts, with the series of etcd 3.7. */
import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import {
  ETCD_RELEASES,
  get,
  getOp,
  getPrefix,
  LabCluster,
  type LabMember,
  put,
  suiteCluster,
  swap,
  watchPrefix,
} from "@quorate/harness";
import * as proto from "@quorate/proto";
import { request } from "@quorate/testkit";

const { AuthService, ClusterService, KVService, LeaseService, MaintenanceService, WatchService } = proto;
const FLAGS = ["--snapshot-count=5", "--snapshot-catchup-entries=1", "--watch-progress-notify-interval=100ms"];
const PUTS = 20;

async function load({ client }: LabMember): Promise<void> {
  const watch = client.stream(WatchService.watch);
  watch.call.write(watchPrefix("never", { progressNotify: true }));
  await watch.until(2);
  watch.call.cancel();
  const events = client.stream(WatchService.watch);
  events.call.write(watchPrefix("k"));
  await events.until(1);
  await Promise.all(Array.from({ length: PUTS }, (_, i) => client.ok(KVService.put, put(`k${i}`, "1"))));
  await events.until(2);
  events.call.cancel();
  await client.failure(KVService.put, put("k", "1", { lease: 1n }));
  await client.ok(KVService.txn, swap("k1", "1", "2"));
  await client.ok(KVService.txn, proto.newTxnRequest({ success: [getOp("k1")] }));
  await client.ok(KVService.range, get("k1"));
  await client.ok(KVService.range, getPrefix("k"));
  await client.failure(KVService.range, get("k1", { revision: 1_000 }));
  await client.ok(KVService.deleteRange, proto.newDeleteRangeRequest({ key: get("k2").key }));
  const { ID } = await client.ok(LeaseService.leaseGrant, proto.newLeaseGrantRequest({ TTL: 600 }));
  await client.ok(LeaseService.leaseRevoke, { ID });
  await client.ok(AuthService.roleAdd, { name: "r" });
  await client.ok(KVService.compact, { revision: PUTS + 2, physical: true });
  await client.ok(MaintenanceService.hash, {});
  await client.ok(MaintenanceService.hashKV, { revision: 0 });
  await client.ok(MaintenanceService.defragment, {});
  const snapshot = client.stream(MaintenanceService.snapshot);
  snapshot.call.write({});
  snapshot.call.end();
  await snapshot.ended;
}

/** The values of `_count` or `_sum`, by name and labels. */
async function scrape({ place }: LabMember, suffix = "count"): Promise<Map<string, number>> {
  const { body } = await request(place.clientPort, "GET", "/metrics");
  const lines = body.matchAll(new RegExp(`^(etcd_\\w+)_${suffix}(\\{.*\\})? (\\S+)$`, "gm"));
  return new Map(Array.from(lines, ([, name, labels = "", value]) => [name + labels, Number(value)]));
}

/** The series of requests that the load makes, without those that a member makes itself. */
function requestSeries(counts: ReadonlyMap<string, number>): Map<string, number> {
  const isOfLoad = (name: string): boolean => /^etcd_server_(apply|range|request)_/.test(name) && !/Cluster/.test(name);
  return new Map([...counts].filter(([name]) => isOfLoad(name)));
}

const applied = (op: string, success = true): string =>
  `etcd_server_apply_duration_seconds{op="${op}",success="${success}",version="v3"}`;
const requested = (type: string, success = true): string =>
  `etcd_server_request_duration_seconds{success="${success}",type="${type}"}`;
const ONCE = ["Txn", "DeleteRange", "LeaseGrant", "LeaseRevoke", "AuthRoleAdd", "Compaction"];
const EXPECTED: ReadonlyMap<string, number> = new Map([
  ...ONCE.flatMap((op) => [[applied(op), 1] as const, [requested(op), 1] as const]),
  [applied("Put"), PUTS],
  [applied("Put", false), 1],
  [requested("Put"), PUTS + 1],
  [requested("ReadonlyTxn"), 1],
  [requested("Range"), 2],
  [requested("Range", false), 1],
  ['etcd_server_range_duration_seconds{success="true"}', 2],
  ['etcd_server_range_duration_seconds{success="false"}', 1],
]);

describe("server, histograms", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1, flags: FLAGS });
  let member: LabMember;
  before(async () => {
    member = cluster.members[0]!;
    await load(member);
  });

  it("counts each request, range and applied entry once, with its time", async () => {
    assert.deepEqual(requestSeries(await scrape(member)), EXPECTED);
    const sums = await scrape(member, "sum");
    for (const name of [applied("Put"), requested("Put"), 'etcd_server_range_duration_seconds{success="true"}']) {
      assert.ok(sums.get(name)! > 0, name);
    }
  });

  const { program, skip } = ETCD_RELEASES.at(-1)!;
  it("expects the counts that etcd 3.7 has", { skip }, async (t) => {
    const theirs = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: FLAGS, program });
    await load(theirs.members[0]!);
    assert.deepEqual(requestSeries(await scrape(theirs.members[0]!)), EXPECTED);
  });

  it("has no histogram that stays empty on both a leader and a member that it sent a snapshot", async () => {
    const learner = await cluster.place();
    await member.client.ok(ClusterService.memberAdd, { peerURLs: [learner.peerUrl], isLearner: true });
    await cluster.join(learner, [member]);
    await cluster.settled();
    const [ofLeader, ofLearner] = [await scrape(member), await scrape(learner)];
    const empty = [...ofLeader].filter(([name, count]) => count === 0 && !ofLearner.get(name));
    assert.deepEqual(empty, []);
  });
});
