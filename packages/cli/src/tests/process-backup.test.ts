/** `quorate backup run`, `list` and `verify` as processes. packages/backup tests what the files hold. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { readCatalog } from "@quorate/backup/testing";
import type { Client } from "@quorate/client";
import { LabCluster, restoreFlags, suiteCluster, tlsFlags, urlOf, writeIn } from "@quorate/harness";
import { createCertificateAuthority, freePort, tempFolder, waitUntil } from "@quorate/testkit";
import { Ctl, type Running } from "../testing/node-ctl.ts";

const local = new Ctl({});

function saved(dir: string, revision: number): Promise<true> {
  return waitUntil(`revision ${revision} is saved`, 60_000, async () => {
    const catalog = await readCatalog(dir).catch(() => undefined);
    return (catalog?.ranges.at(-1)?.last ?? 0) >= revision || undefined;
  });
}

async function metric(port: number, name: string): Promise<number> {
  const lines = (await (await fetch(`${urlOf(port)}/metrics`)).text()).split("\n");
  return Number(lines.find((line) => line.startsWith(`quorate_backup_${name} `))?.split(" ")[1]);
}

describe("cli/process-backup", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 3 });
  let db: Client;
  let ctl: Ctl;
  before(async () => {
    db = await cluster.connect();
    ctl = new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join() });
  });
  const put = async (value: string | Uint8Array = "v"): Promise<number> => (await db.put("k", value)).revision;

  it("continues after its own kill -9 and the leader's, and keeps a second run out", async () => {
    const [dir, port] = [tempFolder(), await freePort()];
    const run = (): Running => ctl.start("backup", "run", "--to", dir, "--listen-metrics", `127.0.0.1:${port}`);
    const killed = run();
    await saved(dir, 1);
    await saved(dir, await put());
    const second = await ctl.run("backup", "run", "--to", dir);
    assert.deepEqual([second.code, second.err], [4, `Error: ${dir} is in use by another process\n`]);
    await killed.stop("SIGKILL");

    await put();
    const running = run();
    await running.shows(/Saving changes/);
    const leader = await cluster.leader();
    await leader.kill();
    await cluster.leader();
    const revision = await put();
    await cluster.boot(leader);
    await cluster.wait("the metric", async () => (await metric(port, "revision")) === revision || undefined);
    assert.ok((await metric(port, "age_seconds")) >= 0);
    assert.equal((await fetch(`${urlOf(port)}/livez`)).status, 200);
    assert.equal((await running.stop("SIGTERM")).code, 0);

    assert.match((await local.run("backup", "list", dir)).out, /^restorable\t1-4\t20.*\n(.*\n)*snapshot\t1\t/);
    const verified = await local.run("backup", "verify", dir, "--json");
    assert.deepEqual([verified.code, JSON.parse(verified.out).problems], [0, []]);
    const path = join(dir, readdirSync(dir).findLast((name) => name.endsWith(".seg"))!);
    truncateSync(path, 10);
    const damaged = await local.run("backup", "verify", dir);
    assert.deepEqual([damaged.code, damaged.err], [1, `${path} is damaged: it is incomplete\n`]);
  });

  it("waits while the disk is full, and then catches up", async (t) => {
    const dir = tempFolder();
    if (spawnSync("mount", ["-t", "tmpfs", "-o", "size=2m", "tmpfs", dir]).status !== 0)
      return t.skip("needs Linux with the right to mount a tmpfs");
    t.after(() => spawnSync("umount", ["--lazy", dir]));
    const fill = (): void => assert.throws(() => writeFileSync(join(dir, "filler"), Buffer.alloc(3e6)), /ENOSPC/);
    await cluster.leader();
    const first = await put();
    writeFileSync(join(dir, "filler"), Buffer.alloc(2 * 1024 * 1024 - 16_384));
    const running = ctl.start("backup", "run", "--to", dir);
    await running.shows(/cannot take a snapshot, and will keep trying: .* needs .* MB/);
    rmSync(join(dir, "filler"));
    await saved(dir, first);

    fill();
    const revision = await put(randomBytes(50_000));
    await running.shows(/cannot save changes, and will keep trying: ENOSPC/);
    assert.match((await local.run("backup", "verify", dir)).err, /^Verified/);
    rmSync(join(dir, "filler"));
    await saved(dir, revision);
    assert.equal((await running.stop("SIGINT")).code, 0);
    const { code, out } = await local.run("backup", "verify", dir);
    assert.deepEqual([code, out.split("\t").slice(0, 2)], [0, ["restorable", `${first}-${revision}`]]);
  });

  it("waits for a cluster with a renewed CA and auth, and refuses another cluster for its folder", async (t) => {
    const secure = await LabCluster.placeFor(t, { mode: "spawned", size: 1 });
    const [member] = secure.members;
    const { ca, issue } = createCertificateAuthority("ca");
    const url = `https://127.0.0.1:${member.place.clientPort}`;
    const anonymous = new Ctl({
      ETCDCTL_ENDPOINTS: url,
      ETCDCTL_CACERT: writeIn(secure.root, "ca.pem", createCertificateAuthority("old").ca),
    });
    const root = anonymous.with({ ETCDCTL_USER: "root:secret" });
    const dir = tempFolder();
    const running = root.start("backup", "run", "--to", dir, "--command-timeout", "2s");
    await running.shows(/cannot save changes, and will keep trying: .*127\.0\.0\.1/);

    writeIn(secure.root, "ca.pem", ca);
    const tls = [...tlsFlags(issue("member")), "--bcrypt-cost=4"];
    await secure.boot(member, [...tls, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`]);
    const admin = await secure.connect({ endpoints: [url], tls: { ca }, user: "root", password: "secret" });
    await saved(dir, 1);
    await admin.auth.users.add("root", "secret");
    await admin.auth.users.grantRole("root", "root");
    await admin.auth.enable();
    await saved(dir, (await admin.put("k", "v")).revision);
    assert.equal((await running.stop("SIGTERM")).code, 0);

    const refused = await anonymous.run("backup", "run", "--to", dir);
    assert.equal(refused.code, 4);
    assert.match(refused.err, /log in with --user/);
    const other = await ctl.run("backup", "run", "--to", dir);
    assert.equal(other.code, 4);
    assert.match(other.err, /holds the backup of another cluster: the cluster's id is/);
  });

  it("does not take a restore with --bump-revision for a gap, although the cluster's id is the same", async (t) => {
    const single = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const member = single.members[0]!;
    const { dataDir, clientPort } = member.place;
    const dir = tempFolder();
    const run = (to = dir): Running => local.start("backup", "run", "--to", to, "--endpoints", urlOf(clientPort));
    const first = run();
    await saved(dir, 1);
    await first.stop("SIGTERM");
    await member.kill();
    rmSync(dataDir, { recursive: true });
    const snapshot = join(dir, (await readCatalog(dir)).snapshots[0]!.name);
    const bump = ["--bump-revision=1000000", "--mark-compacted"];
    const restored = await local.run("snapshot", "restore", snapshot, ...restoreFlags(member), ...bump);
    assert.equal(restored.code, 0, restored.err);
    await single.boot(member);
    const copy = tempFolder();
    cpSync(dir, copy, { recursive: true });
    // As the folder of an etcd, which has no such ID.
    const identity = join(copy, "backup.json");
    writeFileSync(identity, readFileSync(identity, "utf8").replace(/,"historyId":"\w+"/, ""));
    for (const [folder, evidence] of [
      [dir, /new series .* the cluster's history ID is \w+, not \w+/],
      [copy, /new series .* its revision has jumped from 1 to 1000000/],
    ] as const) {
      const running = run(folder);
      await running.shows(evidence);
      await saved(folder, 1_000_000);
      assert.equal((await running.stop("SIGTERM")).code, 0);
    }
    const listed = await local.run("backup", "list", dir, "--json");
    const { restorable, otherHistories } = JSON.parse(listed.out);
    assert.deepEqual([restorable[0].first, otherHistories[0].restorable[0].first], [1_000_000, 1]);
    const restore = ["backup", "restore", dir, "--revision=1", "--data-dir", tempFolder()];
    const { history } = otherHistories[0];
    assert.match(
      (await local.run(...restore)).err,
      new RegExp(`--history chooses another:\\s+${history}, with revision 1 `),
    );
    assert.equal((await local.run(...restore, "--history", history)).code, 0);
  });

  it("passes its liveness probe while it still examines the cluster", async (t) => {
    const [dir, port] = [tempFolder(), await freePort()];
    const first = ctl.start("backup", "run", "--to", dir);
    await saved(dir, await put());
    await first.stop("SIGTERM");
    const silent = createServer().listen(0, "127.0.0.1");
    t.after(() => silent.close());
    await once(silent, "listening");
    const flags = [`--endpoints=127.0.0.1:${silent.address().port}`, `--listen-metrics=127.0.0.1:${port}`];
    const running = local.start("backup", "run", "--to", dir, ...flags);
    t.after(() => running.stop("SIGKILL"));
    const [socket] = await once(silent, "connection");
    t.after(() => socket.destroy());
    assert.equal((await fetch(`${urlOf(port)}/livez`)).status, 200);
  });

  it("refuses wrong flags", async () => {
    for (const [words, message] of [
      [[], /--to is missing/],
      [["--to", "x", "--retention", "0d"], /--retention must be a duration/],
      [["--to", "x", "--encrypt-to", ""], /--encrypt-to is empty/],
      [["--to", "x", "--listen-metrics", "2381"], /--listen-metrics must be an address/],
    ] as const) {
      const { code, err } = await local.run("backup", "run", ...words);
      assert.equal(code, 2);
      assert.match(err, message);
    }
  });
});
