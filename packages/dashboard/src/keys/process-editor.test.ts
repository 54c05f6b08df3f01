import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { it, type TestContext } from "node:test";
import { Prng } from "@quorate/base";
import { drawSeed, rounds } from "@quorate/testkit";
import type { Locator, Page } from "playwright-core";
import { button, go, link, region, shows } from "../testing/locators.ts";
import { describeInBrowser, intercept, logIn, PASSWORD, typeValue, valueEditor } from "../testing/node-browser-lab.ts";
import { randomText } from "../testing/random-text.ts";

const FAILING = { expectFailedRequests: true };
const WRITE = /requestPut|request_put/;
const asksBeforeLeaving = (page: Page) =>
  page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));

async function press(page: Page, keys: string): Promise<void> {
  for (const key of keys.split(" ")) await page.keyboard.press(key);
}

/** Applies the page's next write, and then waits for `respond`, which returns false to lose the response. */
function interceptWrite(page: Page, respond: () => Promise<boolean>): Promise<unknown> {
  let isFirst = true;
  return intercept(page, "**/v3/kv/txn", async (route) => {
    if (!isFirst || !WRITE.test(route.request().postData()!)) return route.continue();
    isFirst = false;
    const response = await route.fetch();
    return (await respond()) ? route.fulfill({ response }) : route.abort();
  });
}

