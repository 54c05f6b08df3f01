/** What a backup restores, computed in memory, and what the cluster says for the same revision. */
import { join } from "node:path";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { Client } from "@quorate/client";
import { isTombstone } from "@quorate/mvcc";
import { decodeKeyValue, type KeyValue } from "@quorate/proto";
import { BboltImage, openFileSource } from "@quorate/storage";
import { planRestore } from "../folder/catalog.ts";
import { readCatalog } from "../folder/node-catalog.ts";
import { readChanges } from "../folder/node-read.ts";
import { checkSnapshot } from "../folder/node-snapshot-file.ts";

/** One sorted line for each key. */
export async function restoredKeys(dir: string, revision: number): Promise<string[]> {
  const plan = planRestore(await readCatalog(dir), revision);
  await checkSnapshot(dir, plan.snapshot);
  const keys = new Map<string, string>();
  const source = openFileSource(join(dir, plan.snapshot.name));
  for (const row of new BboltImage(source).bucket(bytesFromLatin1("key"))?.pairs() ?? []) {
    const kv = decodeKeyValue(row.value);
    if (isTombstone(row.key)) keys.delete(latin1FromBytes(kv.key));
    else keys.set(latin1FromBytes(kv.key), lineOf(kv));
  }
  source.close();
  for await (const changes of readChanges(plan))
    for (const event of changes.flatMap(({ events }) => events))
      if (event.type === "put") keys.set(latin1FromBytes(event.kv.key), lineOf(event.kv));
      else keys.delete(latin1FromBytes(event.key));
  return [...keys.values()].sort();
}

export async function clusterKeys(db: Client, revision: number): Promise<string[]> {
  const { entries } = await db.range({ prefix: "", revision });
  return entries.map((entry) => lineOf({ ...entry, key: entry.keyBytes, lease: entry.lease ?? 0n })).sort();
}

function lineOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): string {
  return `${latin1FromBytes(key)}=${latin1FromBytes(value)} ${createRevision} ${modRevision} ${version} ${lease}`;
}
