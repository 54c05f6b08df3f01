/**
 * A backup location can hold several histories, each a series of files from one cluster. This file describes them for
 * an operator who must choose which history to restore.
 */
import { idToHex } from "@quorate/base";
import type { Catalog } from "./catalog.ts";
import { formatTime } from "./time.ts";

/**
 * Describes each series of backup files for an error message. The text includes the history ID that members print in
 * their logs, because that ID may be the only visible difference between a test restore and production.
 */
export function describeCurrent(current: readonly Catalog[]): string {
  const describe = ({ history, historyId, lineage, lastRevision, answeredMs }: Catalog): string => {
    const facts = [
      historyId && `history ID ${idToHex(historyId)}`,
      lineage?.parent && `from ${lineage.parent}`,
      `revision ${lastRevision}`,
      answeredMs && `last seen ${formatTime(answeredMs)}`,
    ];
    return `${history} (${facts.filter(Boolean).join(", ")})`;
  };
  return current.map(describe).join(" and ");
}

/**
 * Returns the message for a backup location to which several clusters have written. The remedy comes before the list of
 * their backups, because a member truncates long messages that it receives from a peer.
 */
export function describeDoubt(current: readonly Catalog[], remedy: string): string {
  return `the backup is in doubt, because several clusters have written to it; ${remedy}. The series are ${describeCurrent(current)}`;
}
