/** Random writes on all members while leaders are killed: each acknowledged write has exactly one audit record. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import type { AuditRecord } from "@quorate/api";
import { Prng } from "@quorate/base";
import { deleteOp, LabCluster, type LabMember, put, putOp } from "@quorate/harness";
import { encodeUtf8, KVService, newDeleteRangeRequest, newTxnRequest } from "@quorate/proto";
import { drawSeed, rerun, rounds, tempFolder } from "@quorate/testkit";

const WRITERS = 24;

/** Returns the revision if the write is acknowledged. Every kind names `key` first. */
async function writeOnce({ client }: LabMember, key: string, prng: Prng): Promise<number | undefined> {
  const options = { timeoutMs: 2_000 };
  const calls = [
    () => client.call(KVService.put, put(key, "v"), options),
    () => client.call(KVService.deleteRange, newDeleteRangeRequest({ key: encodeUtf8(key) }), options),
    () => client.call(KVService.txn, newTxnRequest({ success: [putOp(key, "v"), deleteOp("other")] }), options),
  ];
  return (await calls[prng.below(calls.length)]?.())?.response?.header?.revision;
}

/** By their first key. A kill may tear the line of a write that was not acknowledged. */
function recordsIn(folder: string): Map<string, AuditRecord[]> {
  const byKey = new Map<string, AuditRecord[]>();
  const lines = readdirSync(folder).flatMap((name) => readFileSync(join(folder, name), "utf8").split("\n"));
  for (const line of lines.filter((one) => one.endsWith("]}"))) {
    const record: AuditRecord = JSON.parse(line);
    const key = record.keys?.[0]?.key ?? "";
    byKey.set(key, [...(byKey.get(key) ?? []), record]);
  }
  return byKey;
}

describe("server/process-audit-kills", () => {
  it("has exactly one record of every acknowledged write", async (t) => {
    const seed = drawSeed();
    t.diagnostic(rerun("process-audit-kills", seed));
    const prng = new Prng(seed);
    const folder = tempFolder();
    const flags = ['--audit-rotation-config-json={"maxsize":1}'];
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3, flags });
    const boot = (member: LabMember) => cluster.boot(member, [`--audit-log=${join(folder, member.place.name)}.log`]);
    await Promise.all(cluster.members.map(boot));
    const acknowledged = new Map<string, string>();
    let isOver = false;
    let isPaused = false;
    const writers = Array.from({ length: WRITERS }, async (_, writer) => {
      const member = cluster.members[writer % 3] as LabMember;
      for (let i = 0; !isOver; i++) {
        const key = `${writer}/${i}`;
        const revision = member.isRunning ? await writeOnce(member, key, prng) : undefined;
        if (revision === undefined) await delay(50);
        else acknowledged.set(key, `${member.place.name} ok ${revision}`);
        // The load pauses while a member starts, which keeps the test cheap.
        while (!isOver && isPaused) await delay(20);
      }
    });
    try {
      for (let kill = 0; kill < rounds(2, 20); kill++) {
        const leader = await cluster.leader();
        isPaused = false;
        const goal = acknowledged.size + 200 + prng.below(500);
        await cluster.wait("writes are acknowledged", () => acknowledged.size >= goal || undefined);
        await leader.kill();
        isPaused = true;
        await boot(leader);
      }
    } finally {
      isOver = true;
      await Promise.all(writers);
    }
    for (const member of cluster.members) await member.kill();
    const records = recordsIn(folder);
    for (const [key, expected] of acknowledged) {
      const found = records.get(key)?.map(({ member, outcome, revision }) => `${member} ${outcome} ${revision}`);
      assert.deepEqual(found, [expected], key);
    }
  });
});
