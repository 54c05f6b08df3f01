/**
 * Finds deleted keys, newest first. Only a watch reports deletions, and it reports the oldest first. So the search
 * watches one window of revisions at a time, and each window is older and larger than the previous window.
 *
 * At etcd's JSON gateway, only an event shows how far a watch has come. That is why the watch also asks for puts. If it
 * falls silent before the end of its window, the search continues with the next window, but is unconfirmed.
 */
import { bytesFromLatin1 } from "@quorate/base";
import { type Entry, isOwnContender, type Keyspace, readHistory, type WatchEvent } from "@quorate/client";
import { clip, compareKeys, type Interval, type Key, keyOf, only, rangeOf, under } from "../intervals.ts";
import { mapFew, type Reader } from "../reader.ts";
import { searchLimits } from "../versions.ts";
import { indexOfPart, MAX_MATCHES, type Query } from "./search.ts";

export type Deletion = { readonly key: Key; readonly revision: number };

/**
 * `mark` is set if nobody would own the restored key: its lease has ended, or it has the name of a lock or an election
 * that its owner has released. Such a key could block a lock, or announce a service that is gone.
 */
export type DeletedKey = Deletion & { readonly mark: "leaseEnded" | "released" | undefined };

export type DeletedSearch = {
  /** The latest deletion of each matching key. Keys that exist again are left out. */
  readonly matches: readonly DeletedKey[];
  /** The store's revision when the search began. */
  readonly latest: number;
  /** The revision and key at which the search continues. Undefined when the search is complete. */
  readonly next: Deletion | undefined;
  /** The revision of the last compaction, once the search has reached it. */
  readonly compacted: number | undefined;
  /** A watch is not known to have reached the end of its window, so keys may be missing. */
  readonly isUnconfirmed: boolean;
};

/** The first revision that can contain a change. Revision 1 is the empty store. */
const FIRST_REVISION = 2;
const WINDOW = { first: 1_000, growth: 4 } as const;

/** Yields the state of the search after each window of revisions. Pass `last` to resume an earlier search. */
export async function* searchDeleted(
  reader: Reader,
  query: Query,
  last?: DeletedSearch,
): AsyncGenerator<DeletedSearch, void> {
  let search = last ?? (await firstSearch(reader));
  yield search;
  while (search.next !== undefined && search.matches.length < MAX_MATCHES) {
    const { matches, latest, next } = search;
    const size = Math.max(WINDOW.first, (latest - next.revision) * WINDOW.growth);
    const from = Math.max(FIRST_REVISION, next.revision - size + 1);
    const listed = new Set(matches.map(({ key }) => key));
    const isWanted = (key: Key): boolean => !listed.has(key) && indexOfPart(key, query.part) >= 0;
    const newest = new NewestDeletions(next, MAX_MATCHES - matches.length, isWanted);
    const window = { from, to: next.revision, latest };
    const { compacted, isComplete } = await readWindow(reader, under(query.prefix), window, newest);
    const { deletions, omitted } = newest.finish();
    const counts = await reader.counts(deletions.map(({ key }) => only(key)));
    const isOldest = compacted !== undefined || from === FIRST_REVISION;
    search = {
      matches: [
        ...matches,
        ...(await marked(
          reader,
          deletions.filter((_, i) => counts[i] === 0),
        )),
      ],
      latest,
      next: omitted ?? (isOldest ? undefined : { key: "", revision: from - 1 }),
      compacted,
      isUnconfirmed: search.isUnconfirmed || !isComplete,
    };
    yield search;
  }
}

/**
 * Reads the key as it was just before its deletion.
 * @throws ClientError `Compacted` if that revision no longer exists.
 */
export async function entryBefore(db: Keyspace, { key, revision }: Deletion, signal?: AbortSignal): Promise<Entry> {
  const entry = await db.get(bytesFromLatin1(key), { revision: revision - 1, serializable: true, signal });
  if (entry !== undefined) return entry;
  throw new Error(`the key did not exist at revision ${revision - 1}; search again`);
}

