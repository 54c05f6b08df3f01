/**
 * `npm run suite -- windows [TEXT]`: runs the built package on Windows' Node.js under Wine; with TEXT, only the tests
 * that have it in their title. It covers what differs on Windows: locks, renames of open files, signals and cmd.exe.
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { get, haveEqualHashes, LabCluster, type LabMember, pairs, put, startSteadyLoad, urlOf } from "@quorate/harness";
import { KVService, MaintenanceService, newDefragmentRequest } from "@quorate/proto";
import { freePort, type Spawned, spawnLogged, tempFolder, waitUntil } from "@quorate/testkit";
import { APP, installUnderWine, WINE, windowsPath } from "./wine.ts";

const WITHIN_MS = 60_000;

assert.ok(WINE !== undefined, "this suite needs Wine (Debian: apt-get install wine wine64)");
const NODE = await installUnderWine(WINE);
const QUORATE = [...NODE, windowsPath(join(APP, "bin/installed.cjs"))];

function it(title: string, body: (t: TestContext) => Promise<void>): void {
  if (title.includes(process.argv[2] ?? "")) void test(title, { timeout: 5 * WITHIN_MS }, body);
}

function start(t: TestContext, argv: readonly string[], cwd = APP): Spawned {
  const spawned = spawnLogged(argv, join(tempFolder(), "output"), { cwd });
  t.after(() => spawned.child.kill("SIGKILL"));
  return spawned;
}

async function outputOf({ exited, output }: Spawned, code = 0): Promise<string> {
  assert.equal((await exited).code, code, output());
  return output();
}

function printed({ output }: Spawned, text: string): Promise<true> {
  return waitUntil(`it prints "${text}"`, WITHIN_MS, () => output().includes(text) || undefined);
}

async function startCluster(t: TestContext, size: number, ...flags: string[]): Promise<[LabCluster, LabMember]> {
  const options = { mode: "spawned", size, program: QUORATE, flags: ["--election-timeout=3000", ...flags] } as const;
  const cluster = await LabCluster.startFor(t, options);
  return [cluster, await cluster.leader()];
}

function endpointOf({ place }: LabMember): string {
  return `--endpoints=${urlOf(place.clientPort)}`;
}

/** Wine turns SIGINT into Ctrl-C. */
async function interrupt(member: LabMember): Promise<void> {
  member.process.child.kill("SIGINT");
  assert.deepEqual(await member.ended(), { code: 0, signal: null });
}

async function assertServes(member: LabMember, value: string): Promise<void> {
  await member.ready();
  assert.deepEqual(pairs((await member.client.ok(KVService.range, get("k"))).kvs), [`k=${value}`]);
}

