/** What real clients make of a watch that ends with its access: at a voter, at a replica, and through the proxy. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { connect } from "@quorate/client";
import { authenticate, ETCD_RELEASES, enableAuth, LabCluster, LabProxy, put, watchPrefix } from "@quorate/harness";
import { AuthService, encodeUtf8, KVService, newAuthUserAddRequest, newPermission, WatchService } from "@quorate/proto";
import { spawnLogged, waitUntil } from "@quorate/testkit";
import { addReplica } from "../testing/node-replica.ts";

const WITHIN_MS = 60_000;
const [OLDEST, , NEWEST] = ETCD_RELEASES;
const readOf = (from, to) => newPermission({ key: encodeUtf8(from), rangeEnd: encodeUtf8(to) });

function watchWithEtcdctl(t, { program: [etcd] }, endpoint, log) {
  const argv = [join(dirname(etcd), "etcdctl"), `--endpoints=${endpoint}`, "--dial-timeout=1m", "--user=alice:pw"];
  const watcher = spawnLogged([...argv, "watch", "k"], log);
  t.after(() => watcher.stop("SIGKILL"));
  return { output: watcher.output, ended: watcher.exited };
}

async function watchWithClient(t, endpoint) {
  const db = await connect({ endpoints: [endpoint], user: "alice", password: "pw" });
  t.after(() => db.close());
  let output = "";
  const follow = async () => {
    for await (const event of db.watch({ key: "k" })) output += `${event.text()}\n`;
  };
  return { output: () => output, ended: follow().catch((error) => (output += error.message)) };
}

describe("server/auth/process-withdrawal", () => {
  const skip = OLDEST.skip || NEWEST.skip;
  it("loses no event when auth is enabled, and delivers none after a revocation", { skip }, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--bcrypt-cost=4"] });
    const [{ client, clientUrl }] = cluster.members;
    const replica = await addReplica(cluster);
    const proxy = await LabProxy.start([`--endpoints=${clientUrl}`], join(cluster.root, "proxy.log"));
    t.after(() => proxy.stop());
    await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name: "alice", password: "pw" }));
    await client.ok(AuthService.roleAdd, { name: "k" });
    await client.ok(AuthService.roleGrantPermission, { name: "k", perm: readOf("k", "l") });
    await client.ok(AuthService.userGrantRole, { user: "alice", role: "k" });

    const watchers = [];
    for (const endpoint of [clientUrl, replica.clientUrl, `http://127.0.0.1:${proxy.port}`]) {
      for (const release of [OLDEST, NEWEST])
        watchers.push(watchWithEtcdctl(t, release, endpoint, join(cluster.root, `watcher${watchers.length}.log`)));
      watchers.push(await watchWithClient(t, endpoint));
    }
    const haveAll = (value) => watchers.every(({ output }) => output().includes(value)) || undefined;
    await waitUntil("all watches are established", WITHIN_MS, async () => {
      await client.ok(KVService.put, put("k", "probe"));
      return haveAll("probe");
    });
    await client.ok(KVService.put, put("k", "last public"));
    await waitUntil("all watches are idle", WITHIN_MS, () => haveAll("last public"));
    await client.ok(KVService.put, put("other", "1"));
    const { header } = await client.ok(KVService.put, put("other", "2"));
    await client.ok(KVService.compact, { revision: header.revision, physical: false });

    await enableAuth(client, "root");
    const asRoot = { metadata: await authenticate(client, "root", "root") };
    await client.ok(KVService.put, put("k", "first private"), asRoot);
    await waitUntil("all watches have resumed", WITHIN_MS, () => {
      for (const { output } of watchers) assert.doesNotMatch(output(), /compacted/);
      return haveAll("first private");
    });

    // The proxy ends this stream for its first watch. The second is idle, and must learn how far it has come.
    await client.ok(AuthService.roleAdd, { name: "o" }, asRoot);
    await client.ok(AuthService.roleGrantPermission, { name: "o", perm: readOf("o", "p") }, asRoot);
    await client.ok(AuthService.userGrantRole, { user: "alice", role: "o" }, asRoot);
    const shared = proxy.client().stream(WatchService.watch, await authenticate(client, "alice", "pw"));
    for (const prefix of ["k", "o"]) shared.call.write(watchPrefix(prefix));
    await shared.until(2);
    const latest = (await client.ok(KVService.put, put("x", ""), asRoot)).header.revision;

    await client.ok(AuthService.userRevokeRole, { name: "alice", role: "k" }, asRoot);
    await client.ok(KVService.put, put("k", "secret"), asRoot);
    await waitUntil("all watches are denied", WITHIN_MS, () => {
      for (const { output } of watchers) assert.doesNotMatch(output(), /secret/);
      return haveAll("permission denied");
    });
    await Promise.all([shared, ...watchers].map(({ ended }) => ended));
    const notification = shared.messages.at(-1);
    assert.deepEqual([notification.watchId, notification.header.revision >= latest], [1, true]);
  });
});
