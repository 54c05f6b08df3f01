/** Members with more than a few megabytes compare digests after compactions, and read all rows only if these differ. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { compactAll, haveEqualHashes, put, suiteCluster } from "@quorate/harness";
import { encodeRevision } from "@quorate/mvcc";
import { decodeKeyValue, encodeKeyValue, KVService, MaintenanceService, newAlarmRequest } from "@quorate/proto";

const storeOf = (member) => member.running.server.member.machine.parts.store;
const count = ({ log }, text) => log.split(text).length - 1;
const SUSPECTED = "found different digests";
const REPAIRED = '"repaired the backend"';

describe("server/corruption-digests", () => {
  const flags = ["--compact-hash-check-time=100ms", "--feature-gates=InitialCorruptCheck=false"];
  const cluster = suiteCluster({ mode: "inside", size: 3, flags });
  const total = (text) => cluster.members.reduce((sum, member) => sum + count(member, text), 0);

  async function write(key, value = "value") {
    const { header } = await (await cluster.leader()).client.ok(KVService.put, put(key, value));
    await cluster.settled();
    return header.revision;
  }

  async function compact() {
    const revision = await write("last");
    await compactAll((await cluster.leader()).client);
    const isDone = (member) => storeOf(member).finishedCompactRev === revision;
    await cluster.wait("all have compacted", () => cluster.members.every(isDone) || undefined);
    return revision;
  }

  /** Changes a row behind the store's back, with a valid checksum. Without `change` the row is removed. */
  function plant(member, main, change) {
    const { backend } = storeOf(member);
    const key = encodeRevision({ main, sub: 0 });
    if (change === undefined) backend.delete("key", key);
    else backend.put("key", key, encodeKeyValue({ ...decodeKeyValue(backend.get("key", key)), ...change }));
  }

  async function assertEqualDigests() {
    await cluster.wait("all serve", () => haveEqualHashes(cluster.members));
    const revision = await compact();
    await cluster.wait("equal digests", () => total(`on whole cluster","revision":${revision}`) > 0 || undefined);
    assert.equal(await haveEqualHashes(cluster.members), true);
    assert.deepEqual((await cluster.members[0].client.ok(MaintenanceService.alarm, newAlarmRequest())).alarms, []);
  }

  before(async () => {
    for (let i = 0; i < 6; i++) await write(`large${i}`, "v".repeat(1_000_000));
  });

  it("stops hashing in compactions, and agrees on the digests after a restart", async () => {
    await cluster.wait("a compaction without a hash", async () => {
      const revision = await compact();
      return (
        cluster.members.every((member) => storeOf(member).compactionHashes.at(-1)?.revision !== revision) || undefined
      );
    });
    const [member] = await cluster.followers();
    await member.stop();
    await cluster.boot(member);
    await assertEqualDigests();
    assert.equal(total(SUSPECTED), 0);
  });

  for (const [what, change] of [
    ["another value", { value: Uint8Array.of(1) }],
    ["another lease", { lease: 7n }],
    ["a missing row", undefined],
  ]) {
    it(`repairs a member with ${what}`, async () => {
      const revision = await write(what);
      await compact();
      const [member] = await cluster.followers();
      const repairs = [count(member, REPAIRED) + 1, total(REPAIRED) + 1];
      plant(member, revision, change);
      await write("after");
      await member.stop();
      // Without the record of earlier repairs, this one does not back off.
      rmSync(join(member.place.dataDir, "member/repair.json"), { force: true });
      await cluster.boot(member);
      await compactAll((await cluster.leader()).client);
      await cluster.wait("the repair", () => count(member, REPAIRED) === repairs[0] || undefined);
      await member.ready();
      await assertEqualDigests();
      assert.deepEqual([count(member, REPAIRED), total(REPAIRED)], repairs);
    });
  }

  it("repairs nobody if the digests differ but the data does not", async () => {
    const repairs = total(REPAIRED);
    const [member] = await cluster.followers();
    // The compaction subtracts another row than the write has added.
    plant(member, await write("last"), { value: Uint8Array.of(1) });
    await compact();
    await cluster.wait("the verdict", () => total("have the same data despite their digests") > 0 || undefined);
    await compact();
    assert.equal(total(REPAIRED), repairs);
  });
});
