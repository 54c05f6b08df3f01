import assert from "node:assert/strict";
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { get, haveEqualHashes, LabCluster, type LabMember, metricSum, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";

const MIB = 1024 * 1024;
const VALUE = "v".repeat(50_000);
const hasGlibc = "glibcVersionRuntime" in (process.report.getReport() as { header: object }).header;
const cannotReturnMemory = !hasGlibc && "needs glibc";

async function write({ client }: LabMember, count: number, width: number) {
  const writer = async (key: number) => {
    for (let i = 0; i < count / width; i++) await client.ok(KVService.put, put(`key-${key}`, VALUE));
  };
  await Promise.all(Array.from({ length: width }, (_, key) => writer(key)));
}

/** A follower is down while the others get 10 MB, which leave the leader's memory. */
async function withStoppedFollower(cluster: LabCluster) {
  const leader = await cluster.leader();
  const follower = (await cluster.followers())[0]!;
  await follower.stop();
  await write(leader, 200, 10);
  const isShort = async () => (await metricSum(leader, "quorate_memory_raft_log_bytes ")) < MIB / 2 || undefined;
  await leader.wait("the log has left memory", isShort);
  return { leader, follower };
}

describe("server/process: cost follows the work", () => {
  it("brings a follower up to date from the WAL, also after a restart of the others", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const { follower } = await withStoppedFollower(cluster);
    const others = cluster.running;
    await Promise.all(others.map((member) => member.kill()));
    await Promise.all(others.map((member) => cluster.boot(member)));
    const leader = await cluster.leader();
    const isShort = async () => (await metricSum(leader, "quorate_memory_raft_log_bytes ")) < MIB / 2 || undefined;
    await leader.wait("the restored log has left memory", isShort);
    await cluster.boot(follower);
    assert.ok(await cluster.wait("all members have hashed", () => haveEqualHashes(cluster.members)));
    assert.doesNotMatch(follower.log, /applying snapshot/);
  });

  it("sends a snapshot instead of entries that are damaged in the WAL", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const { leader, follower } = await withStoppedFollower(cluster);
    const wal = join(leader.place.dataDir, "member/wal");
    const segment = openSync(join(wal, readdirSync(wal).find((name) => name.endsWith(".wal"))!), "r+");
    writeSync(segment, "damage", 5 * MIB);
    closeSync(segment);
    await cluster.boot(follower);
    await follower.logged("applied snapshot");
    assert.ok(await cluster.wait("all members have hashed", () => haveEqualHashes(cluster.members)));
    assert.match(leader.log, /cannot read entry \d+ for a follower, which will get a snapshot: .*\.wal is damaged/);
  });

  it("loses no write whose commit to the backend was deferred", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const member = await cluster.leader();
    for (let i = 1; i <= 20; i++) await member.client.ok(KVService.put, put("a", `${i}`));
    await member.kill();
    await cluster.boot(member);
    await member.ready();
    assert.equal((await member.client.ok(KVService.range, get("a"))).kvs[0]?.version, 20);
  });

  it("returns the memory of a burst", { skip: cannotReturnMemory }, async (t) => {
    const cluster = await LabCluster.startFor(t, {
      mode: "spawned",
      size: 1,
      program: [join(import.meta.dirname, "../../../../bin/quorate")],
    });
    const member = await cluster.leader();
    const status = `/proc/${member.process.child.pid}/status`;
    const anonymousKib = () => Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(status, "utf8"))?.[1]);
    await write(member, 20, 1);
    const before = anonymousKib();
    await write(member, 4_000, 200);
    assert.ok(anonymousKib() > 1.5 * before, "the burst took memory");
    await member.wait("the memory is back", () => anonymousKib() < 1.25 * before || undefined);
  });
});
