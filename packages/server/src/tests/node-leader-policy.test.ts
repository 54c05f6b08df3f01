/** What an operator decides reaches the leader policy. The policy's own tests check what follows from it. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { DEFAULT_LEADER_TUNING } from "@quorate/control";
import { LabCluster, moveLeader } from "@quorate/harness";

const { slotMs, stableMs } = DEFAULT_LEADER_TUNING;

describe("server/leader-policy", () => {
  it("starts no transfer with --auto-leader-transfer=false, and learns of a manual one", async (t) => {
    const flags = ["--election-timeout=3000", "--auto-leader-transfer=false"];
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, later: 1, flags });
    const preferred = cluster.members[2];
    await cluster.boot(preferred, ["--leader-priority=5"]);
    await preferred.ready();
    // The policy would act in the first slot in which the preferred member has been connected for `stableMs`.
    await delay(stableMs + 5 * slotMs);
    for (const { log } of cluster.members) assert.doesNotMatch(log, /automatic leadership transfer/);

    const policy = (await cluster.leader()).running.server.member.leadership;
    assert.equal(policy.report().transfers.manual, undefined);
    await moveLeader(cluster.members, (await cluster.followers())[0]);
    assert.notEqual(policy.report().transfers.manual, undefined);
  });
});
