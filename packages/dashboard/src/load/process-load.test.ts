import assert from "node:assert/strict";
import { it } from "node:test";
import { urlOf } from "@quorate/harness";
import { rowsOf } from "../testing/locators.ts";
import { describeInBrowser, STEADY_LEADER } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/load", { flags: [STEADY_LEADER] }, (lab) => {
  it("ranks the load of other members, and shows any key as text", async (t) => {
    const page = await lab.open(t, "#/load");
    const other = lab.db.at(urlOf(lab.cluster.members[1]!.place.clientPort));
    t.after(() => other.close());
    await Promise.all(
      Array.from({ length: 30 }, (_, i) => other.put(`/registry/pods/default/web-${i}`, "x".repeat(900))),
    );
    await Promise.all(Array.from({ length: 40 }, () => other.put("/registry/leases/node", "renewed")));
    await other.put('/x/<img src=x>"\n\u202e', "v");
    await other.put(Buffer.from("/x/\xff", "latin1"), "v");
    await rowsOf(page, "Load by prefix").filter({ hasText: "/x/" }).waitFor();
    await lab.check(page, "load");
    await page.getByLabel("Sort by").selectOption("calls");
    await rowsOf(page, "Load by prefix").first().filter({ hasText: "/registry/leases/" }).waitFor();
    await Promise.all(
      [1, 2].flatMap(() => [other.get('/x/<img src=x>"\n\u202e'), other.get(Buffer.from("/x/\xff", "latin1"))]),
    );
    await page.getByRole("button", { name: "Key", exact: true }).click();
    await page.getByRole("link", { name: String.raw`/x/<img src=x>"\x0a\xe2\x80\xae` }).waitFor();
    await page.getByRole("link", { name: String.raw`/x/\xff` }).waitFor();
    assert.equal(await page.locator("main img").count(), 0);
    assert.match(page.url(), /#\/load\?by=keys&sort=calls$/);
    await lab.check(page, "load-keys");
  });

  it("is for root only, passes the login on, and names a member that is down", async (t) => {
    const leader = await lab.cluster.leader();
    await lab.enableAuth({ ann: [] });
    const denied = await lab.open(t, "#/load", { user: "ann", expectFailedRequests: true });
    await denied.getByText("This needs the root role").waitFor();
    const down = lab.cluster.members.findLast((member) => member !== leader)!;
    await down.dispose();
    const page = await lab.open(t, "#/load?by=users", { user: "root", expectFailedRequests: true });
    await page.getByText(`${down.place.name} is not reporting`).waitFor();
    await rowsOf(page, "Load by user").filter({ hasText: "root" }).waitFor();
    assert.equal(await rowsOf(page, "Load by member").count(), 2);
  });
});
