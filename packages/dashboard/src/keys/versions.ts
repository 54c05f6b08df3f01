/**
 * Reads the past versions of a key, newest first. To find the previous version, it reads the key at the revision before
 * the key's mod revision. That takes one lookup, whatever the size of the store, but works only back to the key's
 * creation. Versions from before a deletion can be found only by watching the store's old revisions.
 */
import { bytesFromLatin1, hasCode } from "@quorate/base";
import { type Entry, type Keyspace, readHistory } from "@quorate/client";
import type { Key } from "./intervals.ts";

/** `entry` is undefined for a deletion. */
export type Version = { readonly revision: number; readonly entry: Entry | undefined };

/**
 * Says what precedes the oldest version that was read:
 * - "more": further versions.
 * - "created": the key's creation. A search may find versions from before an earlier deletion.
 * - "compacted": only compacted revisions.
 * - "nothing": the key was never written before.
 * - "unknown": the search has found nothing older, but is unconfirmed.
 */
export type Before = "more" | "created" | "compacted" | "nothing" | "unknown";

export type Versions = {
  readonly versions: readonly Version[];
  readonly before: Before;
  /** The search is not known to have reached its last revision, so versions may be missing. */
  readonly isUnconfirmed?: boolean;
};

export const UNCONFIRMED =
  "The search may be incomplete, because the member does not report when it has sent everything.";

const PAGE_VERSIONS = 20;
const PAGE_BYTES = 4 * 1024 * 1024;
/**
 * Old versions are found with a watch, which has no end marker at etcd's JSON gateway. There, the search ends
 * unconfirmed when the watch has been silent for this long, plus extra time if there are many revisions.
 */
const SEARCH_MS = 2_000;
const REVISIONS_PER_MS = 50;
const MAX_SEARCH_MS = 30_000;
/** A search fails if its watch cannot be started or resumed within this time. */
const OUTAGE_MS = 10_000;

/** Returns the time limits of a watch over `revisions` revisions. */
export function searchLimits(revisions: number): { readonly timeoutMs: number; readonly silenceMs: number } {
  return { timeoutMs: OUTAGE_MS, silenceMs: Math.min(SEARCH_MS + revisions / REVISIONS_PER_MS, MAX_SEARCH_MS) };
}

export function versionOf(entry: Entry): Version {
  return { revision: entry.modRevision, entry };
}

/** A page of the versions before `entry`. */
export async function versionsBefore(db: Keyspace, entry: Entry, signal: AbortSignal): Promise<Versions> {
  const versions: Version[] = [];
  let oldest = entry;
  for (let bytes = 0; oldest.version > 1; bytes += oldest.value.length) {
    if (versions.length === PAGE_VERSIONS || bytes > PAGE_BYTES) return { versions, before: "more" };
    try {
      const older = await db.get(entry.keyBytes, { revision: oldest.modRevision - 1, serializable: true, signal });
      // The previous version is missing only if one transaction wrote the key twice.
      if (older === undefined) break;
      oldest = older;
      versions.push(versionOf(oldest));
    } catch (error) {
      if (hasCode(error, "Compacted")) return { versions, before: "compacted" };
      throw error;
    }
  }
  return { versions, before: "created" };
}

/** Finds the last deletion of a key at or before revision `to`. Returns that deletion and a page of older versions. */
export async function searchVersions(db: Keyspace, key: Key, to: number, signal: AbortSignal): Promise<Versions> {
  let last: Version[] = [];
  let isCompacted = false;
  const add = (version: Version): void => {
    last = [version, ...last.slice(0, 1)];
  };
  const isComplete = await readHistory(db, {
    range: { key: bytesFromLatin1(key) },
    from: 1,
    to,
    ...searchLimits(to),
    signal,
    async onCompacted(_, kept) {
      isCompacted = true;
      for await (const entry of kept) if (entry.modRevision <= to) add(versionOf(entry));
    },
    onEvents(events) {
      for (const event of events) add({ revision: event.modRevision, entry: event.type === "put" ? event : undefined });
    },
  });
  signal.throwIfAborted();
  const oldest = last.at(-1)?.entry;
  const isUnconfirmed = !isComplete;
  if (oldest === undefined)
    return { versions: last, before: isUnconfirmed ? "unknown" : isCompacted ? "compacted" : "nothing", isUnconfirmed };
  const { versions, before } = await versionsBefore(db, oldest, signal);
  return { versions: [...last, ...versions], before, isUnconfirmed };
}
