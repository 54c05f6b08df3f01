/** Which indexes the table of logs shows, so that it stays narrow when the members are far apart. */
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
