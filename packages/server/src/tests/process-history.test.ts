/** Directories of two histories under the same flags: no member mixes them, and none loses its data. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, before, describe, it } from "node:test";
import { promisify } from "node:util";
import { formatLabel, HISTORY_HEADER } from "@quorate/control";
import { getPrefix, type LabMember, put, restoreFlags, SERVER_MAIN, suiteCluster, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";

const TIME = String.raw`\d{4}-\d\d-\d\dT[\d:.]+Z`;

const quorate = (...args) => promisify(execFile)(process.execPath, [SERVER_MAIN, ...args]);
const recordPath = (dir) => join(dir, "member/history.json");
const recordOf = (dir) => (existsSync(recordPath(dir)) ? JSON.parse(readFileSync(recordPath(dir), "utf8")) : undefined);
const idOf = (dir) => recordOf(dir)?.id;
const dirOf = ({ place }, copy) => (copy === undefined ? place.dataDir : `${place.dataDir}.${copy}`);

async function countOf({ client }, prefix) {
  return (await client.ok(KVService.range, getPrefix(prefix))).count;
}

/** Returns the last line of a member that must exit instead of serving. */
async function refusalOf(member, from = 0) {
  const hasGoneOn = () => /repaired the backend|ready to serve/.test(member.log.slice(from));
  await member.wait("it exits", () => member.exitStatus ?? (hasGoneOn() || undefined));
  assert.equal(member.exitStatus, 1, member.lastLines());
  await member.ended();
  const line = member.log.trimEnd().split("\n").at(-1);
  assert.doesNotMatch(line, /delete/);
  return line;
}

