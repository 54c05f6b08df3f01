/** What a backup restores, computed in memory, and what the cluster says for the same revision. */
import { tmpdir } from "node:os";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { Client } from "@quorate/client";
import { isTombstone } from "@quorate/mvcc";
import { decodeKeyValue, type KeyValue } from "@quorate/proto";
import { BboltImage, openFileSource } from "@quorate/storage";
import { planRestore } from "../folder/catalog.ts";
import { chooseHistory, openBackups, type ReadOptions } from "../folder/node-histories.ts";
import { readChanges } from "../folder/node-read.ts";
import { fetchSnapshot } from "../folder/node-snapshot-file.ts";

/** One sorted line for each key. */
export async function restoredKeys(
  dir: string,
  revision: number,
  options: ReadOptions & { readonly history?: string } = {},
): Promise<string[]> {
  const plan = planRestore(chooseHistory(dir, await openBackups(dir, options), options.history), revision);
  const file = await fetchSnapshot(plan.access, plan.snapshot, { tempDirs: [tmpdir()] });
  const keys = new Map<string, string>();
  const source = openFileSource(file.path);
  for (const row of new BboltImage(source).bucket(bytesFromLatin1("key"))?.pairs() ?? []) {
    const kv = decodeKeyValue(row.value);
    if (isTombstone(row.key)) keys.delete(latin1FromBytes(kv.key));
    else keys.set(latin1FromBytes(kv.key), lineOf(kv));
  }
  source.close();
  file.close();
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
