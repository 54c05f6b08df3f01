/** Changes, blocks and catalogs for tests. */
import { bytesFromLatin1 } from "@quorate/base";
import { newKeyValue } from "@quorate/proto";
import { type Block, type Change, fingerprintOf, type Mark } from "../folder/block.ts";
import { type Catalog, catalogOf } from "../folder/catalog.ts";
import { FolderStore } from "../store/node-folder-store.ts";

export function changeAt(revision: number, receivedMs: number): Change {
  const [key, value] = [bytesFromLatin1(`k\xff${revision}`), bytesFromLatin1("v".repeat(revision))];
  const kv = newKeyValue({ key, value, createRevision: revision, modRevision: revision, version: 1, lease: -7n });
  const events = [
    { type: "put", kv, ttl: 60 },
    { type: "delete", key: bytesFromLatin1(`k\xff${revision - 1}`) },
  ] as const;
  return { revision, receivedMs, events };
}

/** A read that took 10 ms. */
export function markAt(revision: number, sentMs: number): Mark {
  return { revision, sentMs, receivedMs: sentMs + 10 };
}

/** The revisions after `after` up to `last`, and a mark of `last`. */
export function blockOf(after: number, last: number, timeMs: number): Block {
  const changes = Array.from({ length: last - after }, (_, i) => changeAt(after + 1 + i, timeMs));
  return { after, fingerprint: fingerprintOf(changeAt(last, 0)), changes, marks: [markAt(last, timeMs)] };
}

/**
 * Builds a catalog from names such as `s5` (a snapshot), `c5-9` (changes) and `g9-12` (a gap). Revision N is dated at N
 * seconds.
 */
export function catalogWith(names: string): Catalog {
  const files = names.split(" ").map((name, sequence) => {
    const [after = 0, last = after] = name.slice(1).split("-").map(Number);
    const times = { fromMs: after * 1000, toMs: last * 1000, timeMs: last * 1000 };
    return { name, sequence, after, last, revision: last, ...times, bytes: 1, isOpen: false };
  });
  const [snapshots = [], segments = [], gaps = []] = [..."scg"].map((kind) =>
    files.filter(({ name }) => name.startsWith(kind)),
  );
  return catalogOf({
    dir: "DIR",
    access: { store: new FolderStore("DIR") },
    history: "00000000",
    clusterId: 1n,
    foreign: [],
    snapshots,
    segments,
    gaps,
  });
}
