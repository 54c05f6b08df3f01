/** Replicas on real files, whose file system reports the free space of a small disk. */
import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { freePort, tempFolder, waitUntil } from "@quorate/testkit";
import { httpTransport, memoryNetwork, startReplica } from "../library.ts";
import { collect } from "../snapshots/state-stream.ts";
import { openFolder } from "../storage/folder.ts";
import { nodeFileSystem } from "../storage/node-file-system.ts";
import { url } from "../testing/cluster.ts";

const MB = 1_000_000;

class SmallDisk {
  readonly folder = tempFolder();
  /** The least free space that was ever measured. */
  leastFree = Number.POSITIVE_INFINITY;
  bytes: number;

  constructor(bytes: number) {
    this.bytes = bytes;
  }

  readonly storage = (owner) =>
    openFolder({ ...nodeFileSystem, freeBytes: async () => this.free() }, this.folder, owner);

  free(): number {
    const sizes = this.files().map((path) => statSync(join(this.folder, path), { throwIfNoEntry: false })?.size ?? 0);
    const free = this.bytes - sizes.reduce((sum, size) => sum + size, 0);
    this.leastFree = Math.min(this.leastFree, free);
    return free;
  }

  files(pattern = /./): string[] {
    return readdirSync(this.folder, { recursive: true }).filter((path) => pattern.test(path));
  }
}

function machineOf(stateBytes: number) {
  return { apply: () => "done", snapshot: () => new Uint8Array(stateBytes), restore: () => {} };
}

async function start(t, disk: SmallDisk, stateBytes: number, options = {}) {
  const ports = { storage: disk.storage, transport: memoryNetwork().transport };
  const replica = await startReplica({
    id: 1,
    members: { 1: url(1) },
    machine: machineOf(stateBytes),
    heartbeatMs: 20,
    ...ports,
    ...options,
  });
  t.after(() => replica.stop());
  return replica;
}

/** Proposes 128 MB as fast as the replica takes them. */
async function proposeMuch(replica, disk: SmallDisk): Promise<void> {
  const caller = async () => {
    for (let n = 0; n < 8; n++) await replica.propose(new Uint8Array(MB / 2)).then(() => disk.free());
  };
  await Promise.all(Array.from({ length: 32 }, caller));
}

