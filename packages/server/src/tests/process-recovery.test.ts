/** A member's surroundings change: its address, the other members, the user that runs it. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { getPrefix, LabCluster, LabMember, pairs, put, SERVER_MAIN } from "@quorate/harness";
import {
  AlarmAction,
  AlarmType,
  ClusterService,
  KVService,
  MaintenanceService,
  newAlarmRequest,
  newMemberAddRequest,
  newMemberListRequest,
  newMemberRemoveRequest,
} from "@quorate/proto";
import { freePort, skipWithoutLinux } from "@quorate/testkit";

/** Another user than the files' owner, in their group, as with Kubernetes' fsGroup. */
const FS_GROUP = 5678;
const AS_OTHER_USER = [
  "setpriv",
  "--reuid=4321",
  "--regid=4321",
  `--groups=${FS_GROUP}`,
  process.execPath,
  SERVER_MAIN,
];

async function raise({ client }, memberID, alarm) {
  await client.ok(MaintenanceService.alarm, newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID, alarm }));
}

/** The alarms, once none is of this member. */
function alarmsWithout(member, id) {
  return member.wait("the alarms of the removed member are disarmed", async () => {
    const { alarms } = await member.client.ok(MaintenanceService.alarm, newAlarmRequest());
    return alarms.some(({ memberID }) => memberID === id) ? undefined : alarms;
  });
}

async function idOf(member) {
  return (await member.ready()).header.memberId;
}

async function peerUrlsIn({ client }) {
  const { members } = await client.ok(ClusterService.memberList, newMemberListRequest());
  return members.flatMap(({ peerURLs }) => peerURLs);
}

describe("server/recovery", () => {
  it("forces a new cluster at the address of a lost member, without its alarm, and lets another join", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 2 });
    const [survivor, lost] = cluster.members;
    const lostId = await idOf(lost);
    await raise(survivor, lostId, AlarmType.NOSPACE);
    await Promise.all([survivor.stop(), lost.stop()]);
    const moved = new LabMember({ ...survivor.place, peerPort: lost.place.peerPort }, "inside");
    cluster.members.push(moved);
    await moved.start(["--force-new-cluster"]);
    await moved.ready();
    assert.deepEqual(await peerUrlsIn(moved), [moved.peerUrl]);
    assert.deepEqual(await alarmsWithout(moved, lostId), []);
    const next = await cluster.place();
    await moved.client.ok(ClusterService.memberAdd, newMemberAddRequest({ peerURLs: [next.peerUrl] }));
    await cluster.join(next, [moved]);
    await cluster.leader();
    await next.client.ok(KVService.put, put("a", "1"));
  });

  it("keeps the peer URL where --force-new-cluster is given none", async (t) => {
    const cluster = await LabCluster.start({ mode: "inside", size: 1 });
    const [member] = cluster.members;
    await member.stop();
    const without = `for f; do shift; case $f in --initial-advertise*) ;; *) set -- "$@" "$f";; esac; done; exec "$@"`;
    const forced = new LabMember(member.place, "spawned", ["sh", "-c", without, "sh", process.execPath, SERVER_MAIN]);
    cluster.members.push(forced);
    t.after(() => cluster.stop());
    await forced.start(["--force-new-cluster"]);
    await forced.ready();
    assert.deepEqual(await peerUrlsIn(forced), [member.peerUrl]);
  });

  it("disarms the alarms of a removed member, and no others", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const [member] = cluster.members;
    const learner = newMemberAddRequest({ peerURLs: [`http://127.0.0.1:${await freePort()}`], isLearner: true });
    const { ID } = (await member.client.ok(ClusterService.memberAdd, learner)).member;
    const kept = [0n, await idOf(member)].map((memberID) => ({ memberID, alarm: AlarmType.NOSPACE }));
    for (const { memberID, alarm } of kept) await raise(member, memberID, alarm);
    for (const alarm of [AlarmType.NOSPACE, AlarmType.CORRUPT]) await raise(member, ID, alarm);
    await member.client.ok(ClusterService.memberRemove, newMemberRemoveRequest({ ID }));
    assert.deepEqual(await alarmsWithout(member, ID), kept);
  });

  it("runs on group-writable files of another owner", {
    skip: skipWithoutLinux("root and setpriv", [...AS_OTHER_USER, "--version"]),
  }, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [first] = cluster.members;
    await first.client.ok(KVService.put, put("/a", "1"));
    await first.kill();
    const logs = join(cluster.root, "logs");
    mkdirSync(logs);
    // Full: the first line rotates it.
    writeFileSync(join(logs, "a.log"), new Uint8Array(1024 * 1024));
    chmodSync(cluster.root, 0o755);
    execFileSync("chown", ["-R", `1234:${FS_GROUP}`, first.place.dataDir, logs]);
    execFileSync("chmod", ["-R", "g+rwX", first.place.dataDir, logs]);

    const member = new LabMember(first.place, "spawned", AS_OTHER_USER);
    cluster.members.push(member);
    const rotation = ["--enable-log-rotation", '--log-rotation-config-json={"maxsize":1}'];
    await cluster.boot(member, [`--log-outputs=${join(logs, "a.log")}`, ...rotation]);
    await member.ready();
    await member.client.ok(KVService.put, put("/b", "as another user"));
    await member.client.ok(MaintenanceService.defragment, {});
    const { kvs } = await member.client.ok(KVService.range, getPrefix("/"));
    assert.deepEqual(pairs(kvs), ["/a=1", "/b=as another user"]);
    await member.stop();
    assert.ok(readFileSync(join(first.place.dataDir, "member/snap/db")).includes("as another user"));
    assert.equal(readdirSync(logs).length, 2);
    assert.doesNotMatch(member.log + readFileSync(join(logs, "a.log"), "utf8"), /EPERM|EACCES/);
  });
});