describe("server/process-history", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 3 });
  let m1: LabMember;
  let m2: LabMember;
  let m3: LabMember;

  /** Gives a member a copy of one of its directories, or an empty one. */
  function mount(member, copy) {
    rmSync(dirOf(member), { recursive: true, force: true });
    if (copy !== undefined) cpSync(dirOf(member, copy), dirOf(member), { recursive: true });
  }

  async function run(members, copy) {
    for (const member of members) mount(member, copy);
    await Promise.all(members.map((member) => cluster.boot(member)));
    return cluster.leader();
  }

  async function refused(member, flags = []) {
    const { length } = member.log;
    await cluster.boot(member, flags);
    return refusalOf(member, length);
  }

  async function write(prefix, count) {
    const { client } = await cluster.leader();
    for (let n = 0; n < count; n++) await client.ok(KVService.put, put(`${prefix}${n}`, "v"));
    await cluster.settled();
  }

  /** Until each running member knows that the others have stored the ID. */
  function agreed() {
    const { running } = cluster;
    const knowsAll = (member) => recordOf(dirOf(member))?.holders?.length >= running.length - 1;
    return cluster.wait("all have stored the ID", () => running.every(knowsAll) || undefined);
  }

  async function keepAs(copy) {
    await agreed();
    for (const member of cluster.running) {
      await member.stop();
      cpSync(dirOf(member), dirOf(member, copy), { recursive: true });
    }
  }

  async function assertRealData() {
    await Promise.all([m2, m3].filter(({ isRunning }) => isRunning).map((member) => member.kill()));
    await run([m2, m3], "real");
    await cluster.boot(m1);
    await m1.ready();
    assert.deepEqual([await countOf(m1, "real/"), await countOf(m1, "new/")], [50, 0]);
  }

  function restore(member, file) {
    mount(member, undefined);
    return quorate(
      "snapshot",
      "restore",
      join(cluster.root, file),
      ...restoreFlags(member, cluster.members),
      "--keep-revisions",
    );
  }

  before(async () => {
    [m1, m2, m3] = cluster.members;
    for (const [prefix, count, copy] of [
      ["real/", 50, "real"],
      ["new/", 80, "new"],
    ]) {
      if (copy === "new") await run(cluster.members, undefined);
      await write(prefix, count);
      await quorate("snapshot", "save", join(cluster.root, `${copy}.db`), `--endpoints=${urlOf(m1.place.clientPort)}`);
      await keepAs(copy);
    }
  });
  afterEach(() => Promise.all(cluster.members.map((member) => member.dispose())));

  it("refuses a real volume among members that started empty, and names the history of each directory", async () => {
    await run([m2, m3], "new");
    mount(m1, "real");
    const line = await refused(m1);
    for (const [member, copy] of [
      [m1, "real"],
      [m2, "new"],
      [m3, "new"],
    ]) {
      const history = `holds history ${idOf(dirOf(member, copy))} \\(started empty at ${TIME}\\)`;
      assert.match(line, new RegExp(`${dirOf(member)} (of member ${member.place.name} [^)]*\\) )?${history}`));
    }
    assert.equal(await countOf(m2, "new/"), 80);
    await assertRealData();
  });

  it("refuses a real volume from before history IDs too", async () => {
    await run([m2, m3], "new");
    mount(m1, "real");
    rmSync(recordPath(dirOf(m1)), { force: true });
    assert.match(await refused(m1), /holds a history without an ID.* but .* holds history/);
    // The remedy for a directory that has only lost the file.
    cpSync(recordPath(dirOf(m2, "real")), recordPath(dirOf(m1)));
    await assertRealData();
  });

  it("refuses such a volume if only the other two started empty", async () => {
    await run([m2, m3], undefined);
    await write("new/", 80);
    await agreed();
    mount(m1, "real");
    rmSync(recordPath(dirOf(m1)), { force: true });
    assert.match(await refused(m1), /holds a history without an ID.* but .* holds history/);
  });

  it("does not repair a damaged real volume from members that started empty", async () => {
    await run([m2, m3], "new");
    mount(m1, "real");
    const backend = join(dirOf(m1), "member/backend");
    for (const name of readdirSync(backend, { recursive: true }))
      if (name.endsWith("db.lmdb")) writeFileSync(join(backend, name), "damaged".repeat(10_000));
    const line = await refused(m1);
    assert.match(line, new RegExp(`repair failed: .* ${idOf(dirOf(m1))} .* but member .* ${idOf(dirOf(m2))}`));
    await assertRealData();
  });

  it("lets a quorum start beside a stray member, which then exits", async () => {
    mount(m3, "new");
    const { length } = m3.log;
    await cluster.boot(m3);
    await m3.wait("it listens", () => m3.log.includes("serving peer traffic", length) || undefined);
    for (const member of [m1, m2]) mount(member, "real");
    await Promise.all([m1, m2].map((member) => cluster.boot(member)));
    await m3.wait("it exits", () => m3.exitStatus);
    assert.equal((await m3.ended()).code, 1);
    assert.match(m3.log.slice(length), new RegExp(`holds history ${idOf(dirOf(m3))} .* but`));
    await cluster.leader();
    assert.deepEqual([await countOf(m1, "real/"), await countOf(m2, "new/")], [50, 0]);
  });

  it("gives a restored cluster another ID, and refuses a directory from before the restore", async () => {
    await Promise.all([m2, m3].map((member) => restore(member, "real.db")));
    await Promise.all([m2, m3].map((member) => cluster.boot(member)));
    await write("new/", 1);
    await agreed();
    mount(m1, "real");
    assert.match(
      await refused(m1),
      new RegExp(`holds history ${idOf(dirOf(m2))} \\(restored to revision 51 at ${TIME}`),
    );
    assert.notEqual(idOf(dirOf(m2)), idOf(dirOf(m1)));

    await restore(m1, "new.db");
    assert.match(await refused(m1), /restored to revision 81 .* but .*restored to revision 51/);
    await restore(m1, "real.db");
    await cluster.boot(m1);
    await agreed();
    assert.deepEqual([idOf(dirOf(m1)), await countOf(m1, "new/")], [idOf(dirOf(m2)), 1]);
  });

  it("does not accuse a peer whose request was sent before that peer had the ID", async () => {
    await run([m1, m2], "real");
    const { header } = await m2.client.ok(KVService.range, getPrefix("none"));
    const statusFor = async (history) => {
      const label = formatLabel({ clusterId: header.clusterId, memberId: header.memberId, history });
      const response = await fetch(`${urlOf(m1.place.peerPort)}/members`, { headers: { [HISTORY_HEADER]: label } });
      await response.arrayBuffer();
      return response.status;
    };
    const beginning = { origin: "bootstrap", since: new Date().toISOString() };
    assert.equal(await statusFor({ kind: "unmarked" }), 503);
    assert.equal(await statusFor({ kind: "new", ...beginning }), 503);
    assert.equal(await statusFor({ kind: "known", ...beginning, id: 7n, holders: [] }), 412);
  });

  it("refuses a WAL directory of another history than the data directory", async () => {
    const walDir = join(cluster.root, "wal");
    mount(m1, "real");
    renameSync(join(dirOf(m1), "member/wal"), walDir);
    await cluster.boot(m1, [`--wal-dir=${walDir}`, "--force-new-cluster"]);
    await m1.ready();
    await m1.kill();
    mount(m1, "new");
    rmSync(join(dirOf(m1), "member/wal"), { recursive: true });
    const line = await refused(m1, [`--wal-dir=${walDir}`]);
    assert.match(line, new RegExp(`holds history ${idOf(dirOf(m1))} .* but ${walDir} holds history`));
  });

  it("takes the ID from its peers if its record is damaged, and keeps it in an export", async () => {
    await run([m2, m3], "real");
    mount(m1, "real");
    const id = idOf(dirOf(m1));
    await quorate("export", "--data-dir", dirOf(m1), "--to", dirOf(m1, "exported"));
    assert.equal(idOf(dirOf(m1, "exported")), id);
    writeFileSync(recordPath(dirOf(m1)), readFileSync(recordPath(dirOf(m1)), "utf8").replace(id, "1234"));
    await cluster.boot(m1);
    await m1.waitAlive("it has the ID again", () => idOf(dirOf(m1)) === id || undefined);
  });
});