describe("replicate/node-disk-space", () => {
  it("fails a snapshot that does not fit, keeps serving, and takes it once there is space", async (t) => {
    const disk = new SmallDisk(30 * MB);
    const replica = await start(t, disk, 25 * MB);
    await replica.propose(new Uint8Array(1));
    await assert.rejects(replica.snapshot(), { code: "NoSpace" });
    assert.match(replica.status().snapshotError, /has no space for a snapshot beside the log/);
    assert.deepEqual(disk.files(/\.state$/), []);
    assert.equal(await replica.propose(new Uint8Array(1)), "done");
    disk.bytes = 60 * MB;
    await waitUntil("a snapshot succeeds", 30_000, () => replica.status().snapshotError === undefined || undefined);
    assert.equal(replica.status().snapshot.bytes, 25 * MB);
  });

  it("slows its callers down to keep the space for a snapshot", async (t) => {
    const disk = new SmallDisk(80 * MB);
    const replica = await start(t, disk, 15 * MB);
    await proposeMuch(replica, disk);
    assert.ok(disk.leastFree > 0, `${disk.leastFree}`);
    assert.equal(replica.status().snapshotError, undefined);
  });

  for (const [name, result] of [
    ["ASCII", "a".repeat(60_000)],
    ["Chinese", "中".repeat(20_000)],
  ])
    it(`keeps the space for the remembered results too, in ${name}`, async (t) => {
      const disk = new SmallDisk(80 * MB);
      const replica = await start(t, disk, 0, { machine: { ...machineOf(0), apply: () => result }, timeoutMs: 60_000 });
      await Promise.all(Array.from({ length: 270 }, (_, n) => replica.propose(new Uint8Array(1), { id: `${n}` })));
      await replica.snapshot();
      await proposeMuch(replica, disk);
      assert.ok(disk.leastFree > 0, `${disk.leastFree}`);
      assert.equal(replica.status().snapshotError, undefined);
    });

  it("keeps that space while it catches up from the leader's log", async (t) => {
    const members = { 1: `http://127.0.0.1:${await freePort()}`, 2: `http://127.0.0.1:${await freePort()}` };
    const options = { transport: httpTransport(), heartbeatMs: 100, timeoutMs: 60_000 };
    const one = await start(t, new SmallDisk(1_000 * MB), 15 * MB, { ...options, members: { 1: members[1] } });
    await Promise.all(Array.from({ length: 60 }, () => one.propose(new Uint8Array(MB))));
    await one.addMember(2, members[2]);
    const two = await start(t, new SmallDisk(80 * MB), 15 * MB, { ...options, id: 2, members, join: true });
    await two.read();
    await two.snapshot();
    assert.equal(two.status().snapshotError, undefined);
  });

  it("fails a slow backup of a replaced state when it needs that space", async (t) => {
    const disk = new SmallDisk(1_000 * MB);
    const replica = await start(t, disk, 15 * MB);
    await replica.propose(new Uint8Array(1));
    const backup = replica.backup();
    await backup.next();
    disk.bytes = 60 * MB;
    for (let n = 0; n < 2; n++) await replica.propose(new Uint8Array(1)).then(() => replica.snapshot());
    await assert.rejects(collect(backup), { code: "NoSpace", message: /was removed while it was read/ });
  });

  it("takes commands during a long snapshot while there is space for both", async (t) => {
    let finish = () => {};
    const snapshot = () => new Promise((resolve) => (finish = () => resolve(new Uint8Array(1))));
    const machine = { ...machineOf(0), snapshot };
    const replica = await start(t, new SmallDisk(80 * MB), 0, { machine, heartbeatMs: 100, timeoutMs: 5_000 });
    await replica.propose(new Uint8Array(1));
    const saved = replica.snapshot();
    try {
      for (let n = 0; n < 45; n++) await replica.propose(new Uint8Array(MB));
    } finally {
      machine.snapshot = () => new Uint8Array(1);
      finish();
    }
    await saved;
  });

  it("keeps the space for a snapshot while the machine fails to take one", async (t) => {
    let failures = 3;
    const snapshot = () => (failures-- > 0 ? assert.fail("not now") : new Uint8Array(15 * MB));
    const machine = { ...machineOf(0), snapshot };
    const replica = await start(t, new SmallDisk(80 * MB), 0, { machine, heartbeatMs: 30, timeoutMs: 60_000 });
    for (let n = 0; n < 70; n++) await replica.propose(new Uint8Array(MB));
    await replica.snapshot();
  });

  it("keeps the previous state while there is space", async (t) => {
    const disk = new SmallDisk(1_000 * MB);
    const replica = await start(t, disk, 2 * MB);
    for (let n = 0; n < 3; n++) await replica.propose(new Uint8Array(1)).then(() => replica.snapshot());
    await replica.stop();
    assert.equal(disk.files(/\.state$/).length, 2);
  });

  it("reports a transfer that does not fit, and catches up once there is space", async (t) => {
    const members = { 1: `http://127.0.0.1:${await freePort()}`, 2: `http://127.0.0.1:${await freePort()}` };
    const options = { transport: httpTransport(), snapshotEvery: 2, heartbeatMs: 50 };
    const one = await start(t, new SmallDisk(1_000 * MB), 15 * MB, { ...options, members: { 1: members[1] } });
    for (let n = 0; n < 3; n++) await one.propose(new Uint8Array(1)).then(() => one.snapshot());
    await one.addMember(2, members[2]);
    const disk = new SmallDisk(24 * MB);
    const two = await start(t, disk, 15 * MB, { ...options, id: 2, members, join: true });
    await waitUntil("the transfer fails", 30_000, () => two.status().snapshotError !== undefined || undefined);
    assert.match(two.status().snapshotError, /the leader's snapshot at index \d+ cannot be saved: .* has no space/);
    disk.bytes = 100 * MB;
    await waitUntil("a snapshot succeeds", 30_000, () => two.status().snapshotError === undefined || undefined);
    assert.equal(await two.propose(new Uint8Array(1)), "done");
  });
});
