/** Produces the keys and values ("rows") for a copy, a rename, an import or a restore, and the lines of an export. */
import { bytesFromLatin1, hasCode, latin1FromBytes } from "@quorate/base";
import { type Client, dumpRecordsOf, dumpRowsOf, type Entry, isOwnContender } from "@quorate/client";
import { type Deletion, entryBefore } from "../find/deleted.ts";
import { clip, type Interval, type Key, keyOf, only, rangeOf, under } from "../intervals.ts";
import { pagesOf } from "../pages.ts";
import type { Reader } from "../reader.ts";
import { savedLeaseOf } from "../restore.ts";
import type { Row, Skip } from "./writer.ts";

/** Replaces the prefix `from` of keys by `to`. */
export type Copy = { readonly kind: "copy" | "rename"; readonly from: Key; readonly to: Key };

/** The size of an export batch. It is small because each lease in a batch costs a request for its TTL. */
const EXPORTED_AT_ONCE = { keys: 128, bytes: 1024 * 1024 } as const;

/**
 * Returns the key ranges to copy. The target prefix may be inside the source prefix, as when `a/` is copied to `a/b/`.
 * The target's keys are then left out, so a copy is never copied again, even when a stopped job is rerun.
 */
export function sourceOf(readable: readonly Interval[], { from, to }: Copy): Interval[] {
  const [whole, target] = [under(from), under(to)];
  if (!to.startsWith(from)) return clip(readable, whole);
  return [
    { from: whole.from, to: target.from },
    { from: target.to, to: whole.to },
  ].flatMap((part) => clip(readable, part));
}

export function targetOf({ from, to }: Copy, key: Key): Key {
  return to + key.slice(from.length);
}

export async function* copiedRows(reader: Reader, copy: Copy): AsyncGenerator<Row | Skip, void> {
  for await (const { entries } of pagesOf(reader, sourceOf(reader.readable, copy), false))
    for (const entry of entries) yield copiedRow(entry, copy);
}

function copiedRow(entry: Entry, copy: Copy): Row | Skip {
  const { value, modRevision, lease } = entry;
  const key = keyOf(entry);
  // Moving a contender's key would take the lock from its holder, and a copy would block the lock of the new name.
  if (isOwnContender(entry.keyBytes, lease)) return { key, reason: "contender" };
  const target = targetOf(copy, key);
  if (target === "") return { key, reason: "emptyName" };
  // Skip a key if its new name would still have the source prefix. For example, copying a/b/ to a/ turns a/b/b/x into
  // a/b/x. That write could overwrite a key that has not been copied yet, and the new key could itself be copied.
  if (target.startsWith(copy.from) && !copy.to.startsWith(copy.from)) return { key, reason: "overlaps" };
  const source = { key, modRevision, isMoved: copy.kind === "rename" };
  const rename = source.isMoved ? JSON.stringify([copy.from, copy.to]) : undefined;
  return { key: target, value, lease: lease === undefined ? undefined : { id: lease, ttl: undefined, rename }, source };
}

export async function* importedRows(file: Blob, prefix: Key): AsyncGenerator<Row, void> {
  for await (const row of dumpRowsOf(chunksOf(file), bytesFromLatin1(prefix)))
    yield { ...row, key: latin1FromBytes(row.key) };
}

/** Yields the chunks of a file through a reader, because Safari does not support `for await` on a stream. */
async function* chunksOf(file: Blob): AsyncGenerator<Uint8Array, void> {
  const reader = file.stream().getReader();
  const read = () =>
    reader.read().catch((cause: unknown) => {
      throw new Error("the file cannot be read; if it has changed, choose it again", { cause });
    });
  for (let chunk = await read(); !chunk.done; chunk = await read()) yield chunk.value;
}

export async function* deletedRows(
  db: Client,
  deletions: readonly Deletion[],
  signal: AbortSignal,
): AsyncGenerator<Row | Skip, void> {
  for (const deletion of deletions) {
    const { key } = deletion;
    yield await entryBefore(db, deletion, signal).then(
      ({ value, lease }): Row => ({ key, value, lease: savedLeaseOf(db, lease) }),
      (error: unknown): Skip => {
        if (hasCode(error, "Compacted")) return { key, reason: "compacted" };
        throw error;
      },
    );
  }
}

/** The readable keys of a prefix as `quorate dump` writes them, all at one revision. */
export async function* exportedLines(reader: Reader, prefix: Key, isStripped: boolean): AsyncGenerator<string[], void> {
  const { db, readable, signal } = reader;
  const { revision } = await reader.range(only(readable[0]!.from), { keysOnly: true });
  const page: Entry[] = [];
  let bytes = 0;
  const takeLines = async (): Promise<string[]> => {
    bytes = 0;
    const records = await dumpRecordsOf(db, page.splice(0), isStripped ? prefix.length : 0);
    signal.throwIfAborted();
    return records.map((record) => `${JSON.stringify(record)}\n`);
  };
  for (const interval of clip(readable, under(prefix)))
    for await (const entry of db.list({ ...rangeOf(interval), revision, serializable: true, signal })) {
      bytes += entry.keyBytes.length + entry.value.length;
      if (page.push(entry) >= EXPORTED_AT_ONCE.keys || bytes >= EXPORTED_AT_ONCE.bytes) yield await takeLines();
    }
  yield await takeLines();
}
