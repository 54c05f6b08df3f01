/** Finds the commit index with which a stored log starts. */
import { type Entry, EntryType, type HardState } from "@quorate/proto";

type StoredLog = { readonly hardState: HardState; readonly entries: readonly Entry[] };

/**
 * Returns the commit index according to the WAL, with a correction for a cluster that was just bootstrapped.
 *
 * A bootstrap appends and commits the entries that add the founding members, all in one write. But the WAL caps the
 * commit index at its last synced entry, so it stores those entries as uncommitted. If all members then crashed before
 * the first election, none would apply the entries. No member would know the voters, so none would ever campaign.
 *
 * The stored term identifies this case. Only the bootstrap uses term 1, and the WAL writes the term after the entries.
 * So a stored term of 1 proves that the bootstrap entries are complete, and this function counts them as committed.
 */
export function commitInLog({ hardState, entries }: StoredLog): number {
  const isBootstrap = hardState.term === 1 && entries.every(({ type }) => type === EntryType.EntryConfChange);
  return (isBootstrap ? entries.at(-1)?.index : undefined) ?? hardState.commit;
}
