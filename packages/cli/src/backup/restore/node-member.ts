/**
 * Creates a member's data directory from a backup. It restores a snapshot, and adds a backend row for each later
 * change. It builds no key index, so its memory use does not depend on the size of the data.
 */
import { dirname, resolve } from "node:path";
import { formatTime, readSnapshotAuth } from "@quorate/backup";
import { platformOf } from "@quorate/base";
import { nearestExisting } from "@quorate/files";
import { AlarmType } from "@quorate/proto";
import { describeUnknownTtls } from "../../ctl/data/lease-notes.ts";
import type { Output } from "../../ctl/output.ts";
import { tempDirs } from "../../offline/node-temp-file.ts";
import type { RestoreRequest } from "../../snapshot/command.ts";
import { contentsOf } from "../../snapshot/contents.ts";
import { checkDirs, describeMember, type Restored, restoreSnapshot } from "../../snapshot/node-restore.ts";
import { shouldCompact } from "./history.ts";
import { type MemberOptions, type MemberReport, notesOf } from "./member-report.ts";
import { CurrentRows } from "./node-current-rows.ts";
import { MemberRows } from "./node-member-rows.ts";
import { bucketRows } from "./node-rows.ts";
import type { Source } from "./node-source.ts";

type Request = RestoreRequest & MemberOptions;
type Printer = Pick<Output, "note" | "result">;

export async function restoreMember(source: Source, request: Request, out: Printer): Promise<Restored> {
  checkDirs(request);
  const current = new CurrentRows([nearestExisting(request.dataDir), ...tempDirs()]);
  // Choose a directory for the temporary copy of the snapshot. The data directory must stay empty. On Linux the copy is
  // an unnamed file, so it can use the data directory without appearing in it. Other systems use the parent.
  const volume = nearestExisting(
    platformOf(process.platform).isLinux ? request.dataDir : dirname(resolve(request.dataDir)),
  );
  try {
    await source.fetch({ tempDirs: [volume, ...tempDirs()], skipHashCheck: request.skipHashCheck });
    const contents = contentsOf((bucket) => bucketRows(source.snapshotFile, bucket));
    const sizes = await current.read(source);
    const isCompacted = shouldCompact(sizes, {
      keepHistory: request.keepHistory,
      isMarkedCompacted: request.bumpRevision > 0,
      hadNoSpace: contents.alarms.includes(AlarmType.NOSPACE),
    });
    const rows = new MemberRows(source, { ...request, current, isCompacted, bytes: sizes.changeBytes });
    const restored = await createMember(source, request, rows, out);
    const { plan, peers, timeMs, seriesFlag } = source;
    const report = {
      plan,
      peers,
      timeMs,
      seriesFlag,
      contents,
      next: await readNext(source),
      sizes,
      isCompacted,
      options: request,
    };
    print(report, restored, [...rows.withoutTtl], out);
    return restored;
  } finally {
    current.close();
    source.close();
  }
}

function createMember(source: Source, request: Request, rows: MemberRows, out: Printer): Promise<Restored> {
  const { snapshot, revision } = source.plan;
  const { cluster, bumpRevision } = request;
  // Members that were restored with different data must not form a cluster. The cluster ID is derived from the cluster
  // token, so adding a description of the data to the token gives such members different cluster IDs.
  const data = [snapshot.name, revision, bumpRevision, ...(rows.writesAllKeys ? ["compacted"] : [])];
  const initialClusterToken = [cluster.initialClusterToken, ...data].join("/");
  return restoreSnapshot(
    {
      ...request,
      source: source.observation,
      file: source.snapshotFile,
      skipHashCheck: true,
      cluster: { ...cluster, initialClusterToken },
    },
    { report: (what, done, total) => source.report(what, done, total), say: (line) => out.note(line) },
    rows,
  );
}

function print(
  report: MemberReport & { readonly options: Request },
  { plan, revision, sizeBytes }: Restored,
  leasesWithoutTtl: readonly bigint[],
  out: Printer,
): void {
  const { snapshot, revision: saved } = report.plan;
  const { dataDir, unknownTtl } = report.options;
  const bumped = revision === saved ? "" : `, raised to ${revision},`;
  out.result(
    {
      dataDir,
      revision,
      savedRevision: saved,
      snapshot: snapshot.name,
      memberId: plan.id,
      clusterId: plan.clusterId,
      authEnabled: report.contents.isAuthEnabled,
      usersAsOf: formatTime(snapshot.timeMs),
      sizeBytes,
      compactRevision: bumped !== "" || report.isCompacted ? revision : report.contents.compactRevision,
      unknownTtls: leasesWithoutTtl.length,
    },
    `Restored revision ${saved}${bumped} to ${dataDir}: ${describeMember(plan)}.`,
  );
  for (const note of notesOf(report, { sizeBytes, members: plan.members.length })) out.note(note);
  if (leasesWithoutTtl.length > 0) out.note(describeUnknownTtls(leasesWithoutTtl, unknownTtl));
}

/** Reads the auth state of the next snapshot. Errors are ignored, because the restore does not need that file. */
async function readNext({ plan, nextSnapshot: snapshot }: Source): Promise<MemberReport["next"]> {
  const auth = snapshot && (await readSnapshotAuth(plan.access.store, snapshot).catch(() => undefined));
  return snapshot && { snapshot, auth };
}
