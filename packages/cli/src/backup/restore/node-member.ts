/**
 * Creates a member's data directory from a backup: a restored snapshot, with the rows of the later changes appended as
 * the old cluster had them. No index of keys is built, so the memory does not depend on the size of the data.
 */
import { type ChangeEvent, formatTime } from "@quorate/backup";
import { type Backend, formatBytes } from "@quorate/base";
import { leaseKey } from "@quorate/machine";
import { encodeRevision, type Revision } from "@quorate/mvcc";
import { decodeLease, encodeKeyValue, encodeLease, newKeyValue } from "@quorate/proto";
import type { Output } from "../../ctl/output.ts";
import type { RestoreRequest } from "../../snapshot/command.ts";
import type { Replay } from "../../snapshot/node-replay.ts";
import { checkDirs, describeMember, restoreSnapshot } from "../../snapshot/node-restore.ts";
import { type Source, UNKNOWN_TTL_SECONDS } from "./node-source.ts";

const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;
/** The changes are compressed, so only a bound of their size is known. It costs address space, not memory. */
const MAX_DEFLATE_RATIO = 1032;
const MAX_CHANGE_BYTES = 256 * 1024 ** 3;

export async function restoreMember(source: Source, given: RestoreRequest, out: Output): Promise<void> {
  const { snapshot, revision: saved } = source.plan;
  const { dataDir, cluster } = given;
  checkDirs(given);
  if (!given.skipHashCheck) await source.checkSnapshot();
  // Members with different data must not form a cluster. With this token they get different cluster ids.
  const initialClusterToken = [cluster.initialClusterToken, snapshot.name, saved, given.bumpRevision].join("/");
  const { plan, revision, sizeBytes } = await restoreSnapshot(
    { ...given, file: source.snapshotFile, skipHashCheck: true, cluster: { ...cluster, initialClusterToken } },
    { report: (what, done, total) => source.report(what, done, total), say: (line) => out.note(line) },
    replayOf(source),
  );
  const bumped = revision === saved ? "" : `, raised to ${revision},`;
  out.result(
    { dataDir, revision, savedRevision: saved, snapshot: snapshot.name, memberId: plan.id, clusterId: plan.clusterId },
    `Restored revision ${saved}${bumped} to ${dataDir}: ${describeMember(plan)}.`,
  );
  out.note(`Users and roles are as of the snapshot of ${formatTime(snapshot.timeMs)}. Leases start their TTL again.`);
  if (plan.members.length > 1) out.note(`Restore every other member with --revision ${saved}.`);
  if (sizeBytes > DEFAULT_QUOTA_BYTES)
    out.note(`With its history the database has ${formatBytes(sizeBytes)}: set --quota-backend-bytes above that.`);
}

function replayOf(source: Source): Replay {
  return {
    bytes: Math.min(MAX_CHANGE_BYTES, MAX_DEFLATE_RATIO * source.changeBytes),
    async run(backend, pace) {
      for await (const block of source.changes()) {
        for (const { revision: main, events } of block)
          for (const [sub, event] of events.entries()) putRow(backend, { main, sub }, event);
        await pace();
      }
      return source.plan.revision;
    },
  };
}

function putRow(backend: Backend, at: Revision, event: ChangeEvent): void {
  const isDelete = event.type === "delete";
  const kv = isDelete ? newKeyValue({ key: event.key }) : event.kv;
  backend.put("key", encodeRevision(at, isDelete), encodeKeyValue(kv));
  if (!isDelete && kv.lease !== 0n) putLease(backend, kv.lease, event.ttl);
}

/** Without its lease a key would never expire. A lease that was revoked later stays without keys until it expires. */
function putLease(backend: Backend, ID: bigint, ttl: number | undefined): void {
  const key = leaseKey(ID);
  const row = backend.get("lease", key);
  if (row !== undefined && (ttl === undefined || ttl === decodeLease(row).TTL)) return;
  backend.put("lease", key, encodeLease({ ID, TTL: ttl ?? UNKNOWN_TTL_SECONDS, RemainingTTL: 0 }));
}
