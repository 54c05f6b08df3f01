/** Checks with npm's etcd3 besides keys: users and roles, maintenance, observed elections, and a member's restart. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { Etcd3, type Isolation } from "etcd3";
import type { System } from "../../common/system.ts";
import { type Checks, errorOf } from "../checks.ts";

const PAGE_BYTES = 512;
const DIGEST_BYTES = 32;

/** Runs `work` with a client that has logged in. */
async function as<T>({ endpoints }: System, username: string, work: (client: Etcd3) => Promise<T>): Promise<T> {
  const client = new Etcd3({ hosts: endpoints.split(","), auth: { username, password: username } });
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

export const SERVICES: Checks<Etcd3> = {
  "users do what their roles permit": async (client, system) => {
    const role = await client.role("readers").create();
    await role.grant([
      { permission: "Read", range: client.range({ prefix: "auth/" }) },
      { permission: "Readwrite", key: "own" },
    ]);
    const reader = await client.user("reader").create("reader");
    await role.addUser(reader);
    const root = await client.user("root").create("root");
    await root.addRole(await client.role("root").create());
    await client.put("auth/a").value("1");
    await client.auth.authEnable();
    const nobody = await errorOf(client.get("auth/a").string());
    const seen = await as(system, "reader", async (own) => {
      await own.put("own").value("2");
      const found = await own.get("auth/a").string();
      return [found, await errorOf(own.put("auth/a").value("2").exec()), await errorOf(own.getUsers())];
    });
    const wrong = new Etcd3({ hosts: system.endpoints.split(","), auth: { username: "reader", password: "wrong" } });
    const refused = await errorOf(wrong.get("auth/a").string()).finally(() => wrong.close());
    const names = await as(system, "root", async (admin) => {
      const users = (await admin.getUsers()).map(({ name }) => name);
      const roles = (await admin.getRoles()).map(({ name }) => name);
      const permissions = (await admin.role("readers").permissions()).map(({ permission }) => permission);
      await admin.user("reader").setPassword("changed");
      await admin.role("readers").revoke({ permission: "Readwrite", key: "own" });
      await admin.user("reader").removeRole("readers");
      const left = await admin.user("reader").roles();
      await admin.auth.authDisable();
      return [users, roles, permissions, left.length];
    });
    for (const name of ["reader", "root"]) await client.user(name).delete();
    for (const name of ["readers", "root"]) await client.role(name).delete();
    return { nobody, seen, refused, names, left: (await client.getUsers()).length };
  },
  "a member is maintained": async ({ maintenance }) => {
    const { hash } = await maintenance.hash();
    assert(Number(hash) > 0);
    await maintenance.defragment();
    const { alarms } = await maintenance.alarm({ action: "Get", memberID: 0, alarm: "None" });
    const stream = await maintenance.snapshot();
    let bytes = 0;
    stream.on("data", ({ blob }) => {
      bytes += blob.length;
    });
    await new Promise((resolve) => stream.on("end", resolve as () => void));
    assert.equal(bytes % PAGE_BYTES, DIGEST_BYTES, "pages, and their digest");
    return alarms;
  },
  "software transactions keep every isolation": async (client) => {
    const levels: readonly Isolation[] = [0, 1, 2, 3];
    for (const isolation of levels)
      await client.stm({ isolation, prefetch: ["isolation"] }).transact(async (tx) => {
        await tx.put("isolation").value(1 + ((await tx.get("isolation").number()) ?? 0));
        await tx.delete().key("isolation/none");
      });
    assert.equal(await client.get("isolation").number(), levels.length);
  },
  "an election is observed": async (client) => {
    const election = client.election("observed", 60);
    const campaign = await election.campaign("first").wait();
    const observer = await election.observe();
    assert.equal(observer.leader(), "first");
    const changed = once(observer, "change");
    await campaign.proclaim("still first");
    const [said] = await changed;
    const over = once(observer, "change");
    await campaign.resign();
    const [none] = await over;
    await observer.cancel();
    return [said, none ?? "nobody"];
  },
  "a watcher and a lease outlive a restart": async (client, system) => {
    const lease = client.lease(60);
    await lease.put("restart/lease").value("1");
    const watcher = await client.watch().prefix("restart/").create();
    const disconnected = once(watcher, "disconnected");
    let isConnected = true;
    watcher.on("disconnected", () => (isConnected = false)).on("connected", () => (isConnected = true));
    await system.restart("m1");
    await disconnected;
    // grpc-js fails every call while its connection waits for the next dial.
    if (!isConnected) await once(watcher, "connected");
    const told = once(watcher, "put");
    const { header } = await client.put("restart/a").value("2");
    const [{ key, mod_revision: revision }] = await told;
    assert.equal(revision, header.revision);
    const { TTL } = await lease.keepaliveOnce();
    await watcher.cancel();
    await lease.revoke();
    return [String(key), TTL, await client.get("restart/lease").exists()];
  },
};
