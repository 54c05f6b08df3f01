/** The reads with which a backup observes its cluster, and the checks that the cluster is still the same one. */
import { hasCode, idToHex } from "@quorate/base";
import type { Client } from "@quorate/client";
import { KVService, newRangeRequest } from "@quorate/proto";
import { BackupError } from "../errors.ts";
import type { Mark } from "../folder/block.ts";

/** `clusterId` is 0 if a proxy has left it out. */
export type Probe = Mark & { readonly clusterId: bigint };

/** Only the header of the response matters. */
const ANY_KEY = Uint8Array.of(0);

export async function probe(client: Client, signal: AbortSignal): Promise<Probe> {
  const sentMs = Date.now();
  const { header } = await client.call(KVService.range, newRangeRequest({ key: ANY_KEY, countOnly: true }), { signal });
  return { revision: header?.revision ?? 0, clusterId: header?.clusterId ?? 0n, sentMs, receivedMs: Date.now() };
}

/** Whether the cluster has been compacted to a later revision than this one. */
export async function isCompacted(client: Client, revision: number, signal: AbortSignal): Promise<boolean> {
  try {
    await client.count({ key: ANY_KEY, revision, signal });
    return false;
  } catch (error) {
    if (hasCode(error, "Compacted")) return true;
    throw error;
  }
}

/** What the folder had when a probe was sent. */
export type Saved = { readonly dir: string; readonly clusterId: bigint; readonly revision: number };

/** @throws BackupError `OtherHistory` */
export function checkProbe({ clusterId, revision }: Probe, saved: Saved): void {
  if (clusterId !== 0n && saved.clusterId !== 0n && clusterId !== saved.clusterId)
    throw otherHistory(saved.dir, `the cluster's id is ${idToHex(clusterId)}, not ${idToHex(saved.clusterId)}`);
  if (revision < saved.revision)
    throw otherHistory(saved.dir, `the cluster is at revision ${revision}, but ${saved.revision} has been saved`);
}

export function otherHistory(dir: string, evidence: string): BackupError {
  const advice =
    "If it was restored or replaced, move that folder aside or use a new one. Otherwise check the endpoints.";
  return new BackupError("OtherHistory", `${dir} holds the history of another cluster: ${evidence}\n${advice}`);
}
