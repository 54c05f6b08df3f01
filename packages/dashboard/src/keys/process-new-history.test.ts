import { rmSync } from "node:fs";
import { it } from "node:test";
import { describeInBrowser } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/keys, in a new history", { size: 1 }, (lab) => {
  it("shows the new value of a key that has its old revision", async (t) => {
    await lab.db.put("key", "before");
    const page = await lab.open(t, "#/keys?key=key", { expectFailedRequests: true });
    const value = page.getByRole("region", { name: "Value", exact: true });
    await value.filter({ hasText: "before" }).waitFor();
    // The page must not see the empty store in between.
    await page.context().setOffline(true);
    const member = lab.cluster.members[0]!;
    await member.dispose();
    rmSync(member.place.dataDir, { recursive: true });
    await lab.cluster.boot(member);
    await lab.db.put("key", "afterwards");
    await page.context().setOffline(false);
    await value.filter({ hasText: "afterwards" }).waitFor();
  });
});
