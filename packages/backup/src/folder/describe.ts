/** Describes the histories of a location for an operator who must choose one. */
import { idToHex } from "@quorate/base";
import type { Catalog } from "./catalog.ts";
import { formatTime } from "./time.ts";

/**
 * Describes each history. It includes the history ID that members log, which may be the only visible difference between
 * a test restore and production.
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

/** Explains that several histories are current. The remedy precedes the list, because peers truncate long messages. */
export function describeDoubt(current: readonly Catalog[], remedy: string): string {
  return `the backup is in doubt, because several clusters have written to it; ${remedy}. The series are ${describeCurrent(current)}`;
}
