/** What `status` says of a slow disk, of repeated kills, and of a quota that is full of current keys. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import {
  buildSlowSync,
  ETCD_RELEASES,
  get,
  LabCluster,
  metricSum,
  put,
  SERVER_MAIN,
  spawnMember,
} from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { skipWithoutEtcd, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { release } from "../testing/node-release.ts";
import { LONG_TIMEOUTS, statusAt } from "../testing/node-status.ts";

const OLDER = release("1466ccf");

async function startOne(t, options = {}) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, ...options });
  const [member] = cluster.members;
  const start = async () => {
    await cluster.boot(member);
    await member.ready();
  };
  return {
    ...{ cluster, member, start },
    record: join(member.place.dataDir, "member/unclean-stops.json"),
    stops: () => metricSum(member, "quorate_server_unclean_stops_recent"),
    status: () => statusAt(cluster.clientUrls, ...LONG_TIMEOUTS),
  };
}

/** Opens a pipe for writing. Returns undefined until another process has opened it for reading. */
function openIfRead(pipe) {
  try {
    return openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return undefined;
  }
}

describe("server/process-incidents", { concurrency: 2 }, () => {
  it("warns of slow syncs, although no peer is faster", async (t) => {
    const wrapper = buildSlowSync(tempFolder());
    if (typeof wrapper === "string") return t.skip(wrapper);
    const { member, status } = await startOne(t, { program: [...wrapper, process.execPath, SERVER_MAIN] });
    writeFileSync(wrapper[1], "300000");
    for (let i = 0; i < 20; i++) await member.client.ok(KVService.put, put("a", "1"));
    const { exitCode, codes, text } = await status();
    assert.deepEqual([exitCode, codes], [0, ["warning MemberProblem"]]);
    assert.ok(Number(/The disk of m1 is slow: a sync of the WAL takes (\d+) ms/.exec(text)[1]) >= 300, text);
    assert.equal(await metricSum(member, 'quorate_server_problem{kind="slow_disk"}'), 1);
  });

  it("counts the kills of the last hour, and no clean stop", async (t) => {
    const { member, start, status, stops, record } = await startOne(t);
    writeFileSync(record, JSON.stringify({ format: 1, startsMs: [Date.now() - 4e6, Date.now(), Date.now() + 4e6] }));
    await member.kill().then(start);
    await member.stop().then(start);
    assert.deepEqual([await stops(), (await status()).codes], [2, []]);
    await member.kill();
    assert.match((await status()).text, /last line of its log.*journalctl -u quorate.*kubectl logs --previous/);
    await start();
    const { exitCode, codes, text } = await status();
    assert.deepEqual([exitCode, codes], [0, ["warning MemberProblem"]]);
    assert.match(text, /m1 had 3 unclean stops in the last hour/);
  });

  it("counts no requested stop, and no killed command", { skip: skipWithoutLinux("signals and mkfifo") }, async (t) => {
    const { cluster, member, start, stops } = await startOne(t);
    const { dataDir } = member.place;
    const history = join(dataDir, "member/history.json");
    /** Sends the signal while the process holds the lock, and waits for a pipe in place of `history.json`. */
    const interrupt = async (spawn, signal) => {
      await member.stop();
      renameSync(history, `${history}.aside`);
      execFileSync("mkfifo", [history]);
      const { stop } = await spawn();
      await member.wait("the pipe is opened", () => openIfRead(history)).then((fd) => t.after(() => closeSync(fd)));
      await stop(signal);
      renameSync(`${history}.aside`, history);
      await start();
      return stops();
    };
    const opening = () => cluster.boot(member).then(() => member.process);
    const exporting = () => spawnMember(["export", `--data-dir=${dataDir}`, `--to=${dataDir}.new`], `${dataDir}.out`);
    const counts = [await interrupt(opening, "SIGTERM"), await interrupt(exporting, "SIGKILL")];
    // The second signal cuts the graceful stop short.
    member.process.child.kill("SIGINT");
    await member.stop().then(start);
    counts.push(await stops());
    // The mark of a requested stop does not outlive the next start.
    await member.kill().then(start);
    assert.deepEqual([...counts, await stops()], [0, 0, 0, 1]);
  });

  it("starts with a damaged or unwritable record, and writes none at a refused or first start", async (t) => {
    const { cluster, member, start, stops, record } = await startOne(t);
    const remove = (name) => rmSync(join(member.place.dataDir, "member", name), { recursive: true });
    writeFileSync(record, "{damaged");
    mkdirSync(`${record}.tmp`);
    await member.kill().then(start);
    assert.equal(await stops(), 1);
    await member.logged("cannot update the record of unclean stops");
    await member.kill();
    for (const name of ["unclean-stops.json.tmp", "wal"]) remove(name);
    await cluster.boot(member);
    await member.ended();
    assert.equal(readFileSync(record, "utf8"), "{damaged");
    for (const name of ["snap", "backend", "history.json"]) remove(name);
    await start();
    assert.deepEqual([await stops(), existsSync(record)], [0, false]);
  });

  it("leaves a directory that an older release and etcd open", { skip: OLDER.skip || skipWithoutEtcd() }, async (t) => {
    const { member, start, record } = await startOne(t);
    await member.client.ok(KVService.put, put("a", "1"));
    await member.kill().then(start);
    for (const program of [OLDER.program, ETCD_RELEASES[0].program]) {
      assert.ok(existsSync(record));
      await member.stop();
      member.use(program);
      await start();
      assert.equal((await member.client.ok(KVService.range, get("a"))).count, 1);
    }
  });

  it("advises no compaction while current keys fill the quota, and one after a deletion", async (t) => {
    const { cluster, member, status } = await startOne(t, { flags: ["--quota-backend-bytes=8000000"] });
    const db = await cluster.connect();
    for (let i = 0; i < 20; i++) await db.put("counter", `${i}`);
    let keys = 0;
    while ((await member.client.call(KVService.put, put(`big/${keys}`, "x".repeat(200_000)))).response) keys++;
    const { text, problems } = await status();
    assert.match(problems[0].advice[0].text, /^A compaction cannot help/);
    assert.ok(text.includes("largest prefixes") && !text.includes('"compact"'), text);
    await db.delete("big/1");
    assert.match((await status()).text, /"compact"/);
  });
});
