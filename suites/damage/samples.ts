/** The data directories that `npm run suite -- damage` damages, in memory, each with what its member served. */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LabClient, LabMember } from "@quorate/harness";
import { LabCluster, putOp, stateOf, writeSome } from "@quorate/harness";
import { type KeyValue, KVService, MaintenanceService, newTxnRequest } from "@quorate/proto";
import type { FileContent } from "./damage-kinds.ts";

const BATCH = 100;
const ZEROS = Buffer.alloc(4096);

export type Served = { readonly data: string; readonly hash: unknown; readonly revision: number };
export type Sample = {
  readonly name: string;
  readonly files: ReadonlyMap<string, FileContent>;
  readonly served: Served;
};

/**
 * A store that is verified when it opens, and one that is verified in the background; each after SIGTERM and SIGKILL.
 */
export async function makeSamples(): Promise<Sample[]> {
  const cluster = await LabCluster.start({
    mode: "spawned",
    size: 1,
    flags: ["--bcrypt-cost=4", "--snapshot-count=50"],
  });
  try {
    const member = cluster.members[0]!;
    const samples: Sample[] = [];
    const stages = [
      { name: "small", from: 0, to: 1_500, end: () => member.stop() },
      { name: "large", from: 1_500, to: 13_000, end: () => member.stop() },
      { name: "killed", from: 13_000, to: 13_500, end: () => member.kill() },
    ];
    for (const [round, { name, from, to, end }] of stages.entries()) {
      if (!member.isRunning) await cluster.boot(member);
      await member.ready();
      await putKeys(member.client, from, to);
      await writeSome(member.client, round);
      // Waits for the backend's commit. Damage to the end of a log that is ahead of it cannot be told from a torn
      // write.
      await member.client.ok(MaintenanceService.hash, {});
      const served = await servedBy(member.client);
      await end();
      samples.push({ name, files: filesOf(member), served });
    }
    return samples;
  } finally {
    await cluster.stop();
  }
}

export async function servedBy(client: LabClient): Promise<Served> {
  const { kvs, hash, ...rest } = await stateOf(client);
  const data = createHash("sha256").update(JSON.stringify(rest, (_, v) => (typeof v === "bigint" ? `${v}` : v)));
  for (const { key, value, modRevision, createRevision, version, lease } of kvs as KeyValue[])
    data.update(key).update(value).update(`${modRevision} ${createRevision} ${version} ${lease}`);
  return { data: data.digest("hex"), hash, revision: Number(rest["revision"]) };
}

export function writeFiles(dir: string, files: Iterable<readonly [string, FileContent | undefined]>): void {
  for (const [name, content] of files) {
    const path = join(dir, name);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    if (content === undefined) continue;
    writeFileSync(path, content.bytes);
    truncateSync(path, content.size);
  }
}

/** Some values are on overflow pages. */
async function putKeys(client: LabClient, from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += BATCH) {
    const numbers = Array.from({ length: BATCH }, (_, i) => first + i);
    const success = numbers.map((n) => putOp(`/d/${n}`, `${n}`.padEnd(n % 100 === 7 ? 9_000 : 180, ".")));
    await client.ok(KVService.txn, newTxnRequest({ success }));
  }
}

function filesOf({ place: { dataDir } }: LabMember): Map<string, FileContent> {
  const files = new Map<string, FileContent>();
  for (const name of readdirSync(dataDir, { recursive: true, encoding: "utf8" }).sort().reverse()) {
    if (!statSync(join(dataDir, name)).isFile()) continue;
    const all = readFileSync(join(dataDir, name));
    let end = all.length;
    while (end >= ZEROS.length && all.subarray(end - ZEROS.length, end).equals(ZEROS)) end -= ZEROS.length;
    while (end > 0 && all[end - 1] === 0) end--;
    files.set(name, { bytes: new Uint8Array(all.subarray(0, end)), size: all.length });
  }
  return files;
}
