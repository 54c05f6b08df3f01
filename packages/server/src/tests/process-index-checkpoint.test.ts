import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { deleteOp, getPrefix, LabCluster, put, putOp, SERVER_MAIN } from "@quorate/harness";
import { KVService, LeaseService, newTxnRequest } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { checkpointPath } from "../member/node-index-checkpoints.ts";
import { release } from "../testing/node-release.ts";

const KEYS = 15_000;

async function fill(member, prefix) {
  for (let first = 0; first < KEYS; first += 100) {
    const numbers = Array.from({ length: 100 }, (_, i) => first + i);
    const success = numbers.map((i) => putOp(`${prefix}${(i * 7_919) % KEYS}`, `<value ${i}>`.padEnd(300)));
    await member.client.ok(KVService.txn, newTxnRequest({ success }));
  }
}

async function filledMember(t, prefix = "/a/") {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const [member] = cluster.members;
  await member.ready();
  await member.client.ok(LeaseService.leaseGrant, { ID: 7n, TTL: 600 });
  await member.client.ok(KVService.put, put("/leased/old", "v", { lease: 7n }));
  await fill(member, prefix);
  const backend = findBackend(dataDir(member.place.dataDir));
  return { member, backend, checkpoint: checkpointPath(backend) };
}

const list = async (member, prefix = "/") => (await member.client.ok(KVService.range, getPrefix(prefix))).kvs;

/** Returns what this start logged. */
async function restart(member) {
  const { length } = member.log;
  await member.start([]);
  await member.ready();
  return member.log.slice(length);
}

describe("server/process-index-checkpoint", () => {
  it("starts from a background checkpoint after kill -9, with later writes and leases", async (t) => {
    const { member } = await filledMember(t);
    await member.logged("saved index checkpoint");
    await member.client.ok(KVService.put, put("/leased/new", "v", { lease: 7n }));
    await member.client.ok(KVService.txn, newTxnRequest({ success: [deleteOp("/a/1"), putOp("/a/2", "later")] }));
    const before = await list(member);
    await member.kill();
    assert.match(await restart(member), /loaded index checkpoint/);
    assert.deepEqual(await list(member), before);
    await member.logged("checked all rows");
    await member.client.ok(LeaseService.leaseRevoke, { ID: 7n });
    assert.deepEqual(await list(member, "/leased/"), []);
  });

  it("writes one at shutdown, right after a compaction", async (t) => {
    const { member } = await filledMember(t);
    await fill(member, "/a/");
    const { revision } = (await member.status()).header;
    const before = await list(member);
    await member.client.ok(KVService.compact, { revision, physical: false });
    await member.stop();
    assert.match(await restart(member), new RegExp(`loaded index checkpoint.*"revision":${revision},`));
    assert.deepEqual(await list(member), before);
  });

  it("rebuilds the index if the checkpoint is damaged, truncated, from other data or missing", async (t) => {
    const other = await filledMember(t, "/b/");
    await other.member.stop();
    const { member, checkpoint } = await filledMember(t);
    const before = await list(member);
    for (const [spoil, logged] of [
      [(bytes) => writeFileSync(checkpoint, bytes.with(9_999, bytes[9_999] ^ 1)), /checksum does not match/],
      [(bytes) => writeFileSync(checkpoint, bytes.subarray(0, 9_999)), /truncated/],
      [() => writeFileSync(checkpoint, readFileSync(other.checkpoint)), /does not match the index/],
      [() => rmSync(checkpoint), /^(?!.*(loaded|ignored) index checkpoint)/s],
    ]) {
      await member.stop();
      spoil(readFileSync(checkpoint));
      assert.match(await restart(member), logged);
      assert.deepEqual(await list(member), before);
    }
  });

  const { program, skip } = release("bb4a519");
  it("loads a checkpoint of 0.7.0, which rebuilds its index after a rollback", { skip }, async (t) => {
    const { member } = await filledMember(t);
    const before = await list(member);
    for (const [next, logged] of [
      [program, /ignored index checkpoint/],
      [[process.execPath, SERVER_MAIN], /loaded index checkpoint/],
    ]) {
      await member.stop();
      member.use(next);
      assert.match(await restart(member), logged);
      assert.deepEqual(await list(member), before);
    }
  });

  it("finds a damaged row in the background, exits, and refuses the next start", async (t) => {
    const { member, backend } = await filledMember(t);
    await member.stop();
    writeFileSync(backend, readFileSync(backend, "latin1").replaceAll("<value 7050>", "<value 7O50>"), "latin1");
    await member.start([]);
    assert.equal((await member.ended()).code, 1);
    assert.match(member.log, /loaded index checkpoint.*db\.lmdb is damaged.*replace this member/s);
    const { length } = member.log;
    await member.start([]);
    assert.equal((await member.ended()).code, 1);
    assert.match(member.log.slice(length), /failed to start.*db\.lmdb is damaged.*replace this member/);
  });
});