it("locks its directory, rolls its WAL, rotates its logs, and restarts after a kill and after Ctrl-C", async (t) => {
  const logs = tempFolder();
  const audit = [`--audit-log=${windowsPath(logs)}\\audit.log`, '--audit-rotation-config-json={"maxsize":1}'];
  const [cluster, member] = await startCluster(t, 1, "--snapshot-count=10", "--max-wals=1", ...audit);
  const [client, peer] = [urlOf(await freePort()), urlOf(await freePort())];
  const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`];
  const second = start(t, [...QUORATE, `--data-dir=${windowsPath(member.place.dataDir)}`, ...urls]);
  assert.match(await outputOf(second, 1), /in use by another process/);
  for (let i = 0; i < 70; i++) await member.client.ok(KVService.put, put("large", "x".repeat(1e6)));
  while (readdirSync(logs).length < 2) {
    const longKeys = Array.from({ length: 500 }, () => member.client.ok(KVService.put, put("k".repeat(200), "")));
    await Promise.all(longKeys);
  }
  for (const stop of [() => member.kill(), () => interrupt(member)]) {
    const value = `${member.process.child.pid}`;
    await outputOf(start(t, [...QUORATE, "put", "k", value, endpointOf(member)]));
    await stop();
    await cluster.boot(member);
    await assertServes(member, value);
  }
  assert.doesNotMatch(member.log, /permission \d|Warning|"level":"(error|fatal)"|could not/);
});

it("defragments under writes", async (t) => {
  const [cluster, member] = await startCluster(t, 1);
  const writes = startSteadyLoad([member.client], "w/", 0);
  try {
    for (let i = 0; i < 3; i++) await member.client.ok(MaintenanceService.defragment, newDefragmentRequest());
  } finally {
    await writes.stop();
  }
  await member.kill();
  await cluster.boot(member);
  await member.ready();
  assert.deepEqual([writes.failures, await writes.lostWrites(member.client)], [[], []]);
});

it("installs a snapshot, and repairs a damaged backend", async (t) => {
  const [cluster, leader] = await startCluster(t, 3, "--snapshot-count=20", "--snapshot-catchup-entries=5");
  const follower = (await cluster.followers())[0]!;
  const backends = join(follower.place.dataDir, "member/backend");
  await interrupt(follower);
  for (let i = 1; i <= 150; i++) await leader.client.ok(KVService.put, put("k", `${i}`));
  await leader.logged("saved snapshot to disk");
  await cluster.boot(follower);
  await assertServes(follower, "150");
  const onlyNew = () => /^0*[1-9a-f][\da-f]*$/.exec(readdirSync(backends).join())?.[0];
  const name = await follower.waitAlive("the old backend is removed", onlyNew);
  await interrupt(follower);
  truncateSync(join(backends, name, "db.lmdb"), 100);
  await cluster.boot(follower);
  await follower.logged("repaired the backend");
  assert.ok(await cluster.wait("all members serve", () => haveEqualHashes(cluster.members)));
});

it("saves, backs up, exports and restores", async (t) => {
  const [, member] = await startCluster(t, 1);
  const folder = windowsPath(tempFolder());
  const quorate = (...words: string[]) => outputOf(start(t, [...QUORATE, ...words]));
  await member.client.ok(KVService.put, put("k", "v"));
  await quorate("snapshot", "save", `${folder}\\saved.db`, endpointOf(member));
  await quorate("snapshot", "restore", `${folder}\\saved.db`, `--data-dir=${folder}\\restored`);
  const backup = start(t, [...QUORATE, "backup", "run", `--to=${folder}\\backup`, endpointOf(member)]);
  await printed(backup, "Saved a snapshot");
  backup.child.kill("SIGINT");
  await outputOf(backup);
  await interrupt(member);
  await quorate("export", `--data-dir=${windowsPath(member.place.dataDir)}`, `--to=${folder}\\exported`);
  await assertServes((await startCluster(t, 1, `--restore-from=${folder}\\backup`))[1], "v");
});

it("passes the arguments of a batch file as text", async (t) => {
  const [, member] = await startCluster(t, 1);
  const folder = tempFolder();
  const program = 'fs.writeFileSync("args.json", JSON.stringify(process.argv.slice(2))); process.exitCode = 7;';
  writeFileSync(join(folder, "print.cjs"), `const fs = require("node:fs"); ${program}`);
  writeFileSync(join(folder, "my job.cmd"), `@"${windowsPath(NODE[1]!)}" print.cjs %*\r\n`);
  // No percent signs: Wine's cmd.exe expands them again in a substituted value, even within a batch file.
  const args = ["plain", "", "a b", "a&echo>b", '"&echo>b', "a|b", "(^)", "!PATH!", "C:\\a b\\", 'a\\"b'];
  const lock = (...words: string[]) => start(t, [...QUORATE, "lock", "l", endpointOf(member), "--", ...words], folder);
  await outputOf(lock("my job", ...args), 7);
  assert.deepEqual(JSON.parse(readFileSync(join(folder, "args.json"), "utf8")), args);
  assert.match(await outputOf(lock("my job.cmd", "a\necho>b"), 126), /line break/);
  assert.equal(existsSync(join(folder, "b")), false);
});

it("stops the members of quorate dev gracefully on Ctrl-C", async (t) => {
  const dir = tempFolder();
  const dev = start(t, [...NODE, "bin/quorate", "dev", windowsPath(dir), "--members=1", `--port=${await freePort()}`]);
  await printed(dev, "Ctrl-C stops");
  const endpoints = /node bin\/quorate get greeting --endpoints "(.+)"/.exec(dev.output())?.[1];
  await outputOf(start(t, [...NODE, "bin/quorate", "put", "greeting", "hello, quorum", `--endpoints=${endpoints}`]));
  dev.child.kill("SIGINT");
  await outputOf(dev);
  assert.equal(existsSync(join(dir, "member-1/.quorate.lock")), false);
});

it("embeds a member", async (t) => {
  const program = `import { startMember } from "quorate";
    const member = await startMember();
    await member.client().put("k", "v");
    await member.close();`;
  assert.equal(await outputOf(start(t, [...NODE, "--input-type=module", "-e", program])), "");
});

it("keeps the files that the build names with slashes", async (t) => {
  const dir = tempFolder();
  const program = `import { replaceFolder } from "./replace-folder.js";
    replaceFolder(process.argv[1], new Map([["types/package.json", "{}"]]));`;
  await outputOf(start(t, [...NODE, "--input-type=module", "-e", program, windowsPath(dir)]));
  assert.deepEqual(readdirSync(join(dir, "types")), ["package.json"]);
});
