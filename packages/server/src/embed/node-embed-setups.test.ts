/** The methods of embedded members with auth, TLS, several members and restarts. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { freePort, tempFolder } from "@quorate/testkit";
import { startCluster, startMember } from "../embed.ts";

const ROOT = { user: "root", password: "secret", timeoutMs: 60_000 };
const FAST = { "bcrypt-cost": 4 };

async function enableAuth({ auth }: Client): Promise<void> {
  await auth.users.add(ROOT.user, ROOT.password);
  await auth.users.grantRole(ROOT.user, "root");
  await auth.enable();
}

async function fill(db: Client): Promise<void> {
  await db.put("leased", "v", await db.leases.grant(600).then(({ lease }) => ({ lease })));
  await db.put("plain", "v");
}

async function assertEmpty(db: Client): Promise<void> {
  assert.deepEqual([await db.count({ prefix: "" }), await db.leases.list()], [0, []]);
}

describe("server/embed-setups", () => {
  it("clears a member with auth and TLS, also after a crash, and keeps its users", async (t) => {
    const member = await startMember({ flags: { ...FAST, "auto-tls": true } });
    t.after(() => member.close());
    await enableAuth(member.client());
    const db = member.client({ ...ROOT, namespace: "app/" });
    await fill(db);
    await member.clear();
    await assertEmpty(db);
    await fill(db);
    await member.kill();
    await assert.rejects(member.clear(), { code: "Ended" });
    await member.start();
    await member.clear();
    await assertEmpty(db);
    assert.deepEqual(await db.auth.users.list(), ["root"]);
  });

  it("clears through a follower that is behind, and after the leader's crash", async (t) => {
    const cluster = await startCluster({ flags: { ...FAST, "peer-auto-tls": true } });
    t.after(() => cluster.close());
    const behind = cluster.members[2]!;
    cluster.partition(behind);
    const leader = await cluster.leader();
    await enableAuth(leader.client());
    await fill(leader.client(ROOT));
    cluster.heal();
    await behind.clear();
    const db = cluster.client(ROOT);
    await assertEmpty(db);

    await fill(db);
    const last = await cluster.leader();
    await last.kill();
    await cluster.members.find((member) => member !== last)!.clear();
    await assertEmpty(db);
    assert.doesNotThrow(() => JSON.stringify(cluster));
  });

  it("does not warn about its old peer URL after a restart on another port", async () => {
    const [dataDir, lines] = [join(tempFolder(), "data"), []];
    for (const peerPort of [await freePort(), await freePort()])
      await (await startMember({ dataDir, peerPort, log: (line) => lines.push(line) })).close();
    assert.notEqual(lines.length, 0);
    assert.doesNotMatch(lines.join(), /other peer URLs/);
  });

  it("keeps a relative data directory when its host changes the working directory", async (t) => {
    const before = process.cwd();
    process.chdir(tempFolder());
    const member = await startMember({ dataDir: "data", flags: { "wal-dir": "wal" } }).finally(() =>
      process.chdir(before),
    );
    t.after(() => member.close());
    await member.client().put("k", "v");
    await member.client().maintenance.defragment(member.clientUrl);
    await member.stop();
    await member.start();
    assert.equal(await member.client().count({ prefix: "k" }), 1);
  });

  it("takes null for the default, and a port of zeros for a free one", async (t) => {
    const options = { name: null, host: null, log: null, clientPort: "0", flags: { "cert-file": null } };
    const member = await startMember(options as never);
    t.after(() => member.close());
    assert.equal(member.name, "default");
    await member.client().put("k", "v");
  });

  it("refuses a flag that would become [object Object]", async () => {
    const starting = startMember({ flags: { "initial-cluster-token": Promise.resolve("t") as never } });
    await assert.rejects(
      starting.then((member) => member.close()),
      { code: "BadOption", message: /initial-cluster-token must be a string/ },
    );
  });

  it("uses the options as they were at the call", async (t) => {
    const options = { name: "first", flags: { "max-request-bytes": 100_000 } };
    const starting = startMember(options);
    options.name = "second";
    options.flags["max-request-bytes"] = 100;
    const member = await starting;
    t.after(() => member.close());
    assert.equal(member.name, "first");
    await member.client().put("k", "v".repeat(1_000));
  });
});
