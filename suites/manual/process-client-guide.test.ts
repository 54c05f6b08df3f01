/** Runs the examples of the client's guide that need TLS, a second user, or a member that crashes. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import { connect } from "@quorate/client";
import { LabCluster, tlsFlags } from "@quorate/harness";
import { createCertificateAuthority, examplesRunBy, freePort, tempFolder, waitUntil } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

const [login, rotation, scheduler] = examplesRunBy("suites/manual/process-client-guide.test.ts");
const PATIENT = { timeoutMs: 60_000, connectTimeoutMs: 60_000, sync: false };
const AsyncFunction = (async () => {}).constructor;

async function open(t, options) {
  const db = await connect({ ...PATIENT, ...options });
  t.after(() => db.close({ force: true }));
  return db;
}

describe("suites/manual/client-guide", () => {
  it("logs in over TLS, and changes to a second user without losing a lease", async (t) => {
    const [authority, project, port] = [createCertificateAuthority("ca"), tempFolder(), await freePort()];
    const flags = tlsFlags(authority.issue("member"), authority.ca);
    const cluster = await LabCluster.start({ mode: "spawned", size: 1 });
    t.after(() => cluster.stop());
    const [member] = cluster.members;
    await member.stop();
    await member.start([...flags, `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${port}`]);
    const root = await open(t, { endpoints: [member.clientUrl], user: "root", password: "first" });
    await root.auth.roles.add("shop");
    await root.auth.roles.grant("shop", "readwrite", { prefix: "shop/" });
    for (const name of ["root", "shop"]) {
      await root.auth.users.add(name, "first");
      await root.auth.users.grantRole(name, name);
    }
    await root.auth.enable();
    const old = await open(t, { endpoints: [member.clientUrl], user: "shop", password: "first" });
    const term = await old.election("shop/leader").campaign("old", { ttl: 600 });

    const PATH = `${join(ROOT, "bin")}:${process.env.PATH}`;
    const env = { ...process.env, PATH, ETCDCTL_ENDPOINTS: member.clientUrl, ETCDCTL_USER: "root:first" };
    execFileSync("sh", ["-ec", rotation.text], { env });
    const { cert, key } = authority.issue("any");
    const files = { "ca.crt": authority.ca, "shop.crt": cert, "shop.key": key, password: "NEW_PASSWORD\n" };
    for (const [name, text] of Object.entries({ ...files, "main.mjs": login.text }))
      writeFileSync(join(project, name), text);
    mkdirSync(join(project, "node_modules"));
    symlinkSync(ROOT, join(project, "node_modules/quorate"), "junction");
    const own = { ENDPOINTS: `https://127.0.0.1:${port}`, DB_USER: "shop-2" };
    execFileSync(process.execPath, ["main.mjs"], { cwd: project, env: { ...process.env, ...own } });
    assert.equal((await old.get("shop/open")).text(), "yes");
    assert.equal((await old.leases.renew(term.lease)).ttl, 600);

    await root.auth.users.changePassword("shop", "second");
    await assert.rejects(old.leases.renew(term.lease), { code: "AuthFailed" });
  });

  it("keeps the scheduler running if a member crashes during its write", async (t) => {
    const cluster = await LabCluster.start({ mode: "spawned", size: 1 });
    t.after(() => cluster.stop());
    const [member] = cluster.members;
    const db = await open(t, { endpoints: [member.clientUrl] });
    const [controller, outcomes] = [new AbortController(), []];
    const put = db.put.bind(db);
    t.mock.method(db, "put", async (...args) => {
      const crashes = outcomes.length === 0;
      if (crashes) member.process.child.kill("SIGSTOP");
      const result = put(...args);
      const outcome = result.then(() => "ok").catch(({ code }) => code);
      if (crashes) await member.kill().then(() => member.start([]));
      outcomes.push(await outcome);
      return result;
    });
    const run = new AsyncFunction("db", "signal", "setTimeout", scheduler.text);
    const leading = run(db, controller.signal, setTimeout);
    await Promise.race([leading, waitUntil("it writes again", 60_000, () => outcomes.includes("ok") || undefined)]);
    controller.abort();
    await leading;
    assert.deepEqual([outcomes[0], outcomes.at(-1)], ["OutcomeUnknown", "ok"]);
  });
});
