import assert from "node:assert/strict";
import { it } from "node:test";
import { describeInBrowser } from "../testing/node-browser-lab.ts";

describeInBrowser("dashboard/frame/process-shell", { size: 1 }, (lab) => {
  it("opens the views with the keyboard, and goes back", async (t) => {
    const page = await lab.open(t, "#/nothing");
    await page.getByText("There is no such page").waitFor();
    await lab.check(page, "not-found");
    await page.keyboard.type("gk");
    await page.getByRole("heading", { name: "Keys", level: 1 }).waitFor();
    assert.equal(await page.locator(".sidebar [aria-current]").textContent(), "Keys");
    await page.goBack();
    await page.getByText("There is no such page").waitFor();
  });

  it("logs in", async (t) => {
    await lab.enableAuth();
    const page = await lab.open(t, "#/keys", { user: "root" });
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    await lab.check(page, "login");
  });
});
