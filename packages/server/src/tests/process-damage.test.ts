import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, chownSync } from "node:fs";
import { describe, it } from "node:test";
import { get, LabCluster, LabMember, pairs, put, SERVER_MAIN } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { skipWithoutLinux } from "@quorate/testkit";

const NOBODY = 65_534;
const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
const needsRoot = {
  skip: skipWithoutLinux("root, setpriv and a checkout that others can read", [
    ...AS_NOBODY,
    "test",
    "-r",
    SERVER_MAIN,
  ]),
};

const limitedTo = (kib) => ["sh", "-c", `ulimit -v ${kib} && exec "$@"`, "sh"];

/** A stopped member with one key, which starts under `wrapper` from now on. */
async function stoppedMember(t, wrapper) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const [first] = cluster.members;
  const member = new LabMember(first.place, "spawned", [...wrapper, process.execPath, SERVER_MAIN]);
  cluster.members.push(member);
  await first.client.ok(KVService.put, put("a", "1"));
  await first.stop();
  return { member, root: cluster.root, backend: findBackend(dataDir(member.place.dataDir)) };
}

async function assertRefused(member, flags, message) {
  await member.start(flags);
  assert.deepEqual(await member.ended(), { code: 1, signal: null });
  assert.match(member.log, message);
}

async function assertServes(member, flags = []) {
  await member.start(flags);
  await member.ready();
  await member.client.ok(KVService.put, put("b", "2"));
  assert.deepEqual(pairs((await member.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
}

describe("server/process-damage", () => {
  it("starts with any quota under a limit on address space, and names a limit that is too low", {
    skip: skipWithoutLinux("ulimit -v"),
  }, async (t) => {
    const { member } = await stoppedMember(t, limitedTo(6_000_000));
    await assertServes(member, ["--quota-backend-bytes=-1"]);
    await member.client.ok(MaintenanceService.defragment, {});
    await member.stop();
    // Too little for the threads. With much less, Node aborts before it has loaded the program.
    const tight = new LabMember(member.place, "spawned", [...limitedTo(2_500_000), process.execPath, SERVER_MAIN]);
    await assertRefused(tight, [], /db\.lmdb cannot be mapped.*limited to 2441 MiB; raise the limit \(ulimit -v/);
  });

  it("starts with a quota that is larger than the address space", async (t) => {
    const { member } = await stoppedMember(t, []);
    await assertServes(member, [`--quota-backend-bytes=${2 ** 50}`]);
  });

  it("names a backend or lock file that it may not write", needsRoot, async (t) => {
    const { member, root, backend } = await stoppedMember(t, AS_NOBODY);
    for (const [file, mode] of [
      [`${backend}-lock`, 0o600],
      [backend, 0o600],
      [backend, 0o644],
    ]) {
      execFileSync("chown", ["-R", `${NOBODY}:${NOBODY}`, root]);
      chownSync(file, 0, 0);
      chmodSync(file, mode);
      await assertRefused(member, [], new RegExp(`${file} cannot be opened.*chown.*\\s*$`));
    }
  });

  it("opens a group-writable backend of another owner", needsRoot, async (t) => {
    const { member, root, backend } = await stoppedMember(t, AS_NOBODY);
    execFileSync("chown", ["-R", `${NOBODY}:${NOBODY}`, root]);
    for (const file of [backend, `${backend}-lock`]) {
      chownSync(file, 0, NOBODY);
      chmodSync(file, 0o660);
    }
    await assertServes(member);
  });
});
