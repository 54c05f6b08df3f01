/** Describes the histories of a location for an operator who must choose one. */
import { idToHex } from "@quorate/base";
import type { Catalog } from "./catalog.ts";
import { formatTime } from "./time.ts";

/** The history ID is the one that the members log, and tells a drill from production if all else is equal. */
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

/** The remedy comes first, because a member shortens a long message of its peer. */
export function describeDoubt(current: readonly Catalog[], remedy: string): string {
  return `the backup is in doubt, because several clusters have written to it; ${remedy}. The series are ${describeCurrent(current)}`;
}
