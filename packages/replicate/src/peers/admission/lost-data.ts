/**
 * Detects that a replica has started on a wiped storage, or on an old copy of its storage. Such a replica must not
 * vote. Every storage has a random id, which the peers save and share with each other, so a wipe shows as a new id.
 */
import { checkLogRegression, parseProgressReport } from "@quorate/raftkit";
import type { SizedLog } from "../../loop/sized-log.ts";
import { type Members, votersOf } from "../../members.ts";
import type { PeerRecord, PeerStatus } from "../status.ts";

export type LogHolder = {
  readonly id: bigint;
  readonly log: SizedLog;
  readonly members: () => Members;
  readonly appliedIndex: () => number;
};

/** Returns true if a replica began with an empty storage, although `record` shows that it had another before. */
export function isWiped(
  { disk, startedEmpty }: Pick<PeerStatus, "disk" | "startedEmpty">,
  record: PeerRecord | undefined,
): boolean {
  return startedEmpty && (record?.disk ?? disk) !== disk;
}

/**
 * Describes what is missing if this replica was started on an old copy of its storage. A peer reports in `text` the
 * votes and acknowledgements that this replica sent, and the storage must still reflect them.
 */
export function missingFromLog(self: LogHolder, peer: bigint, text: string): string | undefined {
  const { id, log, members } = self;
  const report = parseProgressReport(text);
  if (report === undefined) return undefined;
  const { term, vote } = log.initialState().hardState;
  const own = { id, term, vote, lastIndex: log.lastIndex(), voters: votersOf(members()) };
  // `ledCommit` is the highest commit index that this replica sent as leader. Its own log may lack that entry only if
  // a quorum of the other voters has it. That rule needs the voters of that time, so skip the check if the voters
  // may have changed since.
  const ledCommit = report.ledCommit > own.lastIndex && mayHaveOtherVoters(self) ? 0 : report.ledCommit;
  return checkLogRegression(own, new Map([[peer, { ...report, ledCommit }]]), String);
}

/**
 * Returns true if the log may have unapplied membership changes. A crash can lose the latest commit index, because
 * that index is not synced to disk. A change that was applied before the crash may therefore be unapplied now.
 */
export function mayHaveOtherVoters({ log, appliedIndex }: LogHolder): boolean {
  return appliedIndex() + 1 < log.firstIndex() || log.hasChangeAfter(appliedIndex());
}
