import assert from "node:assert/strict";
import { it } from "node:test";
import type { LabMember } from "@quorate/harness";
import type { Locator, Page } from "playwright-core";
import { rowsOf } from "../testing/locators.ts";
import { describeInBrowser } from "../testing/node-browser-lab.ts";

function logOf(page: Page, { place }: LabMember): Locator {
  return page.getByRole("listitem").filter({ has: page.getByRole("heading", { name: place.name }) });
}

/** Presses the button with the keyboard, and returns the steps without their times. */
async function trace(page: Page): Promise<string[]> {
  await page.getByRole("button", { name: "Trace a write" }).press("Enter");
  const steps = page.getByRole("list", { name: "Steps of the write" }).getByRole("button");
  await steps.first().waitFor();
  return (await steps.locator("> :nth-child(3)").allTextContents()).map((text) => text.trim());
}

// With this timeout no election happens unless a test causes it.
describeInBrowser("dashboard/raft", { flags: ["--election-timeout=3000"] }, (lab) => {
  it("follows the marks of every log, and stands still while paused", async (t) => {
    const page = await lab.open(t, "#/raft");
    const marks = (): Promise<string[]> => page.getByText(/^(stored|committed|applied) \d+$/).allInnerTexts();
    const caughtUp = (): Promise<true> =>
      lab.cluster.wait("the page has the members' index", async () => {
        const index = await lab.cluster.settled();
        const expected = lab.cluster.members.flatMap(() => [
          `stored ${index}`,
          `committed ${index}`,
          `applied ${index}`,
        ]);
        return `${await marks()}` === `${expected}` || undefined;
      });
    await lab.db.put("<b>secret</b>", "secret");
    await lab.db.delete("<b>secret</b>");
    await caughtUp();
    await logOf(page, await lab.cluster.leader())
      .getByText("Leader")
      .waitFor();
    await rowsOf(page, "Progress of the followers").filter({ hasText: "Replicate" }).nth(1).waitFor();
    await lab.check(page, "raft");
    await page.getByText("Latest entries as a table").press("Enter");
    await rowsOf(page, "Latest entries").filter({ hasText: "delete" }).waitFor();
    assert.doesNotMatch(await page.content(), /secret/);
    await page.getByRole("button", { name: "Pause" }).click();
    const paused = await marks();
    await lab.db.put("a", "1");
    await lab.cluster.settled();
    // The second request began after the put, and the third after the page had its response.
    for (let i = 0; i < 3; i++) await page.waitForResponse(/dashboard\/report/);
    assert.deepEqual(await marks(), paused);
    await page.getByRole("button", { name: "Resume" }).click();
    await caughtUp();
  });

  it("traces a write through a follower, and removes its key", async (t) => {
    const [origin, other] = (await lab.cluster.followers()) as [LabMember, LabMember];
    const [from, second, leader] = [origin, other, await lab.cluster.leader()].map(({ place }) => place.name);
    const page = await lab.open(t, "#/raft", { member: origin });
    await page.getByRole("link", { name: "Trace a write" }).click();
    await page.getByText("/quorate/trace/").waitFor();
    await lab.check(page, "raft-trace-empty");
    const steps = await trace(page);
    const path = [
      `${from} receives the put and proposes it`,
      `${from} forwards the proposal to ${leader}`,
      `${leader} sends the entry to ${from}`,
      `${from} writes the entry to its WAL and syncs it`,
      `${from} has applied the put to its keys`,
      `${from} responds to the client`,
    ];
    assert.deepEqual(
      steps.filter((step) => path.includes(step)),
      path,
    );
    assert.ok(steps.includes(`${second} has applied the put to its keys`));
    await page.getByText("Key, deleted again").waitFor();
    const key = await page.getByText(/^\/quorate\/trace\/\w+$/).textContent();
    assert.equal(await lab.db.get(key!), undefined);
    await lab.check(page, "raft-trace");
    await page.getByRole("button", { name: path[1]! }).press("Space");
    await page.locator(".raft-dim").first().waitFor({ state: "attached" });
    assert.equal(await page.locator(".raft-dim").count(), steps.length - 1);
  });

  it("shows the election after the leader is killed, and traces without that member", async (t) => {
    const [killed, [member]] = [await lab.cluster.leader(), await lab.cluster.followers()];
    const page = await lab.open(t, "#/raft", { member: member! });
    await logOf(page, killed).getByText("Leader").waitFor();
    await killed.kill();
    const leader = await lab.cluster.leader();
    await logOf(page, killed).getByText("Unreachable").waitFor();
    await logOf(page, leader).getByText("Leader").waitFor();
    await rowsOf(page, "Progress of the followers")
      .filter({ hasText: new RegExp(`${killed.place.name}ProbeNot connected`) })
      .waitFor();
    const cells = await rowsOf(page, "Recent elections").first().getByRole("cell").allInnerTexts();
    assert.deepEqual(cells.slice(1, 3), [
      leader.place.name,
      [leader, ...(await lab.cluster.followers())].map(({ place }) => place.name).join(", "),
    ]);
    assert.match(cells[3]!, /^[\d.]+ m?s$/);
    await lab.check(page, "raft-killed-leader");
    await page.getByRole("link", { name: "Trace a write" }).click();
    assert.equal((await trace(page)).filter((step) => step.includes("has applied")).length, 2);
    await page.getByText("Not measured: there is no connection to its peer port").waitFor();
    const middlesOf = (selector) =>
      page
        .locator(selector)
        .evaluateAll((all) =>
          all.map((one) => one.getBoundingClientRect()).map((box) => Math.round(box.y + box.height / 2)),
        );
    const [names, lanes, [note]] = await Promise.all(
      [".raft-lane-name", ".raft-lane", ".raft-lane-note"].map(middlesOf),
    );
    const [unmeasured] = await middlesOf(".raft-lane.raft-unknown");
    assert.ok(
      names.every((y, lane) => Math.abs(y - lanes[lane]) <= 1),
      `the names are at ${names}, the lanes at ${lanes}`,
    );
    assert.ok(note > unmeasured && note < unmeasured + 30, `the note is at ${note}, its lane at ${unmeasured}`);
    await lab.check(page, "raft-trace-member-down");
    await lab.cluster.boot(killed, ["--dashboard=read-only"]);
    await killed.ready();
    const readOnly = await lab.open(t, "#/raft", { member: killed });
    await logOf(readOnly, killed).getByText("Follower").waitFor();
    assert.equal(await readOnly.getByText("Trace a write").count(), 0);
    await readOnly.goto(`${readOnly.url()}/trace`);
    await readOnly.getByText("This dashboard is read-only.").waitFor();
    await lab.check(readOnly, "raft-read-only");
    // The next test may open its page on this member.
    await readOnly.close();
    await lab.restart(killed);
  });

  it("needs root, and keeps working for root without a quorum", async (t) => {
    await lab.enableAuth({ ann: [{ access: "readwrite", keys: { prefix: "app/" } }] });
    const [member, ...others] = lab.cluster.members as [LabMember, ...LabMember[]];
    const ann = await lab.open(t, "#/raft", { user: "ann", expectFailedRequests: true });
    await ann.getByText("This needs the root role").waitFor();
    assert.equal(await ann.getByRole("heading", { name: "Logs" }).count(), 0);
    await lab.check(ann, "raft-needs-root");
    const page = await lab.open(t, "#/raft", { user: "root", expectFailedRequests: true });
    await logOf(page, member).getByText("auth").first().waitFor();
    await Promise.all(others.map((other) => other.kill()));
    await page.getByText("This member has no leader").first().waitFor();
    await logOf(page, member).getByText("Pre-candidate").waitFor();
    await lab.check(page, "raft-no-quorum");
    await page.getByRole("link", { name: "Trace a write" }).click();
    await page.getByText("A write needs a leader").waitFor();
    assert.ok(await page.getByRole("button", { name: "Trace a write" }).isDisabled());
    await page.getByRole("link", { name: "Replication" }).click();
    await member.kill();
    await page.getByText("This may be out of date").waitFor();
    await lab.check(page, "raft-member-gone");
  });
});
