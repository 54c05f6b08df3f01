/**
 * Reads and writes `member/joining.json`, which marks a join as unfinished. The file is written before the WAL is
 * created. It is removed once the member is a voter, or a read replica that is ready.
 *
 * The file tells a restarted learner that it came from --join, and was not added by an operator. The file also lists
 * the peers, because the backend may not have a member list yet.
 */
import { readFileSync, rmSync } from "node:fs";
import { pathExists, replaceFile } from "@quorate/files";
import { type ClusterMember, formatMember, parseMembers } from "@quorate/machine";
import type { DataDir } from "@quorate/storage";

export function writeJoinRecord(dir: DataDir, members: readonly ClusterMember[]): Promise<void> {
  return replaceFile(pathOf(dir), `[${members.map((member) => formatMember(member)).join(",")}]\n`, 0o600);
}

export function hasJoinRecord(dir: DataDir): boolean {
  return pathExists(pathOf(dir));
}

/** Returns the members at the time of the join, or undefined if there is no unfinished join. */
export function readJoinRecord(dir: DataDir): readonly ClusterMember[] | undefined {
  return hasJoinRecord(dir) ? (parseMembers(readFileSync(pathOf(dir), "utf8")) ?? []) : undefined;
}

export function removeJoinRecord(dir: DataDir): void {
  rmSync(pathOf(dir), { force: true });
}

function pathOf({ root }: DataDir): string {
  return `${root}/member/joining.json`;
}
