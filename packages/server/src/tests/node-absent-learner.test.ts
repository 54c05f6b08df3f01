/** A learner that is down does not keep a voter from repairing itself. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { haveEqualHashes, LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { startLearner } from "../testing/node-learner.ts";

it("server: two of three voters are a majority for a repair, although a learner is down", async (t) => {
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, flags: ["--strict-reconfig-check=false"] });
  await (await startLearner(cluster)).stop();
  await (await cluster.leader()).client.ok(KVService.put, put("a", "1"));
  await cluster.settled();
  const [member] = await cluster.followers();
  await member.stop();
  await alterNewestRow(member);
  await cluster.boot(member, ["--feature-gates=InitialCorruptCheck=true", "--auto-repair=true"]);
  await member.logged("repaired the backend");
  await member.ready();
  assert.equal(await cluster.wait("all serve", () => haveEqualHashes(cluster.running)), true);
});
