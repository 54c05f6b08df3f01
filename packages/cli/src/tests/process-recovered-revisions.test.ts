/** No recovery gives a write a revision that clients have seen before, unless the operator asks for that. */
import assert from "node:assert/strict";
import { cpSync, existsSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { readCatalog } from "@quorate/backup/testing";
import { get, LabCluster, put, restoreFlags, watchPrefix } from "@quorate/harness";
import { KVService, WatchService } from "@quorate/proto";
import { runCommand, tempFolder } from "@quorate/testkit";
import { Ctl, INSTALLED } from "../testing/node-ctl.ts";

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const SAVED_REVISION = 3;
const write = async ({ client }, key) => (await client.ok(KVService.put, put(key, "v"))).header.revision;

async function succeeds(...words) {
  const ended = await ctl.run(...words);
  assert.equal(ended.code, 0, ended.err);
  return ended;
}

function savedIn(dir, member, revision) {
  return member.wait(`revision ${revision} is saved in ${dir}`, async () => {
    const catalog = await readCatalog(dir).catch(() => undefined);
    return (catalog?.ranges.at(-1)?.last ?? 0) >= revision || undefined;
  });
}

/** Starts a member, and keeps its state at `SAVED_REVISION` as a backup, a snapshot and a copy of its directory. */
async function savedMember(t) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const [member] = cluster.members;
  const [live, backup, snapshot, copy] = ["live", "backup", "a.db", "copy"].map((name) => join(cluster.root, name));
  const endpoints = `--endpoints=${member.clientUrl}`;
  for (const key of ["a", "b"]) await write(member, key);
  const writer = ctl.start("backup", "run", `--to=${live}`, endpoints);
  t.after(() => writer.stop("SIGKILL"));
  await savedIn(live, member, SAVED_REVISION);
  await succeeds("snapshot", "save", snapshot, endpoints);
  await member.stop();
  cpSync(live, backup, { recursive: true });
  cpSync(member.place.dataDir, copy, { recursive: true });
  await cluster.boot(member);
  await member.ready();
  return { cluster, member, live, backup, snapshot, copy };
}

/** Each makes a directory from the saved state, and returns the flags for its start. */
const RECOVERIES = {
  async "backup restore"({ member, backup }, keeps) {
    await succeeds("backup", "restore", backup, ...restoreFlags(member), ...(keeps ? ["--keep-history"] : []));
    return [];
  },
  async "snapshot restore"({ member, snapshot }, keeps) {
    await succeeds("snapshot", "restore", snapshot, ...restoreFlags(member), ...(keeps ? ["--keep-revisions"] : []));
    return [];
  },
  "--force-new-cluster"({ member, copy }, keeps) {
    cpSync(copy, member.place.dataDir, { recursive: true });
    return ["--force-new-cluster", ...(keeps ? ["--force-new-cluster-keep-revisions"] : [])];
  },
};

describe("cli/process-recovered-revisions", () => {
  for (const [name, prepare] of Object.entries(RECOVERIES)) {
    it(`${name} raises the revision each time, the backup follows, and an option keeps the revisions`, async (t) => {
      const lab = await savedMember(t);
      const { cluster, member } = lab;
      const recover = async (keeps) => {
        await member.kill();
        rmSync(member.place.dataDir, { recursive: true });
        await cluster.boot(member, await prepare(lab, keeps));
        await member.ready();
      };
      for (const series of ["history-0002", "history-0003"]) {
        const seen = await write(member, "lost");
        await recover(false);
        const next = await write(member, "next");
        assert.ok(next > seen && next < 1e14, `${next} follows ${seen}`);
        const watch = member.client.stream(WatchService.watch);
        watch.call.send(watchPrefix("l", { startRevision: seen + 1 }));
        assert.equal((await watch.until(2))[1].compactRevision, next - 1);
        await savedIn(join(lab.live, series), member, next);
      }
      await recover(true);
      assert.equal(await write(member, "next"), SAVED_REVISION + 1);
      assert.equal((await member.client.ok(KVService.range, get("a", { revision: 2 }))).count, 1);
    });
  }

  it("restores several members only with the same flags, which it prints, and as etcd under etcd's names", async (t) => {
    const { member, backup, snapshot } = await savedMember(t);
    await member.kill();
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2 });
    const flagsOf = (one) => restoreFlags(one, cluster.members);
    const [first] = cluster.members;
    const empty = () => cluster.members.map(({ place }) => rmSync(place.dataDir, { recursive: true, force: true }));
    for (const words of [
      ["backup", "restore", backup],
      ["snapshot", "restore", snapshot],
    ]) {
      const refused = await ctl.run(...words, ...flagsOf(first));
      assert.notEqual(refused.code, 0);
      assert.match(refused.err, /--keep-revisions/);
      assert.equal(existsSync(first.place.dataDir), false);
      const printed = /^ {2}(--.*)$/m.exec(refused.err)[1].split(" ");
      for (const one of cluster.members) await succeeds(...words, ...flagsOf(one), ...printed);
      await cluster.bootAll();
      assert.ok((await write(first, "next")) > 1e13);
      await first.loggedReady();
      await cluster.dispose();
      // A second attempt moves the directory aside, as the guide does, and must not use the same revisions again.
      renameSync(first.place.dataDir, `${first.place.dataDir}.old-${words[0]}`);
      assert.match((await ctl.run(...words, ...flagsOf(first), ...printed)).err, /is too small/);
      empty();
    }
    for (const [i, tool] of ["etcdutl", "etcdctl"].entries()) {
      const link = join(tempFolder(), tool);
      symlinkSync(INSTALLED, link);
      const words = [link, "snapshot", "restore", snapshot, ...flagsOf(cluster.members[i])];
      const { exitCode, stderr } = await runCommand(process.execPath, words, { timeoutMs: 0 });
      assert.equal(exitCode, 0, stderr);
    }
    await cluster.bootAll();
    assert.equal(await write(first, "next"), SAVED_REVISION + 1);
  });
});
