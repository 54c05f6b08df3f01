/** Finds what the everyday rows need of the disk, and which rows this machine cannot measure. */
import { buildSlowSync, type Wrapper } from "@quorate/harness";
import { findDeviceStats } from "../block-device.ts";
import { type RowName, rowsNamed } from "../rows.ts";

const DEVICE_ROWS: readonly RowName[] = ["load-disk", "quiet-disk", "slow-load-disk", "slow-quiet-disk"];

/** A field is undefined if it is unavailable, or if no row needs it. */
export type Disk = { readonly statsFile: string | undefined; readonly slowSync: Wrapper | undefined };

export type Omission = { readonly rows: readonly RowName[]; readonly reason: string };

export function probeDisk(folder: string, wanted: ReadonlySet<RowName>): { disk: Disk; omissions: Omission[] } {
  const omissions: Omission[] = [];
  const statsFile = findDeviceStats(folder);
  const deviceRows = DEVICE_ROWS.filter((row) => wanted.has(row));
  if (statsFile === undefined && deviceRows.length > 0)
    omissions.push({ rows: deviceRows, reason: `found no block device for ${folder}; set TMPDIR to a folder on one` });
  const slowRows = rowsNamed("everyday-slow").filter((row) => wanted.has(row));
  const built = slowRows.length > 0 ? buildSlowSync(folder) : undefined;
  if (typeof built === "string") omissions.push({ rows: slowRows, reason: built });
  return { disk: { statsFile, slowSync: typeof built === "string" ? undefined : built }, omissions };
}
