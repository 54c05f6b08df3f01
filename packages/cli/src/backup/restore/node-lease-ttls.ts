/** Searches a backup for the TTLs of leases whose puts were saved without one, and reports those that it lacks. */
import { BackupError } from "@quorate/backup";
import { idToHex } from "@quorate/base";
import { decodeLease } from "@quorate/proto";
import { Failure } from "../../ctl/failure.ts";
import { counted } from "../../ctl/text.ts";
import { bucketRows } from "./node-rows.ts";
import type { Source } from "./node-source.ts";

/** The default of --unknown-ttl. Most such leases were short: they had ended before the backup could ask. */
export const UNKNOWN_TTL_SECONDS = 60;
const LISTED_LEASES = 10;

/** A lease's TTL never changes, so any put up to the next snapshot may have it, and so may that snapshot. */
export async function findTtls(source: Source, leases: ReadonlySet<bigint>): Promise<Map<bigint, number>> {
  const found = new Map<bigint, number>();
  const add = (lease: bigint, ttl: number | undefined): void => {
    if (ttl !== undefined && leases.has(lease) && !found.has(lease)) found.set(lease, ttl);
  };
  const searchChanges = async (): Promise<void> => {
    for await (const block of source.changesToNextSnapshot()) {
      for (const { events } of block)
        for (const event of events) if (event.type === "put") add(event.kv.lease, event.ttl);
      if (found.size === leases.size) return;
    }
  };
  const searchSnapshot = async (): Promise<void> => {
    const next = source.nextSnapshot;
    if (next === undefined) return;
    const file = await source.fetchOther(next);
    try {
      for (const { value } of bucketRows(file.path, "lease")) {
        const { ID, TTL } = decodeLease(value);
        add(ID, TTL);
      }
    } finally {
      file.close();
    }
  };
  for (const search of [searchChanges, searchSnapshot])
    if (found.size < leases.size) await search().catch(ignoreDamage);
  return found;
}

/** The restore does not need later files. */
function ignoreDamage(error: unknown): void {
  if (!(error instanceof BackupError || error instanceof Failure)) throw error;
}

export function describeUnknownTtls(leases: readonly bigint[], ttl: number): string {
  const ids = leases.slice(0, LISTED_LEASES).map((id) => idToHex(BigInt.asUintN(64, id)).padStart(16, "0"));
  return (
    `Warning: the backup lacks the TTL of ${counted(leases.length, "lease")} with keys: ` +
    `${ids.join(", ")}${leases.length > ids.length ? ", ..." : ""}. ` +
    `Unless renewed, their keys expire after ${ttl} s; --unknown-ttl sets that time.`
  );
}
