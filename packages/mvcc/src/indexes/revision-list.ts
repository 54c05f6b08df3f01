/**
 * How the revisions of a key are stored, as the value of its record in the index:
 *
 *     u32: count * 2 + wide | u24: row length | created | version | main, mark | main, mark | ... | spare capacity
 *
 * Revisions are stored oldest first. A mark is sub * 2, plus 1 for a tombstone. All fields are u32 until a value needs
 * more bits, and then the whole list becomes f64 ("wide"). Checkpoints store this layout, so if you change it,
 * increment `VERSION` in checkpoint.ts.
 *
 * The row length is that of the newest revision, or 0 if it is unknown. With it, a long response can state its length
 * before its rows are read.
 */
import { copySpan } from "../pages/key-buffer.ts";
import type { Page } from "../pages/page.ts";
import type { PageTree } from "../pages/page-tree.ts";

/** The positions of the fields in a revision list, for `readField` and `writeField`. */
export const CREATED = 0;
export const VERSION = 1;
export const mainField = (revision: number): number => 2 + 2 * revision;
export const markField = (revision: number): number => 3 + 2 * revision;

const COUNT_BYTES = 4;
const LENGTH_BYTES = 3;
const HEADER_BYTES = COUNT_BYTES + LENGTH_BYTES;
const MAX_ROW_LENGTH = 0xff_ffff;
const MAX_NARROW = 0xffff_ffff;

export function readCount(view: DataView, list: number): number {
  return view.getInt32(list, true) >>> 1;
}

export function readField(view: DataView, list: number, field: number): number {
  return isWide(view, list)
    ? view.getFloat64(list + offsetOf(field, true), true)
    : view.getUint32(list + offsetOf(field, false), true);
}

export function readRowLength(view: DataView, list: number): number {
  return view.getUint32(list + COUNT_BYTES - 1, true) >>> 8;
}

export function writeRowLength(view: DataView, list: number, length: number): void {
  const stored = length > MAX_ROW_LENGTH ? 0 : length;
  view.setUint16(list + COUNT_BYTES, stored, true);
  view.setUint8(list + COUNT_BYTES + 2, stored >>> 16);
}

/** Inserts the key of the tree's last `seek`, with a list from a checkpoint of version 1, which has no row length. */
export function insertOldList(tree: PageTree, old: Page, slot: number): void {
  const [from, length] = [old.valueAt(slot), old.valueLength(slot)];
  tree.insert(length + LENGTH_BYTES);
  tree.setWeight(old.weightAt(slot));
  const { view } = tree.leaf;
  const list = tree.leaf.valueAt(tree.slot);
  copySpan(old.view, from, view, list, COUNT_BYTES);
  writeRowLength(view, list, 0);
  copySpan(old.view, from + COUNT_BYTES, view, list + HEADER_BYTES, length - COUNT_BYTES);
  tree.leaf.isMarked = true;
}

/** Returns true if a compaction could remove revisions of this key, because it has several revisions or is deleted. */
export function hasHistory(leaf: Page, slot: number): boolean {
  return leaf.weightAt(slot) === 0 || readCount(leaf.view, leaf.valueAt(slot)) > 1;
}

/** Inserts the key of the tree's last `seek`, with an empty list of revisions. */
export function insertList(tree: PageTree): void {
  tree.insert(listBytes(1, false));
  writeHeader(tree.leaf.view, tree.leaf.valueAt(tree.slot), 0, false);
}

/**
 * Adds a revision to the key of the tree's last `seek`.
 * @param version 0 for a tombstone.
 */
export function appendRevision(tree: PageTree, main: number, sub: number, created: number, version: number): void {
  let { view } = tree.leaf;
  let list = tree.leaf.valueAt(tree.slot);
  const count = readCount(view, list);
  const mark = sub * 2 + (version === 0 ? 1 : 0);
  const wasWide = isWide(view, list);
  const wide = wasWide || Math.max(main, mark, created, version) > MAX_NARROW;
  if (listBytes(count + 1, wide) > tree.leaf.valueLength(tree.slot)) {
    tree.growValue(listBytes(count + 1 + (count >>> 1), wide));
    view = tree.leaf.view;
    list = tree.leaf.valueAt(tree.slot);
  }
  // Widen the existing fields from u32 to f64 in place. Start at the end, so that no unread field is overwritten.
  if (wide && !wasWide)
    for (let field = mainField(count) - 1; field >= 0; field--)
      writeField(view, list, field, true, readField(view, list, field));
  writeHeader(view, list, count + 1, wide);
  writeRowLength(view, list, 0);
  writeField(view, list, CREATED, wide, created);
  writeField(view, list, VERSION, wide, version);
  writeField(view, list, mainField(count), wide, main);
  writeField(view, list, markField(count), wide, mark);
}

/** Removes the `dropped` oldest revisions, and frees the list's spare capacity. At least one revision must remain. */
export function dropRevisions(leaf: Page, slot: number, dropped: number): void {
  const { view } = leaf;
  const list = leaf.valueAt(slot);
  const count = readCount(view, list);
  const wide = isWide(view, list);
  const firstKept = listBytes(dropped, wide);
  copySpan(view, list + firstKept, view, list + listBytes(0, wide), listBytes(count, wide) - firstKept);
  writeHeader(view, list, count - dropped, wide);
  leaf.shrinkValue(slot, listBytes(count - dropped, wide));
}

function isWide(view: DataView, list: number): boolean {
  return (view.getUint8(list) & 1) === 1;
}

function offsetOf(field: number, wide: boolean): number {
  return HEADER_BYTES + field * (wide ? 8 : 4);
}

function listBytes(count: number, wide: boolean): number {
  return offsetOf(mainField(count), wide);
}

function writeHeader(view: DataView, list: number, count: number, wide: boolean): void {
  view.setInt32(list, count * 2 + (wide ? 1 : 0), true);
}

function writeField(view: DataView, list: number, field: number, wide: boolean, value: number): void {
  if (wide) view.setFloat64(list + offsetOf(field, true), value, true);
  else view.setUint32(list + offsetOf(field, false), value, true);
}
