import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { it } from "node:test";
import { op } from "@quorate/client";
import type { Page, Route } from "playwright-core";
import { button, field, go, link, shows } from "../testing/locators.ts";
import { describeInBrowser, intercept, typeValue } from "../testing/node-browser-lab.ts";

const POD = "/registry/pods/kube-system/coredns-5d78c9869d-x7k2p";
const MARKUP = "/registry/<img src=x>/CoreDNS";

/** Lets `passing` requests whose body matches through, and holds the next until it is released. */
async function hold(page: Page, url: string, body: RegExp, passing: number): Promise<() => Promise<Route>> {
  let seen = 0;
  let onHeld: (route: Route) => void;
  const held = new Promise<Route>((resolve) => {
    onHeld = resolve;
  });
  await intercept(page, url, (route) =>
    body.test(route.request().postData() ?? "") && seen++ === passing ? onHeld(route) : route.continue(),
  );
  return () => held;
}

describeInBrowser("dashboard/keys, its tools", { size: 1 }, (lab) => {
  const keysOf = async (prefix: string) => (await lab.db.range({ prefix })).entries.map(({ key }) => key);
  const upload = (page: Page, buffer: Buffer) =>
    page.getByLabel("File", { exact: true }).setInputFiles({ name: "keys.jsonl", mimeType: "text/plain", buffer });

  async function putAll(keys: readonly string[]): Promise<void> {
    const ops = keys.map((key) => op.put(key, `of ${key}`));
    while (ops.length > 0) await lab.db.txn({ success: ops.splice(0, 128) });
  }

  it("finds a part of a key from the filter, and stops and continues", async (t) => {
    await putAll([POD, MARKUP, ...Array.from({ length: 200 }, (_, i) => `/registry/events/${1000 + i}`)]);
    const page = await lab.open(t, "#/keys");
    await page.getByLabel("Filter by prefix").fill("coredns");
    await link(page, "Search inside all keys").waitFor();
    const held = await hold(page, "**/v3/kv/range", /"limit":"64"/, 0);
    await page.keyboard.press("Enter");
    await held();
    await button(page, "Stop").click();
    await page.getByText("Stopped. Searched 16 of 202 keys.").waitFor();
    await button(page, "Continue").click();
    await page.getByText("The search has read 202 keys, and is complete.").waitFor();
    assert.deepEqual(await page.getByRole("cell").allTextContents(), [MARKUP, POD]);
    await lab.check(page, "keys-search");
    await page.getByRole("link").filter({ hasText: POD }).click();
    await shows(page.getByRole("region", { name: "Value", exact: true }), `of ${POD}`);
  });

  it("divides keys by the chosen separator, also after a reload", async (t) => {
    await putAll(["user::1::a/b", "user::1::name", "user::2::name"]);
    const page = await lab.open(t, "#/keys?prefix=user");
    const row = (name: string) => page.getByRole("treeitem", { name, exact: true });
    await row("user::2::name").waitFor();
    await field(page, "Separator").fill("::");
    await row("1:: 2 keys").click();
    await row("a/b").click();
    await page.reload();
    await shows(page.getByRole("treeitem", { selected: true }), "a/b");
    await field(page, "Separator").fill("");
    await row("user::1::a/b").waitFor();
    await go(page, "#/keys/space?prefix=user::");
    await field(page, "Separator").fill("::");
    await link(page, "2::").waitFor();
  });

  it("copies and renames a prefix, and says what it has done when it is stopped", async (t) => {
    await putAll(["b/1001", ...Array.from({ length: 150 }, (_, i) => `a/${1000 + i}`)]);
    const page = await lab.open(t, "#/keys?folder=a/");
    const dialog = page.getByRole("dialog");
    await button(page, "Copy to").click();
    await field(page, "New prefix").fill("b/");
    await shows(dialog, "The new prefix has 1 key already.");
    await lab.check(page, "keys-copy");
    await button(dialog, "Copy 150 keys").dblclick();
    await shows(dialog, /Copied 149 keys.*Skipped 1, because the key exists already:b\/1001/);
    assert.equal((await lab.db.get("b/1001"))?.text(), "of b/1001");
    await button(dialog, "Done").click();

    await button(page, "Rename").click();
    await field(page, "New prefix").fill("a/old/");
    await button(dialog, "Rename 150 keys").waitFor();
    const held = await hold(page, "**/v3/kv/txn", /request_?put/i, 1);
    await page.keyboard.press("Enter");
    const route = await held();
    await shows(dialog, "Renamed 64 of 150 keys");
    await page.keyboard.press("Escape");
    await route.continue();
    await shows(dialog, /Renamed 128 of 150 keys, and then stopped.*including a\/1127\..*still has 22 keys/);
    assert.equal((await keysOf("a/old/")).length, 128);
    await lab.check(page, "keys-rename-stopped");
  });

  it("exports a prefix, and imports the file as Windows saves it", async (t) => {
    await putAll(["app/x", "app/é", "stage/x"]);
    const page = await lab.open(t, "#/keys?folder=app/");
    const dialog = page.getByRole("dialog");
    await button(page, "Export").click();
    await page.getByLabel("Leave the prefix out").check();
    await lab.check(page, "keys-export");
    const [download] = await Promise.all([page.waitForEvent("download"), button(dialog, "Export 2 keys").click()]);
    const text = await readFile(await download.path(), "utf8");
    assert.deepEqual(
      [download.suggestedFilename(), text],
      ["app.jsonl", '{"key":"x","value":"of app/x"}\n{"key":"é","value":"of app/é"}\n'],
    );

    await button(page, "Import").click();
    await upload(page, Buffer.from(`${text}{"key":"y"}`));
    await shows(dialog, 'Line 3: "value" is missing.');
    assert.ok(await button(dialog, "Import").isDisabled());
    await upload(page, Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}\r\n`));
    await field(page, "Put in front of every key").fill("stage/");
    await page.getByLabel("Keys that exist already").selectOption("replace");
    await shows(dialog, "stage/é");
    await lab.check(page, "keys-import");
    await button(dialog, "Import 2 keys").click();
    await shows(dialog, /Imported 2 keys.*Replaced 1 existing key/);
    assert.deepEqual(
      (await lab.db.range({ prefix: "stage/" })).entries.map((entry) => entry.text()),
      ["of app/x", "of app/é"],
    );
  });

  it("finds and restores deleted keys, and says where the history ends", async (t) => {
    await putAll(["gone/0", "gone/1", "gone/2", "gone/3"]);
    const { revision } = await lab.db.delete("gone/0");
    await lab.db.compact(revision);
    await lab.db.delete({ prefix: "gone/" });
    const page = await lab.open(t, "#/keys/deleted");
    const dialog = page.getByRole("dialog");
    await button(page, "Search").click();
    await page.getByText(`The search ends at the compaction of revision ${revision}.`).waitFor();
    await button(page.getByRole("row").filter({ hasText: "gone/1" }), "Restore").click();
    await shows(dialog, "of gone/1");
    await button(dialog, "Restore").click();
    await button(page, "Restore 2 keys").waitFor();
    await lab.check(page, "keys-deleted");
    await button(page, "Restore 2 keys").click();
    await lab.db.put("gone/2", "theirs");
    await button(dialog, "Restore 2 keys").click();
    await shows(dialog, /Restored 1 key.*exists already:gone\/2/);
    assert.deepEqual(
      (await lab.db.range({ prefix: "gone/" })).entries.map((entry) => entry.text()),
      ["of gone/1", "theirs", "of gone/3"],
    );
  });

  it("restores a key whose lease has ended only on request, and never without a lease", async (t) => {
    const { lease } = await lab.db.leases.grant(600);
    for (const key of ["held/1", "held/2", "held/3"]) await lab.db.put(key, "", { lease });
    await lab.db.leases.revoke(lease);
    await putAll(["held/plain"]);
    await lab.db.delete("held/plain");
    const page = await lab.open(t, "#/keys/deleted?part=held/");
    const dialog = page.getByRole("dialog");
    await shows(page.getByRole("row").filter({ hasText: "held/1" }), "Lease ended");
    await button(page, "Restore 1 key").click();
    await button(dialog, "Restore 1 key").click();
    await button(dialog, "Done").click();
    assert.deepEqual(await keysOf("held/"), ["held/plain"]);

    await button(page, "Restore marked keys").click();
    await page.getByLabel("Also restore 3 marked keys").check();
    await lab.check(page, "keys-deleted-leases");
    await button(dialog, "Restore 3 keys").click();
    await button(dialog, "Done").click();
    await lab.db.leases.revoke((await lab.db.get("held/1"))!.lease!);
    assert.deepEqual(await keysOf("held/"), ["held/plain"]);

    await page.getByRole("link").filter({ hasText: "held/1" }).click();
    await button(page, /Version 1/).click();
    await button(page, "Restore").click();
    await shows(dialog, "Its lease has ended");
    await button(dialog, "Restore").click();
    await page.getByText(/Saved at revision/).waitFor();
    assert.equal((await lab.db.leases.get((await lab.db.get("held/1"))!.lease!))?.grantedTtl, 60);

    await go(page, "#/keys?key=held/1");
    await button(page, "Edit").click();
    await typeValue(page, "edited");
    await lab.db.leases.revoke((await lab.db.get("held/1"))!.lease!);
    await button(page, /^Create it again/).click();
    await button(dialog, "Save my version").click();
    await dialog.waitFor({ state: "detached" });
    assert.notEqual((await lab.db.get("held/1"))!.lease, undefined);
    // The next test counts the deleted keys.
    await putAll(["held/1", "held/2", "held/3"]);
  });

  it("says that a restored version loses the key's lease, but keeps the lease when an edit replaces a value", async (t) => {
    const { lease } = await lab.db.leases.grant(600);
    await lab.db.put("versioned", "first");
    const page = await lab.open(t, "#/keys?key=versioned");
    const dialog = page.getByRole("dialog");
    await button(page, "Edit").click();
    await typeValue(page, "mine");
    await lab.db.put("versioned", "theirs", { lease });
    await button(page, /\u2026$/).click();
    await shows(dialog, "The key keeps its lease.");
    await button(dialog, "Save my version").click();
    await dialog.waitFor({ state: "detached" });
    assert.equal((await lab.db.get("versioned"))!.lease, lease);

    await go(page, "#/keys?key=versioned&tab=history");
    await button(page, /Version 1/).click();
    await button(page, "Restore").click();
    await shows(dialog, "loses its lease");
    await button(dialog, "Restore").click();
    await dialog.waitFor({ state: "detached" });
    assert.equal((await lab.db.get("versioned"))!.lease, undefined);
  });

  it("measures a value that takes longer to arrive than the timeout", { timeout: 120_000 }, async (t) => {
    await lab.db.put("slow/value", randomBytes(1_300_000));
    const page = await lab.open(t, "#/keys/space?prefix=none/");
    await page.getByText("There are no keys here").waitFor();
    const session = await page.context().newCDPSession(page);
    const link = { offline: false, latency: 0, downloadThroughput: 100_000, uploadThroughput: -1 };
    await session.send("Network.enable");
    await session.send("Network.emulateNetworkConditions", link);
    await go(page, "#/keys/space?prefix=slow/");
    await page.getByText("Unknown").waitFor();
    await page.getByText("Every key was read").waitFor();
  });

  it("stays within a user's permissions, and has no control that writes when it is read-only", async (t) => {
    await putAll(["gone/mine", "app/gone", "hidden/gone"]);
    for (const key of ["hidden/gone", "app/gone", "gone/mine"]) await lab.db.delete(key);
    await lab.enableAuth({
      ann: [
        { access: "read", keys: { prefix: "app/" } },
        { access: "readwrite", keys: { prefix: "gone/" } },
      ],
    });
    const page = await lab.open(t, "#/keys/search?part=x", { user: "ann" });
    await page.getByText("The search has read 5 keys").waitFor();
    assert.deepEqual(await page.getByRole("cell").allTextContents(), ["app/x"]);
    await go(page, "#/keys/deleted?part=gone");
    await page.getByText("The search ends").waitFor();
    assert.deepEqual(
      (await page.getByRole("row").allTextContents()).slice(1).map((text) => text.replace(/\d+/, " ")),
      ["gone/mine Restore", "app/gone "],
    );
    await go(page, "#/keys?folder=app/");
    await button(page, "Copy to").click();
    assert.equal(await button(page, "Rename").count(), 0);
    await field(page, "New prefix").fill("hidden/");
    await page.getByText("You may not write keys with this prefix.").waitFor();
    await page.close();

    await lab.restart(lab.cluster.members[0]!, ["--dashboard=read-only"]);
    const readOnly = await lab.open(t, "#/keys?folder=app/", { user: "root" });
    const writing = button(readOnly, /^(Import|Copy to|Rename|Restore.*)$/);
    await button(readOnly, "Export").waitFor();
    assert.equal(await writing.count(), 0);
    await go(readOnly, "#/keys/deleted?part=");
    await readOnly.getByRole("heading", { name: "3 deleted keys" }).waitFor();
    assert.equal(await writing.count(), 0);
  });
});
