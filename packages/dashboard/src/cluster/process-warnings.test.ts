import assert from "node:assert/strict";
import { it } from "node:test";
import { AuthService } from "@quorate/proto";
import { describeInBrowser, STEADY_LEADER } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/warnings", { flags: [STEADY_LEADER, "--bcrypt-cost=4"] }, (lab) => {
  it("shows another member's recurring warnings, as text", async (t) => {
    const name = "<img src=x>\u202e";
    await lab.enableAuth({ [name]: [] });
    const { client } = lab.cluster.members[1]!;
    for (let i = 0; i < 3; i++) await client.failure(AuthService.authenticate, { name, password: "wrong" });
    const page = await lab.open(t, "#/cluster", { user: "root", expectFailedRequests: true });
    const line = await page.getByRole("listitem").filter({ hasText: "failed login" }).textContent();
    assert.match(line, /user=<img src=x>\\xe2\\x80\\xae\) 3 times/);
    assert.equal(await page.locator("main img").count(), 0);
    await lab.check(page, "cluster-warnings");
  });
});
