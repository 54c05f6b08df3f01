import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { it } from "node:test";
import { op } from "@quorate/client";
import type { Page } from "playwright-core";
import { button, go, link, region, shows } from "../testing/locators.ts";
import { describeInBrowser, intercept, typeValue, valueEditor } from "../testing/node-browser-lab.ts";

const row = (page: Page, name: string) => page.getByRole("treeitem", { name, exact: true });
const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const confirm = (page: Page, name: string) => button(page.getByRole("dialog"), name).click();
const settings = (replicas: number, level: string): string =>
  JSON.stringify({ image: "shop/api:2.4.1", replicas, ports: [8080, 9090], log: { level, json: true } });

describeInBrowser("dashboard/keys", {}, (lab) => {
  const textOf = async (key: string) => (await lab.db.get(key))?.text();

  async function putAll(count: number, keyOf: (i: number) => string, value = ""): Promise<void> {
    const ops = Array.from({ length: count }, (_, i) => op.put(keyOf(i), value));
    while (ops.length > 0) await lab.db.txn({ success: ops.splice(0, 128) });
    await lab.cluster.settled();
  }

  it("starts empty, creates keys, and never replaces one by creating it", async (t) => {
    const page = await lab.open(t, "#/keys");
    await page.getByText("No keys yet").waitFor();
    await lab.check(page, "keys-empty");
    await go(page, "#/keys/leases");
    await page.getByText("No leases").waitFor();
    await link(page, "Locks").click();
    await page.getByText("No locks or elections found").waitFor();

    await lab.db.put("app/config/api", settings(2, "info"));
    await link(page, "New key").click();
    await field(page, "Key").fill("app/config/api");
    await typeValue(page, "mine");
    await page.getByLabel("Expires after").fill("3600");
    await button(page, "Create").click();
    await page.getByText("This key exists already").waitFor();
    await lab.check(page, "keys-new");
    assert.deepEqual([await textOf("app/config/api"), await lab.db.leases.list()], [settings(2, "info"), []]);

    await field(page, "Key").fill("app/config/token");
    await button(page, "Create").click();
    await shows(page.getByRole("treeitem", { selected: true }), "token");
    const { lease, value } = (await lab.db.get("app/config/token"))!;
    assert.deepEqual([value.length, (await lab.db.leases.get(lease!))?.grantedTtl], [4, 3600]);
  });

  it("is a tree for the keyboard, with pages, a filter and deep links", async (t) => {
    await putAll(250, (i) => `jobs/${1000 + i}`, "queued");
    await putAll(3, (i) => `app/users/${["ann", "bob", "eve"][i]}`, "{}");
    const page = await lab.open(t, "#/keys");
    await row(page, "jobs/ 250 keys").waitFor();
    await page.getByRole("tree").focus();
    await page.keyboard.press("ArrowRight");
    await row(page, "config/ 2 keys").waitFor();
    await lab.check(page, "keys-tree");
    for (const key of ["ArrowRight", "Enter"]) await page.keyboard.press(key);
    await row(page, "api").waitFor();
    for (const key of ["ArrowDown", "Enter"]) await page.keyboard.press(key);
    await shows(region(page, "Value"), '"replicas": 2');
    assert.ok(page.url().endsWith("#/keys?key=app/config/api"));
    await lab.check(page, "keys-json");
    await page.getByRole("tree").focus();
    for (const key of ["ArrowLeft", "ArrowLeft"]) await page.keyboard.press(key);
    await row(page, "api").waitFor({ state: "detached" });

    for (const key of ["j", "ArrowRight"]) await page.keyboard.press(key);
    await row(page, "150 later keys…").waitFor();
    for (const key of ["End", "Enter"]) await page.keyboard.press(key);
    await row(page, "1198").waitFor();
    await row(page, "99 earlier keys…").click();
    await row(page, "1000").waitFor();
    await go(page, "#/keys?key=jobs/1240");
    await shows(page.getByRole("treeitem", { selected: true }), "1240");

    await page.getByLabel("Filter by prefix").fill("jobs/112");
    await row(page, "1129").waitFor();
    assert.equal(await page.getByRole("treeitem").count(), 10);
    await page.getByLabel("Filter by prefix").fill("nothing");
    await page.getByText("No key starts with this").waitFor();
  });

  it("shows markup, binary keys and invisible characters as text, also through a link", async (t) => {
    const markup = '<img src=x onerror="alert(1)">';
    const binary = Uint8Array.of(...Buffer.from("odd//a&b=#%+ \\\n\u202e"), 0xff, 0);
    await lab.db.put(`odd/${markup}`, `<script>alert(1)</script>\u202e${markup}`);
    await lab.db.put("odd/", "");
    await lab.db.put(
      binary,
      Uint8Array.from({ length: 9000 }, (_, i) => i),
    );
    const page = await lab.open(t, "#/keys?folder=odd/");
    await row(page, "empty name").click();
    await page.getByText("The value is empty.").waitFor();
    await row(page, markup).click();
    await shows(region(page, "Value"), `<script>alert(1)</script>\\xe2\\x80\\xae${markup}`);
    assert.equal(await page.locator("main img, main script").count(), 0);

    await row(page, "/ 1 key").click();
    await shows(page.getByRole("treeitem"), "a&b=#%+ \\\\\\x0a\\xe2\\x80\\xae\\xff\\x00");
    await page.getByRole("treeitem").filter({ hasText: "a&b" }).click();
    await page.reload();
    await shows(page.getByRole("treeitem", { selected: true }), "a&b");
    await button(page, "Next").click();
    await shows(region(page, "Value"), "001000  00 01 02");
    await lab.check(page, "keys-hex");
    const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Download the value").click()]);
    assert.deepEqual([...(await readFile(await download.path()))], [...(await lab.db.get(binary))!.value]);
  });

  it("changes only what was typed, and keeps the lease", async (t) => {
    const { lease } = await lab.db.leases.grant(3600);
    const text = '\uFEFF{"id":12345678901234567890,\r\n"a":1,\n"b":"\u00a0"}\r';
    await lab.db.put("edit/text", text, { lease });
    await lab.db.put("edit/binary", Uint8Array.of(0xff, 0xc3, 0));
    const page = await lab.open(t, "#/keys?key=edit/text");
    await shows(region(page, "Value"), "12345678901234567890");
    await button(page, "Edit").click();
    await valueEditor(page).waitFor();
    for (const key of ["ArrowDown", "End", "Enter", "x", "Control+Enter"]) await page.keyboard.press(key);
    await page.getByText("Saved at revision").waitFor();
    const saved = (await lab.db.get("edit/text"))!;
    assert.deepEqual([saved.text(), saved.lease], [text.replace("1,\n", "1,\r\nx\n"), lease]);

    await row(page, "binary").click();
    await shows(region(page, "Value"), "ff c3 00");
    await button(page, "Edit").click();
    await button(page, "Text").click();
    await page.getByText("These bytes are not UTF-8 text").waitFor();
    await typeValue(page, "ff c3 00 1");
    await page.getByText("Type two hex digits for each byte.").waitFor();
    await typeValue(page, "ff c3 00 1f");
    await button(page, "Save").click();
    await shows(region(page, "Value"), "ff c3 00 1f");
    assert.deepEqual([...(await lab.db.get("edit/binary"))!.value], [0xff, 0xc3, 0, 0x1f]);
    await lab.db.leases.revoke(lease);
  });

  it("shows a concurrent change, keeps the draft, and replaces only what the user has seen", async (t) => {
    const key = "app/config/api";
    const page = await lab.open(t, `#/keys?key=${key}`);
    await button(page, "Edit").click();
    await typeValue(page, settings(5, "info"));
    await link(page, "Leases").click();
    await link(page, key).click();
    // The other write comes after the user has clicked, so only the comparison at the member can notice it.
    let isFirstWrite = true;
    await intercept(page, "**/v3/kv/txn", async (route) => {
      if (isFirstWrite && /requestPut|request_put/.test(route.request().postData()!)) {
        isFirstWrite = false;
        await lab.db.put(key, settings(2, "debug"));
      }
      await route.continue();
    });
    await button(page, "Save").click();
    await shows(region(page, "Their change"), '+     "level": "debug"');
    assert.deepEqual(
      [await textOf(key), await valueEditor(page).textContent()],
      [settings(2, "debug"), settings(5, "info")],
    );
    await lab.check(page, "keys-conflict");

    await button(page, "Replace their version…").click();
    await shows(region(page, "The change"), '"debug"');
    await lab.db.put(key, settings(3, "warn"));
    await confirm(page, "Save my version");
    await shows(page.getByRole("alert"), "Nothing was written");
    await shows(region(page, "The change"), '"warn"');
    assert.equal(await textOf(key), settings(3, "warn"));
    await lab.check(page, "keys-replace");
    await confirm(page, "Save my version");
    await shows(region(page, "Value"), '"replicas": 5');
    assert.equal(await textOf(key), settings(5, "info"));
  });

  it("deletes a key or a folder only as it was shown", async (t) => {
    await putAll(8, (i) => `old/${i}`, "one");
    const page = await lab.open(t, "#/keys?key=old/0");
    await button(page, "Delete").click();
    await shows(region(page, "The change"), "one");
    await lab.db.put("old/0", "two");
    await confirm(page, "Delete key");
    await shows(region(page, "The change"), "two");
    assert.equal(await textOf("old/0"), "two");
    await confirm(page, "Delete key");
    await page.getByText("This key does not exist").waitFor();

    await link(page, "old/").click();
    await button(page, "Delete all").click();
    await button(page, "Delete 7 keys").waitFor();
    await lab.db.put("old/new", "");
    await lab.cluster.settled();
    await confirm(page, "Delete 7 keys");
    await button(page, "Delete 8 keys").waitFor();
    await lab.check(page, "keys-delete-folder");
    await confirm(page, "Delete 8 keys");
    await page.getByRole("treeitem", { name: "old/" }).waitFor({ state: "detached" });
    assert.equal(await lab.db.count({ prefix: "old/" }), 0);
  });

  it("shows the history through a deletion and up to the compaction, and restores a version", async (t) => {
    const key = "app/config/worker";
    await lab.db.put(key, "compacted");
    const { revision } = await lab.db.put(key, "first life");
    await lab.db.delete(key);
    for (let i = 1; i <= 23; i++) await lab.db.put(key, settings(i, "info"));
    await lab.db.compact(revision);
    await lab.cluster.settled();
    const page = await lab.open(t, `#/keys?key=${key}&tab=history`, { expectFailedRequests: true });
    await button(page, /Version 22,/).click();
    await shows(region(page, "Changes"), /- {3}"replicas": 21,\s*\+ {3}"replicas": 22,/);
    await lab.check(page, "keys-history");
    await button(page, "Show older versions").click();
    await button(page, "Search before its creation").click();
    await page.getByText("Anything older has been compacted.").waitFor();
    await button(page, new RegExp(`^Revision ${revision} `)).click();
    await shows(region(page, "Value"), "first life");
    await button(page, "Restore").click();
    await confirm(page, "Restore");
    await button(page, /Version 24,.*Current/).waitFor();
    assert.equal(await textOf(key), "first life");

    await lab.db.delete(key);
    await button(page, "Show the latest").click();
    await shows(page.getByRole("listitem").first(), "Deleted");
    await button(page, /Version 23,/).click();
    await button(page, "Restore").click();
    await confirm(page, "Restore");
    await button(page, /Version 1,.*Current/).waitFor();
    assert.equal(await textOf(key), settings(23, "info"));
  });

  it("says which prefixes take the space, and which sizes are estimates", async (t) => {
    for (let i = 10; i < 30; i++) await lab.db.put(`blobs/${i}`, new Uint8Array(1024 * 1024 - 8));
    await lab.cluster.settled();
    const page = await lab.open(t, "#/keys/space");
    await button(page, "Read more").waitFor();
    await shows(page.getByRole("row").nth(1), /blobs\/.*about 21 MB/);
    await lab.check(page, "keys-space");
    await button(page, "Read more").click();
    await page.getByText("Every key was read").waitFor();
    await link(page, "app/").click();
    await shows(page.getByRole("row"), /users\/.*45 B/);
  });

  it("shows neither plain keys nor a nested lock as the holder of a lock", async (t) => {
    for (let i = 0; i < 25; i++) await lab.db.put(`folder/${i}`, "plain");
    await using _nested = await lab.db.lock("folder/nested", { ttl: 600 });
    const page = await lab.open(t, "#/keys/locks?name=folder");
    await page.getByText("No locks or elections found").waitFor({ timeout: 20_000 });
    await using holder = await lab.db.lock("folder", { ttl: 600 });
    const queue = page.getByRole("table", { name: "Queue of folder/" }).getByRole("row");
    await shows(queue.nth(1), `Holder${holder.lease.toString(16)}`);
    await page.getByText("No waiters").waitFor();
  });

  it("shows locks with holder and waiters, and revokes a lease after naming its keys", async (t) => {
    const holder = await lab.db.lock("locks/nightly", { ttl: 600 });
    const waiting = lab.db.lock("locks/nightly", { ttl: 600 });
    const term = await lab.db.election("elections/scheduler").campaign("host-1", { ttl: 600 });
    const page = await lab.open(t, "#/keys/locks");
    const queue = page.getByRole("table", { name: "Queue of locks/nightly/" }).getByRole("row");
    await shows(queue.nth(1), new RegExp(`Holder${holder.lease.toString(16)}.*${holder.token}$`));
    await shows(queue.nth(2), "Waiter 1");
    await shows(page.getByRole("row"), /Holder.*host-1/);
    await lab.check(page, "keys-locks");

    await link(page, "Leases").click();
    await link(page, "app/config/token").waitFor();
    await lab.check(page, "keys-leases");
    await link(page, holder.lease.toString(16)).click();
    await button(page, "Revoke").click();
    await shows(page.getByRole("dialog"), /deletes its 1 key.*locks\/nightly\//);
    await lab.db.put("locks-extra", "", { lease: holder });
    await confirm(page, "Revoke lease");
    await shows(page.getByRole("dialog"), /deletes its 2 keys.*was not revoked/);
    await lab.check(page, "keys-revoke");
    // The user moves on before the response arrives, which must not take them back to the leases.
    let respond = (): void => {};
    const movedOn = new Promise<void>((resolve) => {
      respond = resolve;
    });
    await intercept(page, "**/lease/revoke", async (route) => {
      const response = await route.fetch();
      await movedOn;
      await route.fulfill({ response });
    });
    await confirm(page, "Revoke lease");
    const next = await waiting;
    await go(page, "#/keys/locks?name=locks/nightly");
    respond();
    await page.getByText("Revoked", { exact: true }).waitFor();
    assert.equal(new URL(page.url()).hash, "#/keys/locks?name=locks/nightly");
    await shows(queue.nth(1), `Holder${next.lease.toString(16)}`);
    await Promise.all([next.release(), term.resign()]);
  });

  it("stays live through a killed leader, and offers no change in read-only mode", async (t) => {
    const leader = await lab.cluster.leader();
    const [member] = await lab.cluster.followers();
    await lab.db.put("live/a", "before");
    const page = await lab.open(t, "#/keys?key=live/a", { member: member! });
    await shows(region(page, "Value"), "before");
    await leader.kill();
    await lab.cluster.leader();
    await using db = lab.db.at(new URL(page.url()).origin);
    await db.txn({ success: [op.put("live/a", "after"), op.put("live/b", "")] });
    await shows(region(page, "Value"), "after");
    await row(page, "b").waitFor();
    await db.delete("live/b");
    await row(page, "b").waitFor({ state: "detached" });

    await lab.restart(leader, ["--dashboard=read-only"]);
    await lab.cluster.settled();
    const readOnly = await lab.open(t, "#/keys", { member: leader });
    const lease = (await db.get("app/config/token"))!.lease!.toString(16);
    const pages = {
      "?key=live/a": /^after$/,
      "?key=live/a&tab=history": /Version 1,/,
      "?folder=live/&new=": /^Read only$/,
      [`/leases?id=${lease}`]: /^Time left$/,
    };
    for (const [route, text] of Object.entries(pages)) {
      await go(readOnly, `#/keys${route}`);
      await readOnly.getByText(text).waitFor();
      if (route.endsWith("history")) await button(readOnly, /Version 1,/).click();
      assert.equal(await readOnly.getByText(/^(New key|Edit|Delete|Delete all|Restore|Revoke|Create)$/).count(), 0);
    }
    await readOnly.close();
    await lab.restart(leader);
  });

  it("says when its member has no leader or is gone, and keeps the keys and the draft", async (t) => {
    await putAll(2, (i) => ["outage/a", "outage/sub/b"][i]!, "stored");
    const [member, ...others] = lab.cluster.members;
    const page = await lab.open(t, "#/keys?key=outage/a", { member: member!, expectFailedRequests: true });
    await button(page, "Edit").click();
    await typeValue(page, "draft");
    for (const other of others) await other.kill();
    await page.getByText("This member has no leader", { exact: true }).waitFor();
    await row(page, "sub/ 1 key").click();
    await row(page, "b").click();
    await shows(region(page, "Value"), "stored");
    await member!.kill();
    await page.getByText("This may be out of date").nth(1).waitFor();
    await lab.check(page, "keys-unavailable");

    await Promise.all(lab.cluster.members.map((one) => lab.cluster.boot(one)));
    await lab.cluster.settled();
    await link(page, "outage/a").click();
    await button(page, "Save").click();
    await shows(region(page, "Value"), "draft");
  });

  it("gives a restricted user a working view of their keys", async (t) => {
    await putAll(4, (i) => ["app/config/api", "app/config/worker", "app/users/ann", "jobs/1007"][i]!, "stored");
    for (const key of ["secret", "app/config/token"]) await lab.db.put(key, "", { ttl: 3600 });
    await lab.enableAuth({
      ann: [
        { access: "readwrite", keys: { prefix: "app/config/" } },
        { access: "read", keys: { key: "jobs/1007" } },
      ],
    });
    const page = await lab.open(t, "#/keys?key=jobs/1007", { user: "ann", expectFailedRequests: true });
    await shows(region(page, "Value"), "stored");
    assert.equal(await button(page, "Edit").count(), 0);
    await row(page, "app/ 3 keys").click();
    await row(page, "api").click();
    assert.deepEqual(await page.getByRole("tree").locator(".keys-name").allTextContents(), [
      "app/",
      "config/",
      "api",
      "token",
      "worker",
      "jobs/",
      "1007",
    ]);
    await button(page, "Edit").click();
    await typeValue(page, "by ann");
    await button(page, "Save").click();
    await shows(region(page, "Value"), "by ann");
    await link(page, "Versions").click();
    await shows(region(page, "Changes"), "+ by ann");

    await go(page, "#/keys?key=secret");
    await page.getByText("You may not read this key").waitFor();
    await lab.check(page, "keys-restricted");
    await link(page, "New key").click();
    assert.equal(await field(page, "Key").inputValue(), "app/config/");
    await link(page, "Space").click();
    await page.getByText("Every key was read").waitFor();
    await link(page, "Leases").click();
    await link(page, "app/config/token").waitFor();
    await page.getByText("1 lease", { exact: true }).waitFor();
    const lease = (await lab.db.get("app/config/token"))!.lease!;
    await link(page, lease.toString(16)).click();
    await button(page, "Revoke").waitFor();
    await lab.db.put("secret", "", { lease });
    await page.getByText("Keys that you may read", { exact: true }).waitFor();
    assert.equal(await page.getByText(/secret|Revoke/).count(), 0);
  });
});
