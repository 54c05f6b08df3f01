/** The programs in the surroundings of a container: as process 1, in a deleted directory, and on an older snapshot. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, symlinkSync, watch } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { before, describe, it } from "node:test";
import { LabCluster, restoreFlags, SERVER_MAIN, suiteCluster } from "@quorate/harness";
import { dataDir, findBackend } from "@quorate/storage";
import {
  commandOutput,
  etcdRelease,
  listenOnLoopback,
  request,
  runCommand,
  skipWithoutLinux,
  startCommand,
  tempFolder,
} from "@quorate/testkit";

const AS_INIT = ["--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"];
const skip = skipWithoutLinux("process namespaces", ["unshare", ...AS_INIT, "true"]);
const SNAPSHOT_35 = join(import.meta.dirname, "../../../../testdata/etcd/snapshot-save-3.5.30.db");
const quorate = (...args) => commandOutput(process.execPath, [SERVER_MAIN, ...args]);

/** Runs a program as process 1, and sends it SIGTERM when `isBusy` resolves. */
async function terminate(args, isBusy, env = process.env) {
  const { child, result } = startCommand("unshare", [...AS_INIT, process.execPath, ...args], { env });
  await Promise.race([isBusy, result.then(({ stderr }) => assert.fail(`it ended by itself: ${stderr}`))]);
  process.kill(Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8")), "SIGTERM");
  const { exitCode, stderr } = await result;
  assert.equal(exitCode, 143, stderr);
}

function created(t, folder, name) {
  return new Promise((done) => {
    const watcher = watch(folder, (_, file) => name.test(file) && done());
    t.after(() => watcher.close());
  });
}

describe("cli/process-container: a client as process 1", { skip, concurrency: 2 }, () => {
  for (const line of [
    "snapshot save /none/file",
    "defrag",
    "member shrink a 1 --yes",
    "auth enable",
    "lock a",
    "top",
    "endpoint health",
    "migrate check",
  ]) {
    it(`stops ${line} while it waits for a member`, async (t) => {
      const silent = createServer((socket) => socket.on("error", () => {}).resume());
      t.after(() => silent.close());
      const flags = [`--endpoints=127.0.0.1:${await listenOnLoopback(silent)}`];
      if (line !== "migrate check") flags.push("--dial-timeout=10m", "--command-timeout=10m");
      await terminate([SERVER_MAIN, ...line.split(" "), ...flags], once(silent, "connection"));
    });
  }
});

describe("cli/process-container: unfinished files", { skip }, () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  const [etcdutl, saved, stopped] = ["etcdutl", "saved.db", "stopped"].map((name) => join(tempFolder(), name));
  const endpoints = () => `--endpoints=${cluster.clientUrls}`;
  before(async () => {
    symlinkSync(SERVER_MAIN, etcdutl);
    const db = await cluster.connect();
    for (let i = 0; i < 40; i++) await db.put(`k${i}`, "x".repeat(1_000_000));
    await quorate("snapshot", "save", saved, endpoints());
    await quorate("snapshot", "restore", saved, `--data-dir=${stopped}`);
  });

  for (const [name, first, argsOf] of [
    ["snapshot save", /part/, (to) => [SERVER_MAIN, "snapshot", "save", `${to}/file`, endpoints()]],
    ["snapshot restore", /tmp/, (to) => [etcdutl, "snapshot", "restore", saved, `--data-dir=${to}`]],
    ["export", /tmp/, (to) => [SERVER_MAIN, "export", `--data-dir=${stopped}`, `--to=${to}`]],
    ["hashkv", /quorate-/, () => [etcdutl, "hashkv", saved]],
  ]) {
    it(`removes those of ${name}`, async (t) => {
      const folder = tempFolder();
      await terminate(argsOf(folder), created(t, folder, first), { ...process.env, TMPDIR: folder });
      assert.deepEqual(
        readdirSync(folder).filter((file) => !/lock|cache/.test(file)),
        [],
      );
    });
  }

  it("removes those of an offline defragmentation", async (t) => {
    const folder = dirname(findBackend(dataDir(stopped)));
    await terminate([etcdutl, "defrag", `--data-dir=${stopped}`], created(t, folder, /defragment/));
    assert.doesNotMatch(readdirSync(folder).join(), /tmp/);
  });
});

describe("cli/process-container: a restore", () => {
  it("needs the working directory only for a relative path", { skip: skipWithoutLinux("sh") }, async () => {
    const restore = (to) => {
      const command = [process.execPath, SERVER_MAIN, "snapshot", "restore", SNAPSHOT_35, `--data-dir=${to}`];
      return runCommand("sh", ["-c", 'rmdir "$PWD" && exec "$@"', "sh", ...command], { cwd: tempFolder() });
    };
    const { exitCode, stderr } = await restore(tempFolder());
    assert.equal(exitCode, 0, stderr);
    assert.match((await restore("data")).stderr, /the working directory has been deleted/);
  });

  async function restored(t, run = quorate) {
    const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 3 });
    const { members } = cluster;
    const words = ["snapshot", "restore", SNAPSHOT_35, ...(run === quorate ? ["--keep-revisions"] : [])];
    await Promise.all(members.map((one) => run(...words, ...restoreFlags(one, members))));
    return cluster;
  }

  const AS_37 = ["--advertise-version=3.7.1"];
  const etcd = etcdRelease("3.7");
  const theirs = (...args) => commandOutput(join(dirname(etcd.program[0]), "etcdutl"), args);
  for (const [tool, run, skip] of [
    ["Quorate", quorate, false],
    ["etcd", theirs, etcd.skip],
  ]) {
    it(`by ${tool} may go from 3.5 to 3.7, also if a member restarts before all have started`, { skip }, async (t) => {
      const cluster = await restored(t, run);
      const [a, b, c] = cluster.members;
      await Promise.all([a.start(AS_37), b.start(AS_37)]);
      await (await cluster.connect({ endpoints: a.clientUrl, sync: false })).put("a", "1");
      await a.stop();
      await Promise.all([a.start(AS_37), c.start(AS_37)]);
      await cluster.wait("the cluster has version 3.7", async () => {
        const reply = await request(a.place.peerPort, "GET", "/version");
        return JSON.parse(reply.body).etcdcluster === "3.7.0" || undefined;
      });
    });
  }

  it("lets no member skip a version once the cluster has run with 3.5", async (t) => {
    const cluster = await restored(t);
    const [a, b, c] = cluster.members;
    await Promise.all([a.start([]), b.start([])]);
    await (await cluster.connect({ endpoints: a.clientUrl, sync: false })).put("a", "1");
    await assert.rejects(c.start(AS_37), /more than one minor version/);
    await cluster.dispose();
    await assert.rejects(a.start(AS_37), /more than one minor version/);
  });
});
