/** A backup may have saved a put without the TTL of its lease. This file searches the rest of the backup for it. */
import { BackupError } from "@quorate/backup";
import { decodeLease } from "@quorate/proto";
import { Failure } from "../../ctl/failure.ts";
import { bucketRows } from "./node-rows.ts";
import type { Source } from "./node-source.ts";

/**
 * Looks for the granted TTLs of `leases`, first in the puts up to the backup's next snapshot, and then in that
 * snapshot. A lease's granted TTL never changes, so a record from after the restored revision is just as good.
 */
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

/** The search reads files that the restore itself does not need, so damage in them must not fail the restore. */
function ignoreDamage(error: unknown): void {
  if (!(error instanceof BackupError || error instanceof Failure)) throw error;
}
