/** The dashboard as `quorate ui` serves it. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { connect } from "@quorate/client";
import { startEtcd, startUi, urlOf } from "@quorate/harness";
import { createCertificateAuthority, freePort, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { describeInBrowser, STEADY_LEADER } from "../testing/node-browser-lab.ts";
import { enterCode, openUi } from "../testing/node-open-ui.ts";

describeInBrowser("dashboard/frame/process-ui", { flags: [STEADY_LEADER] }, (lab) => {
  const urlsOf = (): string[] => lab.cluster.members.map(({ place }) => urlOf(place.clientPort));

  it("asks for the code, keeps it for a reload, and asks again after a new start", async (t) => {
    const flags = [`--endpoints=${urlsOf()[0]}`, `--port=${await freePort()}`];
    let ui = await startUi(flags);
    const page = await lab.open(t, "#/raft", { url: ui.url, expectFailedRequests: true });
    page.once("close", () => void ui.stop());
    await enterCode(page, "wrong \u20ac");
    await page.getByText("This is not the code").waitFor();
    await lab.check(page, "access-code");
    await enterCode(page, ` ${ui.code} `);
    const trace = page.getByRole("link", { name: "Trace a write" });
    await trace.waitFor();
    await page.reload();
    await trace.waitFor();
    assert.deepEqual([page.url(), await page.context().cookies()], [`${ui.url}#/raft`, []]);
    await ui.stop();
    ui = await startUi(flags);
    await enterCode(page, ui.code);
    await trace.waitFor();
  });

  it("opens every view", async (t) => {
    await lab.db.put("folder/key", "value");
    const page = await openUi(t, lab, "", [`--endpoints=${urlsOf()[0]}`]);
    const open = async (area) => {
      const links = await page.getByRole("navigation", { name: area }).getByRole("link").all();
      assert.ok(links.length >= 6);
      for (const link of links) {
        await link.click();
        await link.and(page.locator("[aria-current]")).waitFor();
        await page.getByRole("heading", { level: 1 }).waitFor();
        await page.getByText("Loading").first().waitFor({ state: "detached" });
        assert.deepEqual(await page.getByRole("alert").allInnerTexts(), [], page.url());
      }
    };
    await open("Views");
    await page.getByRole("link", { name: "Load", exact: true }).click();
    await page.getByRole("heading", { name: "Busiest" }).or(page.getByRole("alert")).waitFor();
    await page.getByRole("link", { name: "Keys", exact: true }).click();
    await page.getByRole("navigation", { name: "Sections" }).waitFor();
    await open("Sections");
    await page.close();
  });

  it("shows the keys and leases of etcd, and says which views need Quorate", { skip: skipWithoutEtcd() }, async (t) => {
    const etcd = await startEtcd(["--enable-grpc-gateway=false"]);
    const db = await connect({ endpoints: urlOf(etcd.clientPort) });
    t.after(() => db.close({ force: true }).then(etcd.stop));
    await db.put("jobs/1", "running", { ttl: 600 });
    await db.put("gone", "last words");
    await db.delete("gone");
    const page = await openUi(t, lab, "", [`--endpoints=${urlOf(etcd.clientPort)}`]);
    const go = (hash: string): Promise<void> => page.evaluate((to) => location.assign(to), hash);
    await page.getByRole("heading", { name: "Keys", level: 1 }).waitFor();
    await go("#/keys?key=gone&tab=history");
    await page.getByText("last words").waitFor();
    await go("#/keys?key=jobs/1");
    await page.getByText("running").waitFor();
    await go("#/raft");
    await page.getByText("This view needs Quorate").waitFor();
    await go("#/cluster");
    await page.getByText("Health, charts and maintenance need Quorate").waitFor();
    await page.getByText("Leader", { exact: true }).waitFor();
    await lab.check(page, "etcd-cluster");
    await go(`#/keys/leases?id=${(await db.get("jobs/1"))!.lease!.toString(16)}`);
    await page.getByRole("button", { name: "Revoke" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
    await page.getByText("Revoked", { exact: true }).waitFor();
    assert.equal(await db.get("jobs/1"), undefined);
    await page.close();
  });

  it("moves to another member when its own stops", async (t) => {
    const leader = await lab.cluster.leader();
    const followers = lab.cluster.members.filter((member) => member !== leader);
    const endpoints = followers.map(({ place }) => `127.0.0.1:${place.clientPort}`);
    const ui = await startUi([`--endpoints=${endpoints.join(",")}`]);
    const page = await lab.open(t, "#/keys?key=moved", { url: ui.url, expectFailedRequests: true });
    page.once("close", () => void ui.stop());
    await enterCode(page, ui.code);
    // The command takes the endpoint that responds first, which need not be the first of the list.
    const named = await page.getByText(/^127\.0\.0\.1:\d+$/).textContent();
    const own = endpoints.indexOf(named!);
    await followers[own]!.kill();
    await lab.db.put("moved", "written meanwhile");
    await page.getByText("written meanwhile").waitFor();
    await page.getByText(endpoints[1 - own]!).waitFor();
    await lab.restart(followers[own]!);
  });

  it("has the rights of the user that its certificate names", async (t) => {
    const [root, authority, secure] = [tempFolder(), createCertificateAuthority("ca"), await freePort()];
    const [server, client] = [authority.issue("member"), authority.issue("app")];
    const files = { ca: authority.ca, cert: server.cert, key: server.key, own: client.cert, ownKey: client.key };
    for (const [name, pem] of Object.entries(files)) writeFileSync(join(root, name), pem);
    await lab.restart(lab.cluster.members[0]!, [
      `--listen-client-urls=${urlsOf()[0]},https://127.0.0.1:${secure}`,
      ...[`--cert-file=${root}/cert`, `--key-file=${root}/key`, `--trusted-ca-file=${root}/ca`, "--client-cert-auth"],
    ]);
    await lab.db.put("app/mode", "fast");
    await lab.enableAuth({ app: [{ access: "read", keys: { prefix: "app/" } }] });
    const tls = [`--cacert=${root}/ca`, `--cert=${root}/own`, `--key=${root}/ownKey`];
    const page = await openUi(t, lab, "#/keys?key=app/mode", [`--endpoints=127.0.0.1:${secure}`, ...tls]);
    await page.getByText("fast", { exact: true }).waitFor();
    await page.getByText(`app at 127.0.0.1:${secure}`).waitFor();
    assert.equal(await page.getByRole("button", { name: /^(Edit|Log out)$/ }).count(), 0);
  });
});
