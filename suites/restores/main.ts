/**
 * `npm run suite -- restores [--count N --kills N --seed N --sources quorate,etcd,s3]`: backs up three members of
 * Quorate, of etcd, and of Quorate to an encrypted bucket, under random writes and compactions, while the leader and
 * the backup are killed. Restores N random revisions of each, and compares a member on the result with what the cluster
 * returned for that revision. Every tenth restore is of three members, whose hashes must be equal.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { readCatalog } from "@quorate/backup/testing";
import { Prng } from "@quorate/base";
import { type Client, connect } from "@quorate/client";
import {
  detachedKeys,
  keysAt,
  LabCluster,
  RandomWrites,
  restoreFlags,
  SERVER_MAIN,
  spawnMember,
} from "@quorate/harness";
import {
  commandOutput,
  drawSeed,
  etcdBinary,
  type Spawned,
  skipWithoutEtcd,
  skipWithoutS3,
  startS3,
} from "@quorate/testkit";

const WRITERS = 4;
/** Written in each phase of a round: before the kills, without a backup, and after both have returned. */
const PHASE_REVISIONS = 100;
/** Every tenth restore is of three members. */
const CLUSTER_EVERY = 10;
const KEY_FILE = join(import.meta.dirname, "../../packages/backup/testdata/format-2.key");
/** Far more than the writes of a run. */
const MIN_RAISED_REVISION = 1e13;

const text = (initial: string) => ({ type: "string", default: initial }) as const;
const { values } = parseArgs({
  options: { count: text("100"), kills: text("5"), seed: text(`${drawSeed()}`), sources: text("quorate,etcd,s3") },
});
const [count = 0, kills = 0, seed = 0] = [values.count, values.kills, values.seed].map(Number);
if (![count, kills].every((n) => Number.isSafeInteger(n) && n > 0)) throw new Error("--count and --kills need numbers");

type Sample = { readonly revision: number; readonly keys: readonly object[] };

/** A cluster under writes, and the process that backs it up. */
class Run {
  readonly dir: string;
  readonly #cluster: LabCluster;
  readonly #db: Client;
  readonly #prng: Prng;
  readonly #writes: RandomWrites;
  #backup: Spawned;

  constructor(cluster: LabCluster, db: Client, prng: Prng, dir: string) {
    this.dir = dir;
    this.#cluster = cluster;
    this.#db = db;
    this.#prng = prng;
    this.#writes = new RandomWrites(db, prng.fork("writes"));
    this.#backup = this.#startBackup();
  }

  async sample(): Promise<Sample[]> {
    try {
      return await this.#rounds();
    } finally {
      await Promise.all([this.#backup.stop("SIGKILL"), this.#db.close()]);
    }
  }

  /** Each round is sampled before it is compacted. */
  async #rounds(): Promise<Sample[]> {
    const samples: Sample[] = [];
    let first = await this.#saved(1);
    for (let round = 1; round <= kills; round++) {
      await this.#writeDuring(() => this.#killAndRestart());
      const last = await this.#saved(this.#writes.revision);
      const draw = (): number => first + this.#prng.below(last - first + 1);
      while (samples.length < (count * round) / kills) {
        const revision = draw();
        samples.push({ revision, keys: await keysAt(this.#db, revision) });
      }
      await this.#db.compact(draw());
      first = last + 1;
    }
    return samples;
  }

  async #killAndRestart(): Promise<void> {
    await this.#phase();
    const leader = await this.#cluster.leader();
    await leader.kill();
    await this.#phase();
    await this.#backup.stop("SIGKILL");
    await this.#cluster.boot(leader);
    await this.#phase();
    this.#backup = this.#startBackup();
    await leader.ready();
  }

  async #writeDuring(work: () => Promise<void>): Promise<void> {
    let isDone = false;
    const writers = Array.from({ length: WRITERS }, async () => {
      while (!isDone) await this.#writes.write();
    });
    await Promise.all([...writers, work().finally(() => (isDone = true))]);
  }

  #phase(): Promise<boolean> {
    const goal = this.#writes.revision + PHASE_REVISIONS;
    return this.#cluster.wait("the writes continue", () => this.#writes.revision >= goal || undefined);
  }

  /** Waits until the backup has a revision, and returns its newest. */
  #saved(revision: number): Promise<number> {
    return this.#cluster.wait(`the backup has revision ${revision}`, async () => {
      assert.equal(this.#backup.child.exitCode, null, this.#backup.output());
      const last = (await readCatalog(this.dir).catch(() => undefined))?.ranges.at(-1)?.last ?? 0;
      return last >= revision ? last : undefined;
    });
  }

  #startBackup(): Spawned {
    const flags = [`--to=${this.dir}`, "--snapshot-interval=5s", "--segment-interval=1s"];
    if (this.dir.startsWith("s3:"))
      flags.push("--write-interval=300ms", `--encrypt-to=${/age1\w+/.exec(readFileSync(KEY_FILE, "utf8"))?.[0]}`);
    const endpoints = `--endpoints=${this.#cluster.clientUrls.join()}`;
    return spawnMember(["backup", "run", endpoints, ...flags], join(this.#cluster.root, "backup.log"));
  }
}

