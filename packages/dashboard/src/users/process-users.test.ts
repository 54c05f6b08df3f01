import assert from "node:assert/strict";
import { it } from "node:test";
import type { Page } from "playwright-core";
import { button, field, go, link, shows } from "../testing/locators.ts";
import { describeInBrowser, logIn, PASSWORD } from "../testing/node-browser-lab.ts";

const ROLE = "<b>app</b>";
const rowOf = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });

async function confirm(page: Page, action: string): Promise<void> {
  await button(page.getByRole("dialog"), action).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function typePassword(page: Page, password: string, again = password): Promise<void> {
  await field(page, "New password").fill(password);
  await field(page, "Repeat the password").fill(again);
}

async function grantRole(page: Page, user: string, role: string): Promise<void> {
  await button(rowOf(page, user), "Grant role").click();
  await field(page, `Role for ${user}`).selectOption(role);
  await confirm(page, "Grant role");
  await button(rowOf(page, user), `Revoke ${role}`).waitFor();
}

describeInBrowser("dashboard/users", { size: 1 }, (lab) => {
  it("gives no password to a user without one, and does not enable auth for such a root", async (t) => {
    await lab.db.auth.users.add("root", null);
    const page = await lab.open(t, "#/users", { expectFailedRequests: true });
    const dialog = page.getByRole("dialog");
    await button(rowOf(page, "root"), "Password").click();
    await typePassword(page, PASSWORD);
    await button(dialog, "Change password").click();
    await page
      .getByText(/Changed the password|cannot get one/)
      .first()
      .waitFor();
    assert.match(await dialog.innerText({ timeout: 1_000 }), /cannot get one/);
    await page.keyboard.press("Escape");
    await button(page, "Enable auth").click();
    await page.getByLabel("I understand").check();
    assert.ok(await button(dialog, "Enable auth").isDisabled(), "an unknown password proves no login");
    await typePassword(page, PASSWORD);
    await button(dialog, "Enable auth").click();
    await dialog.getByText("cannot get one").waitFor();
    assert.equal((await lab.db.auth.status()).enabled, false);
    await lab.db.auth.users.delete("root");
  });

  it("sets up roles, permissions and users, and enables auth", async (t) => {
    const page = await lab.open(t, "#/users/roles", { expectFailedRequests: true });
    const dialog = page.getByRole("dialog");
    await button(page, "New role").click();
    await field(page, "Name").fill(ROLE);
    await page.keyboard.press("Enter");
    await button(page, "Grant permission").click();
    assert.ok(await button(dialog, "Grant permission").isDisabled(), "an empty prefix does not grant all keys");
    await button(dialog, "Read and write").click();
    await field(page, "Keys that start with").fill("app/");
    await confirm(page, "Grant permission");
    await button(page, "Grant permission").click();
    await button(dialog, "Range").click();
    await field(page, "From").fill("m\\xff");
    await field(page, "Up to, but without").fill("a");
    await shows(dialog, "The end must sort after the start.");
    await lab.check(page, "users-grant");
    await field(page, "Up to, but without").fill("p");
    await confirm(page, "Grant permission");
    await button(page, "Grant permission").click();
    await button(dialog, "All keys").click();
    await confirm(page, "Grant permission");
    await rowOf(page, "All keys").waitFor();
    await lab.check(page, "users-roles");
    await button(rowOf(page, "All keys"), "Revoke").click();
    await confirm(page, "Revoke permission");
    assert.deepEqual((await lab.db.auth.roles.get(ROLE)).permissions, [
      { access: "readwrite", keys: { prefix: "app/" } },
      { access: "read", keys: { from: Uint8Array.of(0x6d, 0xff), to: "p" } },
    ]);

    await link(page.getByRole("main"), "Users").click();
    await button(page, "New user").click();
    await field(page, "Name").fill("ann");
    await typePassword(page, PASSWORD, "other");
    await shows(dialog, "The passwords differ.");
    await typePassword(page, PASSWORD);
    await confirm(page, "Add user");
    await grantRole(page, "ann", ROLE);
    assert.equal(await page.locator("main b").count(), 0);

    await button(page, "Enable auth").click();
    await typePassword(page, PASSWORD);
    assert.ok(await button(dialog, "Enable auth").isDisabled());
    await page.getByLabel("I understand").check();
    await lab.check(page, "users-enable");
    await confirm(page, "Enable auth");
    await logIn(page, "ann");
    await page.getByText("This needs the root role").waitFor();
  });

  it("changes a password, and warns before a user takes their own rights", async (t) => {
    const page = await lab.open(t, "#/users", { user: "root" });
    await grantRole(page, "ann", "root");
    assert.ok(await button(rowOf(page, "You"), "Delete").isDisabled());
    assert.equal(await button(rowOf(page, "You"), "Revoke root").count(), 0);
    await lab.check(page, "users");
    await button(rowOf(page, "ann"), "Password").click();
    await typePassword(page, "another one");
    await confirm(page, "Change password");

    await button(page, "Log out").click();
    await logIn(page, "ann", "another one");
    await button(rowOf(page, "ann"), "Delete").click();
    await shows(page.getByRole("dialog"), "This is your own user.");
    await page.keyboard.press("Escape");
    await button(rowOf(page, "ann"), "Revoke root").click();
    assert.ok(await button(page, "Revoke role").isDisabled());
    await page.getByLabel("I understand").check();
    await confirm(page, "Revoke role");
    await logIn(page, "ann", "another one");
    await page.getByText("This needs the root role").waitFor();
  });

  it("deletes, disables auth, and has no control that writes when it is read-only", async (t) => {
    const member = lab.cluster.members[0]!;
    const page = await lab.open(t, "#/users/roles", { user: "root" });
    await button(page, "Delete").click();
    await shows(page.getByRole("dialog"), "takes it from 1 user");
    await confirm(page, "Delete role");
    await go(page, "#/users");
    await button(rowOf(page, "ann"), "Delete").click();
    await confirm(page, "Delete user");
    await button(page, "Disable auth").click();
    await confirm(page, "Disable auth");
    await button(page, "Enable auth").waitFor();
    await page.close();
    assert.deepEqual([await lab.db.auth.users.list(), await lab.db.auth.roles.list()], [["root"], []]);

    await lab.restart(member, ["--dashboard=read-only"]);
    const readOnly = await lab.open(t, "#/users");
    await rowOf(readOnly, "root").waitFor();
    assert.deepEqual(
      await readOnly
        .getByRole("main")
        .getByRole("button")
        .evaluateAll((all) => all.map((one) => one.ariaLabel)),
      ["Refresh"],
    );
  });
});
