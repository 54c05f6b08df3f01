/** What a page shows must follow the cluster and the user's rights, and must agree between the views. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { op } from "@quorate/client";
import type { LabMember } from "@quorate/harness";
import { AlarmAction, AlarmType, DashboardService, MaintenanceService } from "@quorate/proto";
import type { Locator, Page } from "playwright-core";
import { button } from "../testing/locators.ts";
import { describeInBrowser, STEADY_LEADER, typeValue } from "../testing/node-browser-lab.ts";

const FAILING = { expectFailedRequests: true };
const MAX_FIRST_PAGE_BYTES = 190_000;

const open = (page: Page, view: string) => page.locator(".sidebar").getByRole("link", { name: view }).click();
const row = (page: Page, name: string) => page.getByRole("treeitem", { name });
const gone = (what: Locator) => what.waitFor({ state: "detached" });

/** The word and the colour of each badge. */
async function looksOf(badges: Locator): Promise<string[]> {
  await badges.nth(2).waitFor();
  return badges.evaluateAll((all) => all.map((badge) => `${badge.textContent} ${getComputedStyle(badge).color}`));
}

describeInBrowser("dashboard/frame/process-state", { flags: [STEADY_LEADER] }, (lab) => {
  /** Runs with --dashboard=off once it has been killed. */
  let off: LabMember | undefined;
  const withDashboard = () => lab.cluster.members.filter((member) => member !== off);
  const asAnn = () => ({ member: withDashboard()[0]!, user: "ann", ...FAILING });

  it("opens the charts with the load from before, which it fetches once", async (t) => {
    await lab.db.txn({ success: ["alpha", "gamma", "gateway", "grafana", "raft"].map((key) => op.put(key, "")) });
    for (let i = 0; i < 39; i++) await lab.db.put("alpha", `${i}`);
    await lab.cluster.wait("each member has taken a sample since", async () => {
      const { members } = await lab.db.call(DashboardService.report, { history: {} });
      const lasts = members.map(({ report }) => report?.history?.intervals.at(-1) ?? { writes: [] });
      return lasts.every(({ writes }) => writes.length === 0) || undefined;
    });
    const page = await lab.open(t, "#/nothing");
    const asked: boolean[] = [];
    page.on("request", (sent) => sent.url().endsWith("/report") && asked.push(/history/.test(sent.postData() ?? "")));
    await open(page, "Cluster");
    await page.getByRole("img", { name: "Latency over time" }).waitFor();
    assert.equal(await page.getByText("Nothing measured yet").count(), 0);
    await page.waitForRequest(/report$/);
    assert.deepEqual(asked.slice(0, 2), [true, false]);
  });

  it("loads at most 190 kB for the first page, with all that it imports", async (t) => {
    const page = await lab.open(t, "");
    await page.getByText("3 of 3").waitFor();
    const sizes = await page.evaluate(() =>
      ["navigation", "resource"]
        .flatMap((type) => performance.getEntriesByType(type))
        .filter(({ name }) => name.includes("/ui/"))
        .map((entry) => (entry as PerformanceResourceTiming).encodedBodySize),
    );
    const size = sizes.reduce((sum, one) => sum + one);
    t.diagnostic(`${size} bytes`);
    assert.ok(sizes.length >= 3 && !sizes.includes(0) && size <= MAX_FIRST_PAGE_BYTES, `${sizes}`);
  });

  it("proposes a compaction that keeps recent history", async (t) => {
    const { revision } = await lab.db.put("alpha", "last");
    const page = await lab.open(t, "");
    await page.getByText(`Revision ${revision}`).waitFor();
    await button(page, "Compact").click();
    assert.equal(await page.getByLabel("Oldest revision to keep").inputValue(), `${revision - 20}`);
    await page.getByText("This keeps 20 revisions").waitFor();
  });

  it("takes letters in the tree for a name, and those in an editor for text, not for a shortcut", async (t) => {
    const page = await lab.open(t, "#/keys");
    await page.getByRole("tree").focus();
    await page.keyboard.type("gr");
    assert.equal(new URL(page.url()).hash, "#/keys");
    assert.equal(await page.locator("[role=treeitem][data-active]").textContent(), "grafana");
    await page.locator("h1").evaluate((title) => title.setAttribute("contenteditable", "true"));
    await page.locator("h1").pressSequentially("gr");
    assert.equal(new URL(page.url()).hash, "#/keys");
  });

  it("shows a role with the same word and colour in every view", async (t) => {
    const page = await lab.open(t, "");
    const inCluster = await looksOf(page.locator(".cluster-badges > :first-child"));
    await open(page, "Raft");
    assert.deepEqual(await looksOf(page.locator(".raft-member .badge")), inCluster);
  });

  it("shows an alarm in Keys and Raft for as long as it lasts", async (t) => {
    const page = await lab.open(t, "#/keys");
    const { memberId: memberID } = await lab.db.maintenance.status();
    const notice = (name: string): Locator => page.getByRole("alert").filter({ hasText: name });
    const alarm = (action: AlarmAction, type: AlarmType) =>
      lab.db.call(MaintenanceService.alarm, { action, memberID, alarm: type });
    await row(page, "alpha").waitFor();
    await alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE);
    try {
      await notice("NOSPACE").waitFor();
      await lab.check(page, "keys-alarm");
      await open(page, "Raft");
      await page.getByRole("heading", { name: "Logs" }).waitFor();
      await notice("NOSPACE").waitFor();
    } finally {
      await alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
    }
    await gone(notice("NOSPACE"));
  });

  it("names the peer URL of a member whose peer port it cannot reach", async (t) => {
    const page = await lab.open(t, "", { member: await lab.cluster.leader() });
    const [member] = await lab.cluster.followers();
    off = member;
    await member!.kill();
    t.after(() => lab.restart(member!, ["--dashboard=off"]));
    const advice = (await page.getByRole("alert").filter({ hasText: "peer port" }).textContent()) ?? "";
    assert.deepEqual(advice.match(/http:\/\/[\d.:]*\d/g), [member!.peerUrl]);
  });

  it("links to no dashboard that is off, and says that the charts lack that member's history", async (t) => {
    const [own, other] = withDashboard();
    const page = await lab.open(t, "", { member: own!, ...FAILING });
    t.after(() => lab.restart(own!));
    await page.getByText("3 of 3").waitFor();
    await own!.stop();
    await page.getByText("Dashboards of the other members").waitFor();
    assert.deepEqual(await page.getByRole("alert").getByRole("link").allTextContents(), [other!.place.name]);
    await page.getByText(`the charts lack ${off!.place.name}:`).waitFor();
  });

  it("notices when its member becomes read-only", async (t) => {
    const member = withDashboard().at(-1)!;
    const page = await lab.open(t, "#/keys", { member, ...FAILING });
    await page.getByRole("link", { name: "New key" }).waitFor();
    await lab.restart(member, ["--dashboard=read-only"]);
    await gone(page.getByRole("link", { name: "New key" }));
  });

  it("follows a revoked and a granted prefix, and keeps the editor meanwhile", async (t) => {
    await lab.db.txn({ success: ["a/1", "b/1", "c/1"].map((key) => op.put(key, "stored")) });
    await lab.enableAuth({ ann: ["a/", "b/"].map((prefix) => ({ access: "readwrite", keys: { prefix } })) });
    const page = await lab.open(t, "#/keys?key=b/1", asAnn());
    await row(page, "a/").waitFor();
    await button(page, "Edit").click();
    await typeValue(page, "draft");
    await lab.db.auth.roles.revoke("ann", { prefix: "a/" });
    await gone(row(page, "a/"));
    await lab.db.auth.roles.grant("ann", "read", { prefix: "c/" });
    await row(page, "c/").waitFor();
    await gone(page.getByText("This may be out of date").first());
    await page.keyboard.type("!");
    await button(page, "Save").click();
    await page.getByText("Saved at revision").waitFor();
    assert.equal((await lab.db.get("b/1"))?.text(), "draft!");
  });

  it("follows the loss of the root role", async (t) => {
    await lab.db.auth.users.grantRole("ann", "root");
    const page = await lab.open(t, "#/raft", asAnn());
    await page.getByRole("heading", { name: "Logs" }).waitFor();
    await lab.db.auth.users.revokeRole("ann", "root");
    await page.getByText("This needs the root role").waitFor();
  });

  it("shows everything once auth is disabled", async (t) => {
    const page = await lab.open(t, "#/raft", asAnn());
    await lab.db.auth.disable();
    await page.getByText("Auth is disabled").waitFor();
    await page.getByRole("heading", { name: "Logs" }).waitFor();
  });
});
