/** Drills, moved clusters and lost files, with the installed commands and clusters of one member. */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { openAccess, openBackups } from "@quorate/backup";
import { type LabCluster, type LabMember, put, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { freePort, skipWithoutS3, startS3, tempFolder, unpackReleased } from "@quorate/testkit";
import { INSTALLED, Running } from "../testing/node-ctl.ts";
import { logs, loseVolumes, placeCluster, read } from "../testing/node-restore-from.ts";

const SHORT_RETENTION = ["--retention=1ms", "--snapshot-interval=500ms"];

type Place = { readonly url: string; readonly dir: string; readonly env: Record<string, string> };
type Site = { readonly cluster: LabCluster; readonly member: LabMember; readonly place: Place };

function folder(): Place {
  const dir = tempFolder();
  return { url: dir, dir, env: {} };
}

async function bucket(t: TestContext): Promise<Place> {
  const s3 = await startS3();
  t.after(() => s3.stop());
  Object.assign(process.env, s3.env);
  return { url: `${s3.url}/prod`, dir: join(s3.dir, "prod"), env: s3.env };
}

/** Starts a cluster with --restore-from. A twin advertises the same peer URL, as it would with the same manifest. */
async function start(t: TestContext, place: Place, twinOf?: Site, ...flags: string[]): Promise<Site> {
  const cluster = await placeCluster(t, 1);
  const member = cluster.members[0]!;
  const peer = urlOf((twinOf?.member ?? member).place.peerPort);
  const peers = [`--initial-cluster=m1=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  await cluster.boot(member, [`--restore-from=${place.url}`, ...peers, ...flags]);
  return { cluster, member, place };
}

async function runWriter(t: TestContext, { member, place }: Site, flags: string[] = []): Promise<Running> {
  await member.ready();
  const usual = [`--to=${place.url}`, `--endpoints=${urlOf(member.place.clientPort)}`, "--write-interval=100ms"];
  const running = new Running([process.execPath, INSTALLED, "backup", "run", ...usual, ...flags], place.env);
  t.after(() => running.stop("SIGKILL"));
  return running;
}

/** Puts the value, and resolves to the name of the history that has saved it. */
async function save({ cluster, member, place }: Site, value: string): Promise<string> {
  const { revision } = (await member.client.ok(KVService.put, put("a", value))).header!;
  return cluster.wait(`the backup has ${value}`, async () => {
    const histories = await openBackups(place.url).catch(() => []);
    return histories.find(({ ranges }) => ranges.at(-1)?.last === revision)?.history;
  });
}

async function saveOnce(t: TestContext, site: Site, value: string): Promise<string> {
  const writer = await runWriter(t, site);
  await writer.shows(/Saving changes/);
  const history = await save(site, value);
  assert.equal((await writer.stop("SIGTERM")).code, 0);
  return history;
}

async function assertServes({ member }: Site, value: string): Promise<void> {
  assert.deepEqual((await read(member, "a")).found, [`a=${value}`]);
}

async function metrics(port: number): Promise<string> {
  return (await fetch(`${urlOf(port)}/metrics`)).text();
}

describe("cli/process-backup-forks", () => {
  it("keeps a drill out of the bucket while production's writer restarts", { skip: skipWithoutS3() }, async (t) => {
    const [place, port] = [await bucket(t), await freePort()];
    const production = await start(t, place);
    const writer = await runWriter(t, production);
    await save(production, "before");
    const drill = await start(t, place, production);
    await assertServes(drill, "before");
    await save(production, "during");
    await writer.stop("SIGTERM");
    const files = readdirSync(place.dir);
    const copy = await runWriter(t, drill, [...SHORT_RETENTION, `--listen-metrics=127.0.0.1:${port}`]);
    await copy.shows(/this cluster is a fork.*old copy.*--take-over \w{8}, which deletes/);
    await copy.shows(/Connecting to/);
    assert.match(await metrics(port), /^quorate_backup_fork 1$/m);
    assert.deepEqual(readdirSync(place.dir), files);
    await saveOnce(t, production, "after");
    await loseVolumes([production.member]);
    await assertServes(await start(t, place), "after");
  });

  it("saves both clusters if a drill began while production's writer was down, until a flag chooses", async (t) => {
    const [place, port] = [folder(), await freePort()];
    const production = await start(t, place);
    const own = await saveOnce(t, production, "before");
    const drill = await start(t, place, production);
    const other = await saveOnce(t, drill, "drill");
    const writer = await runWriter(t, production);
    await writer.shows(new RegExp(`in doubt.*--take-over ${other}`));
    assert.equal(await save(production, "during"), own);
    const copy = await runWriter(t, drill, [...SHORT_RETENTION, `--listen-metrics=127.0.0.1:${port}`]);
    await copy.shows(/in doubt(.*Saved a snapshot){3}/s);
    assert.match(await metrics(port), /^quorate_backup_in_doubt 1$/m);

    const waiting = await start(t, place);
    await logs(waiting.member, new RegExp(`--restore-history.*${other}.* and ${own}`));
    await waiting.member.kill();
    const byHand = new Running(
      [process.execPath, INSTALLED, "backup", "restore", place.url, `--data-dir=${tempFolder()}`],
      {},
    );
    assert.match((await byHand.ended).err, /in doubt.*--history/);
    await assertServes(await start(t, place, undefined, `--restore-history=${own}`), "during");

    await writer.stop("SIGTERM");
    await (await runWriter(t, production, [`--take-over=${other}`])).shows(/Saved a snapshot/);
    await copy.shows(/the backup was given to another cluster/);
    assert.doesNotMatch((await copy.stop("SIGTERM")).err, /Removed/);
    await save(production, "after");
    await assertServes(await start(t, place), "after");
  });

  it("says what --take-over deletes, and how to return, if an old copy of the backup is restored", async (t) => {
    const [place, copy] = [folder(), folder()];
    await saveOnce(t, await start(t, place), "old");
    cpSync(place.dir, copy.dir, { recursive: true });
    const good = await saveOnce(t, { ...(await start(t, copy)), place }, "new");
    const writer = await runWriter(t, { ...(await start(t, copy)), place });
    await writer.shows(/in doubt/);
    const { err } = await writer.stop("SIGTERM");
    assert.match(err, new RegExp(`old copy.*--restore-history ${good}.*--take-over \\w+, which deletes.*newer data`));
    await assertServes(await start(t, place, undefined, `--restore-history=${good}`), "new");
  });

  it("waits beside an empty cluster that has overtaken it only if asked to, and continues after a restore", async (t) => {
    const [place, port] = [folder(), await freePort()];
    const production = await start(t, place);
    const { cluster, member } = production;
    const history = await saveOnce(t, production, "saved");
    const files = readdirSync(place.dir);
    await loseVolumes([member]);
    await cluster.boot(member, ["--restore-from="]);
    await member.ready();
    for (const value of ["1", "2", "3"]) await member.client.ok(KVService.put, put("a", value));
    assert.match((await (await runWriter(t, production)).ended).err, /started without its data/);

    const flags = ["--wait-if-refused", ...SHORT_RETENTION, `--listen-metrics=127.0.0.1:${port}`];
    const writer = await runWriter(t, production, flags);
    await writer.shows(
      new RegExp(`started without its data.*--take-over ${history}, which deletes.*Connecting to`, "s"),
    );
    assert.match(await metrics(port), /^quorate_backup_refused 1$/m);
    assert.deepEqual(readdirSync(place.dir), files);
    await loseVolumes([member]);
    await cluster.boot(member, [`--restore-from=${place.url}`]);
    await assertServes(production, "saved");
    assert.notEqual(await save(production, "restored"), history);
    assert.match(await metrics(port), /^quorate_backup_refused 0$/m);
  });

  it("continues a backup of 0.2.0, through two disasters on new peer URLs", async (t) => {
    const sample = unpackReleased("backup", "44280a5", tempFolder());
    const place = { url: join(sample, "backup"), dir: join(sample, "backup"), env: {} };
    const [{ history }] = await openBackups(place.url);
    await assertServes(await start(t, place), "released");
    const cluster = await placeCluster(t, 1);
    const first = { cluster, member: cluster.members[0], place };
    cpSync(join(sample, "data"), first.member.place.dataDir, { recursive: true });
    await cluster.boot(first.member);
    assert.equal(await saveOnce(t, first, "continued"), history);
    await loseVolumes([first.member]);
    const second = await start(t, place);
    await assertServes(second, "continued");
    await saveOnce(t, second, "moved");
    await loseVolumes([second.member]);
    await assertServes(await start(t, place), "moved");
  });

  it("restores and continues a bucket that has lost backup.json", { skip: skipWithoutS3() }, async (t) => {
    const place = await bucket(t);
    const identity = join(place.dir, "backup.json");
    const production = await start(t, place);
    const history = await saveOnce(t, production, "saved");
    const { store } = await openAccess(place.url, {});
    await store.remove("backup.json");
    await assertServes(await start(t, place), "saved");
    await runWriter(t, production);
    assert.equal(await save(production, "restarted"), history);
    for (const name of ["backup.json", "writer.json"]) await store.remove(name);
    assert.equal(await save(production, "running"), history);
    await production.cluster.wait("the identity is back", () => existsSync(identity) || undefined);
  });

  it("stays in doubt if backup.json expires, which in a folder too is no older than the snapshots", async (t) => {
    const place = folder();
    const production = await start(t, place);
    await saveOnce(t, production, "before");
    await saveOnce(t, await start(t, place, production), "drill");
    await saveOnce(t, production, "after");
    const drills = join(place.dir, "history-0002");
    const timeOf = (name) => statSync(join(drills, name)).mtimeMs;
    assert.ok(timeOf("backup.json") >= timeOf(readdirSync(drills).find((name) => name.endsWith(".db"))));
    rmSync(join(drills, "backup.json"));
    await logs((await start(t, place)).member, /the backup is in doubt/);
    const { historyId } = (await openBackups(place.url)).at(-1);
    await assertServes(await start(t, place, undefined, `--restore-history=${historyId.toString(16)}`), "after");
  });

  it("recognizes its cluster by the last change if no copy of backup.json is left", async (t) => {
    const place = folder();
    const production = await start(t, place);
    await saveOnce(t, production, "saved");
    rmSync(join(place.dir, "backup.json"));
    const drill = await start(t, place, production);
    await assertServes(drill, "saved");
    await saveOnce(t, production, "continued");
    await (await runWriter(t, drill)).shows(/this cluster is a fork/);
    await assertServes(await start(t, place), "continued");
  });
});
