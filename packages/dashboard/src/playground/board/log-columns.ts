/**
 * Chooses the columns of the table of logs. Indexes that no member's log still has are collapsed, so the table stays
 * narrow even if a member is far behind.
 */
import type { MemberState } from "../model/state.ts";

/** A column of the table of logs. If `isGap`, it stands for all compacted entries since the previous column. */
export type LogColumn = { readonly index: number; readonly isGap: boolean };

export function logColumns(members: readonly Pick<MemberState, "compacted" | "entries">[]): LogColumn[] {
  const held = new Set(members.flatMap(({ entries }) => entries.map(({ index }) => index)));
  const snapshots = members.map(({ compacted }) => compacted).filter((index) => index > 0);
  return [...new Set([...held, ...snapshots])]
    .sort((a, b) => a - b)
    .map((index) => ({ index, isGap: !held.has(index) }));
}