describeInBrowser("dashboard/keys/process-editor", { size: 1 }, (lab) => {
  let keys = 0;
  const stored = async (key: string) => Buffer.from((await lab.db.get(key))!.value).toString();

  /** Opens the editor of a new key with this value. */
  async function edit(page: Page, value: string, options: { readonly ttl?: number } = {}): Promise<string> {
    const key = `app/${++keys}`;
    await lab.db.put(key, value, options);
    await go(page, `#/keys?key=${key}`);
    await shows(page.getByRole("heading", { level: 2 }), key);
    await button(page, "Edit").click();
    await valueEditor(page).and(page.locator(":focus")).waitFor();
    return key;
  }

  async function save(page: Page, key: string): Promise<string> {
    await press(page, "Control+Enter");
    await button(page, "Edit").waitFor();
    return stored(key);
  }

  async function expire(page: Page, user: string): Promise<Locator> {
    await lab.db.auth.users.changePassword(user, PASSWORD);
    const dialog = page.getByRole("dialog", { name: "Log in again" });
    await dialog.waitFor();
    return dialog;
  }

  async function withDraft(t: TestContext, user: string): Promise<[Page, string]> {
    const page = await lab.open(t, "#/keys", { user, ...FAILING });
    const key = await edit(page, "stored");
    await typeValue(page, "draft");
    return [page, key];
  }

  it("is loaded on first use, with line numbers, colours and the keyboard", async (t) => {
    const page = await lab.open(t, "#/keys");
    await page.getByText("No keys yet").waitFor();
    const isLoaded = () => page.evaluate(() => performance.getEntries().some(({ name }) => /code-input/.test(name)));
    const colourOf = (text: string) =>
      valueEditor(page)
        .locator("span")
        .getByText(text, { exact: true })
        .evaluate((element) => getComputedStyle(element).color);
    assert.equal(await isLoaded(), false);
    const key = await edit(page, "# The shop\r\nimage: api:2.4 \r\nports:\r\n  - 80\u200b80\r\n");
    assert.equal(await isLoaded(), true);
    await shows(page.locator(".cm-lineNumbers"), /12345$/);
    assert.notEqual(await colourOf("image"), await colourOf("# The shop"));
    await lab.check(page, "editor-yaml");
    // These would open the Raft view, and Tab must leave the editor.
    await press(page, "g r Tab Enter");
    await button(page, "Edit").waitFor();
    assert.match(await stored(key), /^gr# The shop\r\n/);

    await edit(page, '{"name":"api","replicas":3}');
    await button(page, "Indent JSON").click();
    await shows(page.locator(".cm-lineNumbers"), /1234$/);
    assert.equal(new Set([await colourOf('"name"'), await colourOf('"api"'), await colourOf("3")]).size, 3);
    await lab.check(page, "editor-json");
  });

  it("changes only what the keys have changed", async (t) => {
    const page = await lab.open(t, "#/keys");
    const cases = [
      ["\uFEFFa\r\nb", "Enter", "\uFEFF\r\na\r\nb"],
      ["a\r\nb\nc\rd", "Control+a Control+x Control+v x", "a\r\nb\nc\rdx"],
      ["a\r\nb\r\n", "Control+a Delete Control+z Control+End x", "a\r\nb\r\nx"],
      ["a\r\nb\r\nc", "End x ArrowRight y ArrowLeft ArrowLeft z ArrowDown End Delete", "axz\r\nybc"],
      ["a\r\n b \r\nc", "ArrowDown Backspace End Enter x", "a b \r\nx\r\nc"],
    ] as const;
    const results: string[] = [];
    for (const [value, typed] of cases) {
      const key = await edit(page, value);
      await press(page, typed);
      results.push(await save(page, key));
    }
    const key = await edit(page, "\uFEFF[1]\r\n");
    await button(page, "Indent JSON").click();
    await valueEditor(page).focus();
    results.push(await save(page, key));
    assert.deepEqual(results, [...cases.map(([, , result]) => result), "\uFEFF[\r\n  1\r\n]\r\n"]);
  });

  it("keeps the untouched bytes of random values", async (t) => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const page = await lab.open(t, "#/keys");
    for (let round = 0; round < rounds(3, 40); round++) {
      const value = `${randomText(prng)}.`;
      const key = await edit(page, value);
      // With a NUL, it opens as hex.
      await button(page, "Text").click();
      await valueEditor(page).focus();
      const moves = Array.from({ length: 4 }, () => prng.pick(["ArrowRight", "ArrowDown", "End"])).join(" ");
      await press(page, "Control+a Control+x Control+v Control+a Delete Control+z Control+Home");
      await press(page, `${moves} Q Z Backspace`);
      const result = await save(page, key);
      const context = `seed=${seed} ${moves} ${JSON.stringify([value, result])}`;
      assert.deepEqual([result.replace("Q", ""), result.length], [value, value.length + 1], context);
      assert.ok(!result.includes("\rQ\n"), context);
    }
  });

  it("shows what differs, in a diff and in the tree", async (t) => {
    const page = await lab.open(t, "#/keys");
    const diffOf = async (before: string | Uint8Array, after: string | Uint8Array): Promise<string[]> => {
      const key = `diff/${++keys}`;
      await lab.db.put(key, before);
      const { revision } = await lab.db.put(key, after);
      await go(page, `#/keys?key=${key}&tab=history`);
      await page.getByRole("heading", { name: `Revision ${revision}` }).waitFor();
      const changed = region(page, "Changes").locator(".keys-diff-removed, .keys-diff-added");
      await changed.first().waitFor();
      return changed.allTextContents();
    };
    const shown = [await diffOf("s3cr3t", "s3cr3t\n"), await diffOf("a\nb\n", "a \nb\t\n")];
    shown.push(await diffOf("caf\u00e9\tb", "cafe\u0301\tb"));
    await lab.check(page, "diff-text");
    const binary = Uint8Array.from({ length: 850 }, (_, i) => (i * i) % 251);
    const lines = await diffOf(binary, Uint8Array.from([...binary].toSpliced(20, 0, 0xfd, 0xfe, 0xff)));
    assert.deepEqual(
      [...shown.flat().map((line) => line.trim()), lines.length],
      ["- s3cr3t", "+ s3cr3t\\x0a", "- a", "- b", "+ a\\x20", "+ b\\x09", "- caf\u00e9\tb", "+ cafe\\xcc\\x81\tb", 3],
    );
    assert.deepEqual(await region(page, "Changes").locator("mark").allTextContents(), ["fd fe ff"]);
    await lab.check(page, "diff-hex");
    await diffOf("[1,2]", "[1, 3]");
    await button(page, "Compare as stored").click();
    await shows(region(page, "Changes"), "+ [1, 3]");

    for (const name of ["\u00e9", "e\u0301", "\u00e9 "]) await lab.db.put(`alike/${name}`, "");
    await go(page, "#/keys?folder=alike/");
    for (const name of ["\u00e9", "e\\xcc\\x81", "\u00e9\\x20"])
      await page.getByRole("treeitem", { name, exact: true }).waitFor();
  });

  it("finds out that a save without a response was applied", async (t) => {
    const page = await lab.open(t, "#/keys", FAILING);
    const key = await edit(page, "old");
    await typeValue(page, "new");
    await interceptWrite(page, async () => false);
    assert.equal(await save(page, key), "new");
    await page.getByText("The key has your value since revision").waitFor();
  });

  it("does not report what somebody else has done as its own", async (t) => {
    const page = await lab.open(t, "#/keys");
    const key = await edit(page, "old");
    await typeValue(page, "same");
    const { revision } = await lab.db.put(key, "same");
    await save(page, key);
    await page.getByText(`The key has had this value since revision ${revision}`).waitFor();
    await button(page, "Delete").click();
    await button(page, "Delete key").waitFor();
    await lab.db.delete(key);
    await button(page, "Delete key").click();
    await page.getByText("The key was deleted already").waitFor();
  });

  it("does not report a key that expires as created", async (t) => {
    await lab.db.put("app/leased", "", { ttl: 3600 });
    const page = await lab.open(t, "#/keys?new=app/leased");
    await button(page, "Create").click();
    await page.getByText("This key exists already").waitFor();
  });

  it("keeps the draft of a key that expires, and does not promise its lease", async (t) => {
    const page = await lab.open(t, "#/keys");
    const key = await edit(page, "old", { ttl: 3600 });
    await typeValue(page, "new");
    await page.getByText("The key keeps its lease.").waitFor();
    await lab.db.leases.revoke((await lab.db.get(key))!.lease!);
    await button(page, "Create it again\u2026").waitFor();
    assert.equal(await page.getByText("The key keeps its lease.").count(), 0);
    await button(page, "Create it again\u2026").click();
    await button(page, "Save my version").click();
    await shows(region(page, "Value"), "new");
  });

  it("keeps what is typed before the response to a save arrives", async (t) => {
    const page = await lab.open(t, "#/keys");
    const key = await edit(page, "old");
    await typeValue(page, "first");
    // The page must not see the write before its response.
    await intercept(page, "**/v3/kv/range", () => {});
    let respond = (_: boolean): void => {};
    const typedMore = new Promise<boolean>((resolve) => {
      respond = resolve;
    });
    await interceptWrite(page, () => typedMore);
    await button(page, "Save").click();
    await link(page, "Versions").click();
    await link(page, "Value").click();
    await typeValue(page, "second");
    respond(true);
    await page.getByText("Saved at revision").waitFor();
    assert.equal(await valueEditor(page).count(), 1);
    assert.equal(await save(page, key), "second");
  });

  it("keeps the name of a new key, and shows a draft whose key cannot be read", async (t) => {
    const page = await lab.open(t, "#/keys?new=app/", FAILING);
    await page.getByLabel("Key", { exact: true }).fill("app/a long name");
    await link(page, "Leases").click();
    await link(page, "a new key").click();
    assert.equal(await page.getByLabel("Key", { exact: true }).inputValue(), "app/a long name");

    const key = await edit(page, "stored");
    await typeValue(page, "draft");
    await link(page, "Leases").click();
    await intercept(page, "**/v3/kv/*", (route) =>
      route.fulfill({ status: 403, json: { code: 7, message: "denied" } }),
    );
    await link(page, key).click();
    await shows(valueEditor(page), "draft");
    await lab.check(page, "editor-stranded");
  });

  it("says why a save is refused after the cluster has gone back to an older revision", async (t) => {
    const page = await lab.open(t, "#/keys", FAILING);
    for (const value of ["1", "2"]) await lab.db.put("filler", value);
    const key = await edit(page, "stored");
    await typeValue(page, "draft");
    const member = lab.cluster.members[0]!;
    await member.dispose();
    rmSync(member.place.dataDir, { recursive: true });
    await lab.restart(member);
    await lab.db.put(key, "restored");
    await page.locator(".facts").getByText("8 B").waitFor();
    await button(page, "Save").click();
    await shows(region(page, "Their change"), "restored");
  });

  it("keeps a draft when auth is enabled", async (t) => {
    const page = await lab.open(t, "#/keys", FAILING);
    const key = await edit(page, "stored");
    await typeValue(page, "draft");
    const app = [{ access: "readwrite", keys: { prefix: "app/" } }] as const;
    await lab.enableAuth({ ann: app, bob: app });
    await logIn(page, "ann");
    await button(page, "Log out").waitFor();
    await button(page, "Save").click();
    await button(page, "Edit").waitFor();
    assert.equal(await stored(key), "draft");
  });

  it("keeps a draft through an expired login and Escape", async (t) => {
    const [page, key] = await withDraft(t, "ann");
    const dialog = await expire(page, "ann");
    await press(page, "Escape Escape Escape");
    assert.equal(await dialog.isVisible(), true);
    await button(dialog, "Log out instead").click();
    await shows(page.getByRole("dialog", { name: "Log out?" }), key);
    await press(page, "Escape");
    await logIn(page, "ann");
    await dialog.waitFor({ state: "detached" });
    await valueEditor(page).focus();
    assert.equal(await save(page, key), "draft");
  });

  it("says to try again after a save that an expired login has refused", async (t) => {
    const [page, key] = await withDraft(t, "ann");
    let isFirst = true;
    await intercept(page, "**/v3/kv/txn", async (route) => {
      if (isFirst && WRITE.test(route.request().postData()!)) {
        isFirst = false;
        await lab.db.auth.users.changePassword("ann", PASSWORD);
      }
      await route.continue();
    });
    await press(page, "Control+Enter");
    const dialog = page.getByRole("dialog", { name: "Log in again" });
    await dialog.waitFor();
    await logIn(page, "ann");
    await dialog.waitFor({ state: "detached" });
    assert.match(
      await page
        .getByText(/login ha. expired/)
        .first()
        .textContent(),
      /Try again/,
    );
    assert.equal(await stored(key), "stored");
    await valueEditor(page).focus();
    assert.equal(await save(page, key), "draft");
  });

  it("asks before a logout discards a draft, and then leaves nothing of it", async (t) => {
    const [page, key] = await withDraft(t, "ann");
    assert.equal(await asksBeforeLeaving(page), true);
    await button(page, "Log out").click();
    await shows(page.getByRole("dialog"), key);
    await lab.check(page, "logout");
    await button(page, "Discard and log out").click();
    await logIn(page, "ann");
    await shows(region(page, "Value"), "stored");
    assert.equal(await asksBeforeLeaving(page), false);
  });

  it("gives another user nothing of a draft, and warns first", async (t) => {
    const [page] = await withDraft(t, "ann");
    const dialog = await expire(page, "ann");
    await dialog.getByLabel("User", { exact: true }).fill("bob");
    const warnings = await dialog.getByText("Logging in as another user discards").count();
    await lab.check(page, "login-other-user");
    await logIn(page, "bob");
    await shows(region(page, "Value"), "stored");
    assert.deepEqual([warnings, await asksBeforeLeaving(page)], [1, false]);
  });

  it("keeps a draft when auth is disabled while it asks for the login", async (t) => {
    const [page] = await withDraft(t, "ann");
    await expire(page, "ann");
    await lab.db.auth.disable();
    await logIn(page, "ann");
    await page.getByText("Auth is disabled").waitFor();
    await shows(valueEditor(page), "draft");
  });
});
