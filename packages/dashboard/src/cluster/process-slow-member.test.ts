/**
 * The cluster's page beside a member that has 5 % of a core.
 *
 * Runs alone: the starved member counts as slow only while the event loops of its peers are hardly delayed.
 */
import { it } from "node:test";
import { starve } from "@quorate/harness";
import { skipWithoutLinux } from "@quorate/testkit";
import { describeInBrowser, rowOf, STEADY_LEADER } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/cluster/process-slow-member", { flags: [STEADY_LEADER] }, (lab) => {
  it("names a starved member and the cause, until it recovers", { skip: skipWithoutLinux("SIGSTOP") }, async (t) => {
    const [member] = await lab.cluster.followers();
    const { name } = member!.place;
    const page = await lab.open(t, "", { member: await lab.cluster.leader() });
    const badge = rowOf(page, name).getByText("Slow", { exact: true });
    const recover = starve(member!.process.child);
    try {
      await badge.waitFor();
      await page.getByText(new RegExp(`^${name} is slow: its event loop is delayed by [1-9]\\d+ ms`)).waitFor();
      await page.getByText("Check its CPU limit").first().waitFor();
      await lab.check(page, "cluster-slow");
    } finally {
      recover();
    }
    await rowOf(page, name).getByText("Follower", { exact: true }).waitFor();
    await badge.waitFor({ state: "detached" });
  });
});
