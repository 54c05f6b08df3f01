/** What open pages show while members restart, lose their quorum or join again. The tests build on each other. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { it } from "node:test";
import { describeInBrowser, logIn } from "../testing/node-browser-lab.ts";

const FAILING = { expectFailedRequests: true };
const TIMEOUT = { timeout: 150_000 };

describeInBrowser("dashboard/frame/process-outages", { size: 2 }, (lab) => {
  it("resumes an EventSource that has reconnected to a member that could not serve", TIMEOUT, async (t) => {
    const [first, second] = lab.cluster.members;
    const page = await lab.open(t, "", { url: `${first.clientUrl}/version`, ...FAILING });
    await page.evaluate(async () => {
      window.source = new EventSource("/kv/config/?prefix&watch&initial");
      window.source.addEventListener("put", ({ data }) => (window.value = JSON.parse(data).value));
      await new Promise((resolve) => window.source.addEventListener("synced", resolve));
    });
    await lab.db.put("config/mode", "old");
    await page.waitForFunction(() => window.value === "old");
    const reconnected = page.waitForResponse((response) => response.url().includes("?prefix&watch"));
    await second.kill();
    await first.stop();
    await lab.cluster.boot(first);
    await reconnected;
    await lab.cluster.boot(second);
    await lab.db.put("config/mode", "new");
    await page.waitForFunction(() => window.value === "new" || window.source.readyState === EventSource.CLOSED);
    assert.equal(await page.evaluate(() => window.value), "new");
  });

  it("lets root log in again without a quorum, and shows the advice", TIMEOUT, async (t) => {
    const [first, second] = lab.cluster.members;
    await lab.enableAuth();
    const page = await lab.open(t, "", { member: first, user: "root", ...FAILING });
    await lab.db.auth.users.changePassword("root", "another");
    await page.getByRole("dialog", { name: "Log in again" }).waitFor();
    await second.kill();
    await first.wait("it has no leader", async () => {
      const { hasLeader } = await (await fetch(`${first.clientUrl}/ui/settings.json`)).json();
      return !hasLeader || undefined;
    });
    await logIn(page, "root", "another");
    const advice = page.getByText("Start the members that are down");
    await advice.or(page.getByRole("dialog").getByText("not connected to a quorum")).waitFor();
    assert.equal(await page.getByRole("dialog").count(), 0);
    await lab.cluster.boot(second);
    await page.locator(".account-user").getByText("root").waitFor();
  });

  it("keeps the login at a member that has no data yet, and does not say that auth is disabled", TIMEOUT, async (t) => {
    const [first, second] = lab.cluster.members;
    const page = await lab.open(t, "", { member: first, user: "root", password: "another", ...FAILING });
    await Promise.all([first.dispose(), second.dispose()]);
    rmSync(first.place.dataDir, { recursive: true });
    await lab.cluster.boot(first);
    for (const _ of [1, 2]) await page.waitForResponse((response) => response.url().endsWith("settings.json"));
    assert.equal(await page.locator(".account-user").innerText(), "root");
    const fresh = await lab.open(t, "", { member: first, ...FAILING });
    await fresh.getByRole("heading", { name: "Cluster", level: 1 }).waitFor();
    assert.equal(await fresh.locator(".account-user").innerText(), "");
  });
});
