/**
 * Verifies a key index that another member sent with a snapshot, before it is used. It visits every key and every lease
 * attachment in memory, but reads only a sample of the rows. `StoreScan` reads the remaining rows later.
 */
import { latin1FromBytes } from "@quorate/base";
import { MvccError } from "../errors.ts";
import { readCount } from "../indexes/revision-list.ts";
import type { Page } from "../pages/page.ts";
import { keyAt, type PageTree } from "../pages/page-tree.ts";
import { readRowHead } from "../rows/row-head.ts";
import type { Store } from "../store.ts";

/** The size of each sample that is compared with the backend: one sample of keys and one of lease attachments. */
export const SAMPLED_KEYS = 1_024;
const SLICE_KEYS = 1_024;

type KnownLeases = { has(id: bigint): boolean };

/**
 * Verifies the index, and yields regularly so that other work can run. The store must not change until it has finished.
 * @param rowCount the number of rows in the bucket `key`.
 * @throws MvccError `Corrupt` if the index must be rebuilt.
 */
export function* verifyReceivedIndex(store: Store, known: KnownLeases, rowCount: number): Generator<void, void, void> {
  const { keys, leases } = store.openedWith;
  let revisions = 0;
  yield* visitAll(keys.pages, (leaf, slot) => {
    revisions += readCount(leaf.view, leaf.valueAt(slot));
  });
  // The index must have one revision per row. It may have more during a compaction, which removes the rows first.
  if (revisions < rowCount || (revisions > rowCount && !store.compacting))
    throw new MvccError("Corrupt", `it lists ${revisions} revisions, but the backend has ${rowCount}`);
  yield* visitAll(leases.byKey, (leaf, slot) => checkAttachment(store, known, keyAt(leaf, slot)));
  for (const tree of [keys.pages, leases.byKey]) {
    for (const key of sampleOf(tree)) {
      checkNewestRow(store, known, key);
      yield;
    }
  }
}

function* visitAll(tree: PageTree, visit: (leaf: Page, slot: number) => void): Generator<void, void, void> {
  let visited = 0;
  for (const leaf of leavesOf(tree)) {
    for (let slot = 0; slot < leaf.count; slot++) visit(leaf, slot);
    visited += leaf.count;
    if (visited < SLICE_KEYS) continue;
    visited = 0;
    yield;
  }
}

/** Yields evenly spaced keys. */
function* sampleOf(tree: PageTree): Generator<string, void, void> {
  const stride = Math.ceil(tree.size / SAMPLED_KEYS);
  let slot = 0;
  for (const leaf of leavesOf(tree)) {
    for (; slot < leaf.count; slot += stride) yield keyAt(leaf, slot);
    slot -= leaf.count;
  }
}

function* leavesOf(tree: PageTree): Generator<Page, void, void> {
  tree.seekLatin1("");
  for (let leaf: Page | undefined = tree.leaf; leaf !== undefined; leaf = leaf.next) yield leaf;
}

function checkAttachment({ index, openedWith }: Store, known: KnownLeases, key: string): void {
  if (!known.has(openedWith.leases.leaseOf(key)))
    throw new MvccError("Corrupt", "it attaches a key to a lease that does not exist");
  if ((index.get(key)?.version ?? 0) === 0)
    throw new MvccError("Corrupt", "it attaches a key that does not exist to a lease");
}

function checkNewestRow({ index, rows, openedWith }: Store, known: KnownLeases, key: string): void {
  const entry = index.get(key);
  if (entry === undefined) throw new MvccError("Corrupt", "its keys are out of order");
  if (entry.version === 0) return;
  const row = rows.get(entry.modMain, entry.modSub);
  const { keyStart, keyEnd, created, version, lease } = readRowHead(row);
  const name = `the row at revision ${entry.modMain}/${entry.modSub}`;
  const isSameKey = latin1FromBytes(row, keyStart, keyEnd) === key;
  if (!isSameKey || created !== entry.created || Math.max(1, version) !== entry.version)
    throw new MvccError("Corrupt", `${name} does not match the index`);
  // If a row names a lease that does not exist, the index has no lease for its key.
  const expectedLease = known.has(lease) ? lease : 0n;
  if (openedWith.leases.leaseOf(key) !== expectedLease)
    throw new MvccError("Corrupt", `${name} has another lease than the index`);
}