function connectTo(endpoints: string[]): Promise<Client> {
  return connect({ endpoints, sync: false, connectTimeoutMs: 60_000, timeoutMs: 20_000 });
}

async function checkRestore(dir: string, { revision, keys }: Sample, size: number): Promise<void> {
  const cluster = new LabCluster({ mode: "inside", size });
  try {
    const members = await cluster.placeAll();
    // One member raises the revision by itself. Several keep it, so that the restored revision is checked too.
    const common = [`--identity=${KEY_FILE}`, `--revision=${revision}`, ...(size > 1 ? ["--keep-revisions"] : [])];
    for (const member of members) {
      const flags = [...common, ...restoreFlags(member, members)];
      await commandOutput(process.execPath, [SERVER_MAIN, "backup", "restore", dir, ...flags], { timeoutMs: 0 });
    }
    await Promise.all(members.map((member) => cluster.boot(member)));
    const hashes = new Set<number>();
    for (const member of members) {
      await member.ready();
      const db = await connectTo([member.clientUrl]);
      assert.deepEqual(await keysAt(db), keys);
      const current = (await db.range({ key: "none" })).revision;
      assert.ok(size > 1 ? current === revision : current > MIN_RAISED_REVISION, `the revision is ${current}`);
      assert.deepEqual(await detachedKeys(db), []);
      hashes.add((await db.maintenance.hashKV()).hash);
      await db.close();
    }
    assert.equal(hashes.size, 1);
  } catch (cause) {
    throw new Error(`the restore of revision ${revision} failed; seed=${seed}`, { cause });
  } finally {
    await cluster.stop();
  }
}

async function trial(source: string): Promise<void> {
  const etcd = etcdBinary();
  const missing = (source === "etcd" && skipWithoutEtcd()) || (source === "s3" && skipWithoutS3());
  if (missing) throw new Error(missing);
  const s3 = source === "s3" ? await startS3() : undefined;
  Object.assign(process.env, s3?.env);
  const program = source === "etcd" ? { program: [etcd!] } : {};
  const cluster = await LabCluster.start({ mode: "spawned", size: 3, ...program });
  try {
    const db = await connectTo(cluster.clientUrls);
    const run = new Run(cluster, db, new Prng(seed).fork(source), s3?.url ?? join(cluster.root, "backup"));
    const samples = await run.sample();
    for (const member of cluster.members) await member.kill();
    const { snapshots, segments, ranges } = await readCatalog(run.dir);
    console.log(
      `${source}: ${ranges.at(-1)?.last} revisions, ${snapshots.length} snapshots, ${segments.length} segments`,
    );
    const queue = samples.entries();
    const worker = async (): Promise<void> => {
      for (const [i, sample] of queue) await checkRestore(run.dir, sample, i % CLUSTER_EVERY === 0 ? 3 : 1);
    };
    await Promise.all([worker(), worker()]);
    console.log(
      `${source}: ${samples.length} restores equal the reads at their revisions, after ${kills} leader kills`,
    );
  } finally {
    await Promise.all([cluster.stop(), s3?.stop()]);
  }
}

console.log(`seed=${seed}`);
for (const source of values.sources.split(",")) await trial(source);
