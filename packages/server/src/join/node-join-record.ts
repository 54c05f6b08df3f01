/**
 * `member/joining.json` marks a join as unfinished. It exists from before the WAL is created until the member is a
 * voter or a ready replica. It distinguishes a learner of --join from a learner that an operator added. It also lists
 * the peers, which an empty backend does not know.
 */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { replaceFile } from "@quorate/files";
import { type ClusterMember, formatMember, parseMembers } from "@quorate/machine";
import type { DataDir } from "@quorate/storage";

export function writeJoinRecord(dir: DataDir, members: readonly ClusterMember[]): Promise<void> {
  return replaceFile(pathOf(dir), `[${members.map((member) => formatMember(member)).join(",")}]\n`, 0o600);
}

/** Returns the members at the time of the join, or undefined if there is no unfinished join. */
export function readJoinRecord(dir: DataDir): readonly ClusterMember[] | undefined {
  return existsSync(pathOf(dir)) ? (parseMembers(readFileSync(pathOf(dir), "utf8")) ?? []) : undefined;
}

export function removeJoinRecord(dir: DataDir): void {
  rmSync(pathOf(dir), { force: true });
}

function pathOf({ root }: DataDir): string {
  return `${root}/member/joining.json`;
}