async function marked(reader: Reader, deletions: readonly Deletion[]): Promise<DeletedKey[]> {
  const { db, signal } = reader;
  const leases = await reader.pastLeases(
    deletions.map(({ key, revision }) => ({ ...only(key), revision: revision - 1 })),
  );
  const distinct = [...new Set(leases.flatMap((lease) => lease ?? []))];
  const live = new Set(await mapFew(distinct, async (lease) => (await db.leases.get(lease, { signal }))?.lease));
  const markOf = (key: Key, lease: bigint | undefined): DeletedKey["mark"] => {
    if (lease === undefined) return undefined;
    if (!live.has(lease)) return "leaseEnded";
    return isOwnContender(bytesFromLatin1(key), lease) ? "released" : undefined;
  };
  return deletions.map((one, i) => ({ ...one, mark: markOf(one.key, leases[i]) }));
}

/** Reads the current revision linearizably, so that the search covers every acknowledged deletion. */
async function firstSearch({ db, readable, signal }: Reader): Promise<DeletedSearch> {
  const { revision } = await db.range({ ...rangeOf(only(readable[0]!.from)), keysOnly: true, signal });
  return { matches: [], latest: revision, next: { key: "", revision }, compacted: undefined, isUnconfirmed: false };
}

/**
 * Watches the revisions in [from, to], and adds their events to `newest`. If some of these revisions have been
 * compacted, the result has the revision of the compaction.
 */
async function readWindow(
  reader: Reader,
  keys: Interval,
  { from, to, latest }: { readonly from: number; readonly to: number; readonly latest: number },
  newest: NewestDeletions,
): Promise<{ readonly compacted: number | undefined; readonly isComplete: boolean }> {
  const { db, readable, signal } = reader;
  let compacted: number | undefined;
  const reached = await mapFew(clip(readable, keys), (interval) =>
    readHistory(db, {
      // A deleted key is read at the revision before its deletion, so that revision must not have been compacted.
      from: from - 1,
      to,
      range: rangeOf(interval),
      ...searchLimits(latest - from),
      signal,
      async onCompacted(revision) {
        compacted = revision;
      },
      onEvents: (events) => newest.add(events.filter(({ modRevision }) => modRevision >= from)),
    }),
  );
  signal.throwIfAborted();
  return { compacted, isComplete: !reached.includes(false) };
}

/** The order of the list: newest first, and then by key. */
function compareDeletions(a: Deletion, b: Deletion): number {
  return b.revision - a.revision || compareKeys(a.key, b.key);
}

/**
 * Collects up to `size` deletions, newest first, beginning at the position `start`. The events of different keys may
 * arrive in any order.
 */
class NewestDeletions {
  readonly #start: Deletion;
  readonly #size: number;
  readonly #isWanted: (key: Key) => boolean;
  readonly #byKey = new Map<Key, Deletion>();
  /** The newest deletion that was dropped because the list was full. The search can resume there. */
  #omitted: Deletion | undefined;

  constructor(start: Deletion, size: number, isWanted: (key: Key) => boolean) {
    this.#start = start;
    this.#size = size;
    this.#isWanted = isWanted;
  }

  add(events: readonly WatchEvent[]): void {
    for (const event of events) {
      const deletion = { key: keyOf(event), revision: event.modRevision };
      this.#byKey.delete(deletion.key);
      if (event.type === "put" || compareDeletions(deletion, this.#start) < 0 || !this.#isWanted(deletion.key))
        continue;
      this.#byKey.set(deletion.key, deletion);
      if (this.#byKey.size > this.#size + MAX_MATCHES) this.finish();
    }
  }

  /** Trims the list to `size` deletions. The list is complete up to `omitted`, where the search can resume. */
  finish(): { readonly deletions: Deletion[]; readonly omitted: Deletion | undefined } {
    const before = this.#omitted;
    const sorted = [...this.#byKey.values()]
      .filter((one) => before === undefined || compareDeletions(one, before) < 0)
      .sort(compareDeletions);
    this.#omitted = sorted[this.#size] ?? before;
    const deletions = sorted.slice(0, this.#size);
    this.#byKey.clear();
    for (const one of deletions) this.#byKey.set(one.key, one);
    return { deletions, omitted: this.#omitted };
  }
}
