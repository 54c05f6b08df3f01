import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { LabMember, newPlace } from "@quorate/harness";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import type { Page } from "playwright-core";
import { describeInBrowser, logIn, rowOf, STEADY_LEADER } from "../testing/node-browser-lab.ts";

const MARKUP = "<img src=x onerror=alert(1)>\u202e";
const SHOWN = "<img src=x onerror=alert(1)>\\xe2\\x80\\xae";
const FAILING = { expectFailedRequests: true };

function statusIs(page: Page, status: string): Promise<void> {
  return page.locator(".stat-value").getByText(status, { exact: true }).waitFor();
}

async function confirm(page: Page, action: string): Promise<void> {
  await page.getByRole("dialog").getByRole("button", { name: action }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

describeInBrowser("dashboard/cluster/process-cluster", { flags: ["--auto-defrag=false", STEADY_LEADER] }, (lab) => {
  it("shows the members and charts their load", async (t) => {
    const page = await lab.open(t, "");
    await statusIs(page, "Healthy");
    await rowOf(page, (await lab.cluster.leader()).place.name)
      .getByText("Leader", { exact: true })
      .waitFor();
    // The legends show the last second, so the writes continue until one is drawn.
    await lab.cluster.wait("the charts show writes", async () => {
      await lab.db.put("key", "x".repeat(4096));
      return (
        /Writes[1-9].*Write p99[\d.]+ m?s.*m3[\d.]+ m?s/.test((await page.locator(".grid").textContent()) ?? "") ||
        undefined
      );
    });
    await lab.check(page, "cluster");
  });

  it("shows a read replica and its lag, and stays healthy when it is down", async (t) => {
    const replica = new LabMember(await newPlace(lab.cluster.root, "r1"), "spawned");
    await replica.serveFor(t, [`--join=${lab.cluster.clientUrls.join(",")}`, "--replica"]);
    const { memberId } = await lab.db.maintenance.status({ endpoint: replica.clientUrl });
    t.after(() => lab.db.cluster.remove(memberId));
    const page = await lab.open(t, "");
    const row = rowOf(page, "r1");
    await row.getByRole("button", { name: "Defragment" }).waitFor();
    assert.equal(await row.getByRole("button", { name: "Make leader" }).count(), 0);
    await replica.kill();
    await lab.db.put("key", "x");
    await row.getByText("ReplicaUnreachable").waitFor();
    await row
      .locator("[data-title=Lag]")
      .getByText(/^[1-9]/)
      .waitFor();
    await statusIs(page, "Healthy");
    await statusIs(page, "3 of 3");
  });

  it("shows both versions of a member, and fits its address and buttons on a small laptop", async (t) => {
    // A scroll bar takes 17 of the screen's 1280 pixels.
    const page = await lab.open(t, "", { context: { viewport: { width: 1263, height: 720 } } });
    await statusIs(page, "Healthy");
    const row = rowOf(page, "m1");
    const lines = await row
      .getByText(/^http:/)
      .evaluate((url) => url.clientHeight / Number.parseFloat(getComputedStyle(url).lineHeight));
    const overflow = await page.locator(".table").evaluate((table) => table.scrollWidth - table.clientWidth);
    assert.deepEqual({ lines: Math.round(lines), overflow }, { lines: 1, overflow: 0 });
    const versions = (await row.locator("[data-title=Version]").textContent()) ?? "";
    assert.match(versions, /^Quorate \d+\.\d+\.\S+etcd API 3\./);
    await page.getByText(/^Quorate \d+\.\d+\.\d+, etcd API 3\.\d, ID \w+$/).waitFor();
  });

  it("moves the leader from a follower's page, but only after a confirmation", async (t) => {
    const [own, target] = await lab.cluster.followers();
    const page = await lab.open(t, "", { member: own! });
    const row = rowOf(page, target!.place.name);
    await row.getByRole("button", { name: "Make leader" }).click();
    await lab.check(page, "cluster-move");
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    assert.notEqual(await lab.cluster.leader(), target);
    // The focus is back on the button.
    await page.keyboard.press("Enter");
    await confirm(page, "Move the leader");
    await row.getByText("Leader", { exact: true }).waitFor();
    assert.equal(await lab.cluster.leader(), target);
  });

  it("compacts, defragments another member, and downloads a snapshot", async (t) => {
    for (let i = 0; i < 5; i++) await lab.db.put("large", new Uint8Array(500_000));
    const { revision } = await lab.db.put("large", "small");
    const page = await lab.open(t, "");
    await page.getByText(`Revision ${revision.toLocaleString("en")}`).waitFor();
    await page.getByRole("button", { name: "Compact" }).click();
    await page.getByLabel("Oldest revision to keep").fill(`${revision + 1}`);
    assert.ok(await page.getByRole("dialog").getByRole("button", { name: "Compact" }).isDisabled());
    await page.getByLabel("Oldest revision to keep").fill(`${revision}`);
    await lab.check(page, "cluster-compact");
    await confirm(page, "Compact");
    await assert.rejects(lab.db.get("large", { revision: revision - 1 }), { code: "Compacted" });

    const other = lab.cluster.members[2]!;
    const isSmall = (size: "dbSize" | "dbSizeInUse") => async () =>
      ((await other.status())?.[size] ?? 1e6) < 1e6 || undefined;
    await other.wait("it has compacted", isSmall("dbSizeInUse"));
    await rowOf(page, "m3").getByRole("button", { name: "Defragment" }).click();
    await confirm(page, "Defragment");
    await other.wait("its file is small", isSmall("dbSize"));
    assert.ok((await lab.cluster.members[0]!.ready()).dbSize > 1e6);

    await page.getByRole("button", { name: "Download snapshot" }).click();
    const [download] = await Promise.all([page.waitForEvent("download"), confirm(page, "Download")]);
    const file = readFileSync(await download.path());
    assert.deepEqual(createHash("sha256").update(file.subarray(0, -32)).digest(), file.subarray(-32));
  });

  it("gives advice on an alarm, and disarms it", async (t) => {
    const { memberId: memberID } = await lab.db.maintenance.status();
    await lab.db.call(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.NOSPACE });
    const page = await lab.open(t, "");
    await statusIs(page, "No space");
    await page.getByRole("alert").getByText("quorate defrag --cluster").waitFor();
    await lab.check(page, "cluster-alarm");
    await page.getByRole("button", { name: "Disarm alarms" }).click();
    await confirm(page, "Disarm");
    await statusIs(page, "Healthy");
    assert.deepEqual(await lab.db.maintenance.alarms(), []);
  });

  it("shows a repair while it lasts, and afterwards", async (t) => {
    const [member] = await lab.cluster.followers();
    const page = await lab.open(t, "", { member: await lab.cluster.leader() });
    const row = rowOf(page, member!.place.name);
    const restartWithRepair = async (endedMs: readonly number[]): Promise<void> => {
      await member!.kill();
      const pending = { cause: "damage", reason: "a test", sinceMs: Date.now() };
      writeFileSync(join(member!.place.dataDir, "member/repair.json"), JSON.stringify({ pending, endedMs }));
      await lab.cluster.boot(member!);
    };
    // After so many repairs, the next one waits for 64 election timeouts.
    await restartWithRepair(Array(10).fill(Date.now()));
    await row.getByText("Repairing", { exact: true }).waitFor();
    await page.getByRole("alert").getByText("is repairing its data").waitFor();
    assert.equal(await page.getByText("cannot be reached").count(), 0);
    await restartWithRepair([]);
    await row.getByText("1 repair", { exact: true }).waitFor();
    await member!.stop();
    rmSync(join(member!.place.dataDir, "member/repair.json"));
    await lab.restart(member!);
    await statusIs(page, "Healthy");
  });

  it("follows a killed leader, on its own page and on another, and shows its name as text", async (t) => {
    const leader = await lab.cluster.leader();
    const [follower] = await lab.cluster.followers();
    const own = await lab.open(t, "", { member: leader, ...FAILING });
    const page = await lab.open(t, "", { member: follower! });
    await statusIs(own, "Healthy");
    await leader.kill();
    await rowOf(page, leader.place.name).getByText("Unreachable").waitFor();
    await rowOf(page, (await lab.cluster.leader()).place.name)
      .getByText("Leader", { exact: true })
      .waitFor();
    await statusIs(page, "Degraded");
    await own.getByRole("alert").getByRole("link", { name: follower!.place.name }).waitFor();
    await statusIs(own, "Unknown");
    await lab.check(own, "cluster-stale");

    await lab.restart(leader, [`--name=${MARKUP}`, "--leader-priority=7"]);
    await rowOf(own, SHOWN).waitFor();
    await rowOf(page, SHOWN).getByText("Priority 7").waitFor();
    assert.equal(await page.getByText("Priority").count(), 1);
    await leader.kill();
    await page.getByRole("alert").getByText(`${SHOWN} cannot be reached`).waitFor();
    await lab.check(page, "cluster-degraded");
    assert.equal(await page.locator("main img").count(), 0);
    await lab.restart(leader);
  });

  it("says what is wrong without a quorum, also to root who has not logged in yet", async (t) => {
    await lab.enableAuth();
    const [survivor, ...lost] = lab.cluster.members;
    const early = await lab.open(t, "", { member: survivor!, user: "root" });
    await Promise.all(lost.map((member) => member.kill()));
    await statusIs(early, "No leader");
    await early.reload();
    await early.getByText("1 of 3 voters respond, and a quorum is 2").waitFor();
    await early.getByText("would split the cluster in two").waitFor();
    await early.getByText("The best survivor is m1: its log ends at entry").waitFor();
    for (const words of ["--force-new-cluster", "journalctl -u quorate -n 20"])
      await early.locator("code").getByText(words, { exact: true }).first().waitFor();
    assert.equal(await early.getByText("`").count(), 0);
    await lab.check(early, "cluster-no-quorum");

    const late = await lab.open(t, "", { member: survivor!, ...FAILING });
    await late.getByText("This member has no leader").waitFor();
    await logIn(late, "root", "wrong");
    await late.getByText("The user name or the password is wrong").waitFor();
    await lab.check(late, "login-no-quorum");
    await logIn(late, "root");
    await late.getByText("1 of 3 voters respond, and a quorum is 2").waitFor();

    await Promise.all(lost.map((member) => lab.cluster.boot(member)));
    await statusIs(early, "Healthy");
    await late.getByRole("button", { name: "Compact" }).waitFor();
  });
});
