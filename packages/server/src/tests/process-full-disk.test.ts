/** Members whose disk fills up, on a small file system of their own. Needs root and tmpfs. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, rmSync, statfsSync, writeSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { hasCode } from "@quorate/base";
import { get, LabCluster, type LabMember, pairs, put, STABLE_LEADER } from "@quorate/harness";
import { KVService, MaintenanceService, newMoveLeaderRequest } from "@quorate/proto";
import { startBalancedWriters } from "../testing/node-balanced-writers.ts";
import { untilStatus } from "../testing/node-status.ts";

const DISK_MIB = 200;
const MIB = 1024 * 1024;
const NO_SPACE = "8 etcdserver: mvcc: database space exceeded";

describe("server/process-full-disk", {
  skip: canMount() ? false : "needs Linux with the right to mount a tmpfs",
}, () => {
  it("refuses writes and serves reads alone on a full disk, and accepts writes again once there is space", async (t) => {
    const cluster = await startOnSmallDisk(t, 1);
    const [member] = cluster.members;
    assert.ok(member !== undefined);
    const { client } = member;
    await client.ok(KVService.put, put("before", "1"));
    const free = fill(member);
    await cluster.wait("writes are refused", async () =>
      (await client.call(KVService.put, put("full", "1"))).status.message === "" ? undefined : true,
    );
    assert.equal(await client.failure(KVService.put, put("full", "2")), NO_SPACE);
    assert.deepEqual(pairs((await client.ok(KVService.range, get("before"))).kvs), ["before=1"]);
    free();
    await cluster.wait("writes are taken", async () => (await client.call(KVService.put, put("after", "1"))).response);
    await member.kill();
    await cluster.boot(member);
    await member.ready();
    for (const key of ["before", "after"]) {
      assert.deepEqual(pairs((await member.client.ok(KVService.range, get(key))).kvs), [`${key}=1`]);
    }
  });

  it("reports a disk that has space, but hardly any inodes", async (t) => {
    const cluster = await startOnSmallDisk(t, 1);
    const [member] = cluster.members;
    const { files, ffree } = statfsSync(member.place.dataDir);
    const limit = `remount,nr_inodes=${files - ffree + 8}`;
    assert.equal(spawnSync("mount", ["-o", limit, member.place.dataDir]).status, 0);
    await member.logged("running out of inodes");
    await untilStatus(cluster, ["warning MemberProblem"], member, /m1 is running out of inodes/);
  });

  it("fails no write of a cluster whose leader's disk runs full, and catches that member up once there is space", async (t) => {
    const cluster = await startOnSmallDisk(t, 3);
    const [small] = cluster.members;
    assert.ok(small !== undefined);
    const leader = await cluster.leader();
    const targetID = (await small.ready()).header?.memberId ?? 0n;
    await leader.client.ok(MaintenanceService.moveLeader, newMoveLeaderRequest({ targetID }));
    const writers = startBalancedWriters(t, cluster);
    const more = async (): Promise<void> => {
      const wanted = writers.acknowledged + 100;
      await cluster.wait("writes go on", () => (writers.acknowledged >= wanted ? true : undefined));
    };
    await more();
    const free = fill(small);
    await small.logged("leadership transfer finished");
    await cluster.wait("clients are sent elsewhere", async () =>
      (await small.status()) === undefined ? true : undefined,
    );
    await more();
    const { text } = await untilStatus(cluster, ["error DiskSpace"], cluster.members[1]);
    assert.match(text, /m1 is low on disk space, and serves no clients/);
    assert.ok(!text.includes("remove") && !text.includes(cluster.root), text);
    free();
    await small.ready();
    await more();
    await writers.stop();
    assert.deepEqual(writers.failures, []);
    await cluster.settled();
  });
});

/** The first member has its data on a disk of its own. */
async function startOnSmallDisk(t: TestContext, size: number): Promise<LabCluster> {
  const mounted: string[] = [];
  const onPlaced = ({ place }: LabMember): void => {
    if (place.name !== "m1") return;
    mount(place.dataDir);
    mounted.push(place.dataDir);
  };
  const cluster = await LabCluster.start({ mode: "spawned", size, onPlaced, flags: size > 1 ? STABLE_LEADER : [] });
  t.after(async () => {
    await Promise.all(cluster.running.map((member) => member.kill()));
    for (const dir of mounted) spawnSync("umount", ["-l", dir]);
    await cluster.stop();
  });
  return cluster;
}

/** Fills the disk. Returns a function that frees the space again. */
function fill({ place }: LabMember): () => void {
  const path = join(place.dataDir, "ballast");
  const file = openSync(path, "w");
  const piece = new Uint8Array(MIB);
  try {
    for (;;) writeSync(file, piece);
  } catch (error) {
    if (!hasCode(error, "ENOSPC")) throw error;
  } finally {
    closeSync(file);
  }
  return () => rmSync(path);
}

function mount(dir: string): boolean {
  mkdirSync(dir, { recursive: true });
  return spawnSync("mount", ["-t", "tmpfs", "-o", `size=${DISK_MIB}m,mode=0700`, "tmpfs", dir]).status === 0;
}

function canMount(): boolean {
  const dir = join(process.env["TMPDIR"] ?? "/tmp", `quorate-mount-${process.pid}`);
  const isMounted = mount(dir);
  if (isMounted) spawnSync("umount", [dir]);
  rmSync(dir, { recursive: true, force: true });
  return isMounted;
}
