import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { it } from "node:test";
import { urlOf } from "@quorate/harness";
import { createCertificateAuthority, freePort, listenOnLoopback } from "@quorate/testkit";
import type { Page } from "playwright-core";
import { describeInBrowser, logIn, PASSWORD, STEADY_LEADER } from "../testing/node-browser-lab.ts";

const FAILING = { expectFailedRequests: true };

function membersUp(page: Page): Promise<void> {
  return page.getByText("3 of 3").waitFor();
}

describeInBrowser("dashboard/frame/process-shell", { flags: [STEADY_LEADER] }, (lab) => {
  it("opens views with the keyboard, goes back, and remembers the theme", async (t) => {
    const page = await lab.open(t, "#/nothing");
    await page.getByText("There is no such page").waitFor();
    await lab.check(page, "not-found");
    await page.keyboard.type("gk");
    await page.getByRole("heading", { name: "Keys", level: 1 }).waitFor();
    assert.equal(await page.locator(".sidebar [aria-current]").textContent(), "Keys");
    await page.goBack();
    await page.getByRole("button", { name: "Switch to the dark theme" }).click();
    await page.reload();
    await page.getByText("There is no such page").waitFor();
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), "dark");
  });

  it("sends no request while the tab is hidden", async (t) => {
    const page = await lab.open(t, "");
    await page.clock.install();
    await page.reload();
    await membersUp(page);
    // A headless browser never hides a tab. The requests are counted in the page, where time can be skipped.
    const setHidden = (value: boolean): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, "hidden", { value: ${value}, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"))`);
    await setHidden(true);
    await page.clock.runFor(500);
    await page.evaluate("sent = 0; real = fetch; fetch = (...given) => (sent++, real(...given)); undefined");
    await page.clock.runFor(30_000);
    assert.equal(await page.evaluate("sent"), 0);
    await Promise.all([page.waitForResponse(/dashboard\/report/), setHidden(false)]);
  });

  it("works under a path of a reverse proxy", async (t) => {
    const port = lab.cluster.members[0]!.place.clientPort;
    const proxy = createServer((incoming, outgoing) => {
      const { method, headers, url = "" } = incoming;
      if (!url.startsWith("/db/one/")) return void outgoing.writeHead(404).end();
      const target = { host: "127.0.0.1", port, path: url.slice("/db/one".length), method, agent: false };
      const forwarded = request({ ...target, headers: { ...headers, host: "member" } }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
      );
      incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
      outgoing.on("close", () => forwarded.destroy());
    });
    const url = `${urlOf(await listenOnLoopback(proxy))}/db/one/`;
    const page = await lab.open(t, "", { url });
    t.after(() => proxy.close().closeAllConnections());
    await membersUp(page);
    assert.equal(page.url(), `${url}ui/`);
    await page.getByRole("link", { name: "Playground" }).click();
    await page.getByRole("heading", { name: "Playground", level: 1 }).waitFor();
  });

  it("leaves out what writes if it is read-only, and says that it needs the JSON gateway", async (t) => {
    const member = lab.cluster.members[2]!;
    await lab.restart(member, ["--enable-grpc-gateway=false"]);
    const page = await lab.open(t, "", { member });
    await page.getByText("--enable-grpc-gateway=false").waitFor();
    await lab.check(page, "no-gateway");
    await lab.restart(member, ["--dashboard=read-only"]);
    await page.getByRole("button", { name: "Try again" }).click();
    await membersUp(page);
    await page.getByText("Read-only").waitFor();
    assert.deepEqual(await page.locator("main button").allTextContents(), ["Download snapshot"]);
  });

  it("asks for a login when auth is enabled while it is open", async (t) => {
    const page = await lab.open(t, "", FAILING);
    await membersUp(page);
    await lab.enableAuth({ "<b>ann": [{ access: "readwrite", keys: { prefix: "app/" } }] });
    await page.getByRole("dialog").getByText("Auth has been enabled").waitFor();
    await logIn(page, "root");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Log out" }).waitFor();
    await membersUp(page);
  });

  it("logs in at a deep link, keeps the token out of URLs and cookies, and logs out", async (t) => {
    const page = await lab.open(t, "#/raft", FAILING);
    const urls: string[] = [];
    page.on("request", (sent) => urls.push(sent.url()));
    await logIn(page, "root", "wrong");
    await page.getByText("The user name or the password is wrong").waitFor();
    await lab.check(page, "login");
    await logIn(page, "root");
    await page.getByRole("heading", { name: "Raft", level: 1 }).waitFor();
    await page.reload();
    await page.getByRole("link", { name: "Cluster" }).click();
    await membersUp(page);
    const stored = (): Promise<string[]> => page.evaluate(() => Object.values({ ...sessionStorage, ...localStorage }));
    const [login = ""] = await stored();
    const { token } = JSON.parse(login);
    assert.ok(typeof token === "string" && !login.includes(PASSWORD));
    assert.ok(![page.url(), ...urls].some((url) => url.includes(token)));
    assert.deepEqual(await page.context().cookies(), []);
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    assert.deepEqual(await stored(), []);
  });

  it("keeps the view's state through an expired login and Escape", async (t) => {
    await lab.db.put("a", "1");
    const page = await lab.open(t, "", { user: "root", ...FAILING });
    await page.getByRole("button", { name: "Compact" }).click();
    await page.getByLabel("Oldest revision to keep").fill("12345");
    // This ends the user's tokens.
    await lab.db.auth.users.changePassword("root", PASSWORD);
    await page.getByText("Log in to continue where you left off").waitFor();
    await lab.check(page, "login-expired");
    // Escape must do nothing even if no element of the dialog has the focus.
    await page.getByLabel("Password", { exact: true }).blur();
    const pressQuickly = (): Promise<void>[] => [page.keyboard.down("Escape"), page.keyboard.up("Escape")];
    await Promise.all(Array.from({ length: 6 }, pressQuickly).flat());
    assert.equal(await page.locator("dialog[open]").count(), 2);
    await logIn(page, "root");
    await page.getByRole("dialog", { name: "Log in again" }).waitFor({ state: "detached" });
    assert.equal(await page.getByLabel("Oldest revision to keep").inputValue(), "12345");
    await page.waitForResponse((response) => response.url().endsWith("/report") && response.ok());
  });

  it("starts a restricted user at the keys, and shows only the list of members", async (t) => {
    const page = await lab.open(t, "", { user: "<b>ann", member: lab.cluster.members[2]! });
    await page.getByRole("heading", { name: "Keys", level: 1 }).waitFor();
    assert.equal(await page.locator(".account-user").textContent(), "<b>ann");
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByText("Leader", { exact: true }).waitFor();
    assert.equal(await page.getByText("Voter").count(), 2);
    assert.equal(await page.locator("main button").count(), 0);
    await lab.check(page, "cluster-restricted");
  });

  it("works over TLS and HTTP/2, with a client certificate that gives no rights", async (t) => {
    const authority = createCertificateAuthority("ca");
    const files = { ...authority.issue("member"), "trusted-ca": authority.ca };
    const flags = Object.entries(files).map(([name, text]) => {
      writeFileSync(join(lab.cluster.root, name), text);
      return `--${name}-file=${join(lab.cluster.root, name)}`;
    });
    const member = lab.cluster.members[0]!;
    const origin = `https://127.0.0.1:${await freePort()}`;
    const urls = `--listen-client-urls=${urlOf(member.place.clientPort)},${origin}`;
    await lab.restart(member, [...flags, urls, "--client-cert-auth"]);
    const { cert, key } = authority.issue("root");
    const clientCertificates = [{ origin, cert: Buffer.from(cert), key: Buffer.from(key) }];
    const context = { ignoreHTTPSErrors: true, clientCertificates };
    const page = await lab.open(t, "", { url: origin, context, user: "root", ...FAILING });
    await membersUp(page);
    const withoutToken = (value: string): Promise<string> =>
      page.evaluate(async (given) => {
        const init = { method: "POST", headers: { "Quorate-Ignore-Common-Name": given } };
        return (await fetch("../v3/dashboard/report", init)).text();
      }, value);
    assert.match(await withoutToken("true"), /user name is empty/);
    assert.match(await withoutToken("false"), /^CommonName of client/);
    assert.equal(await page.evaluate('performance.getEntriesByType("navigation")[0].nextHopProtocol'), "h2");
  });
});
