/** Random damage to a file, as a failing disk causes it. */
import type { Prng } from "@quorate/base";

const PAGE_BYTES = 4096;
const SECTOR_BYTES = 512;
/** The header of a page and its first slots; in a header page, all of the header. */
const HEAD_BYTES = [24, 24, 64, 168];

/** A file's content up to its last byte that is not zero, and its size. */
export type FileContent = { readonly bytes: Uint8Array; readonly size: number };
export type Damage = {
  readonly description: string;
  /** Undefined if the file is gone. */
  readonly content: FileContent | undefined;
};

export function drawDamage(prng: Prng, name: string, original: FileContent): Damage {
  const kind = prng.below(100);
  const { length } = original.bytes;
  if (kind < 2) return { description: "deleted", content: undefined };
  if (kind < 5) {
    const size = prng.below(length);
    return { description: `cut to ${size} bytes`, content: { bytes: original.bytes.subarray(0, size), size } };
  }
  const bytes = new Uint8Array(original.bytes);
  const page = drawPage(prng, name, bytes);
  const description = overwrite(prng, kind, bytes, page);
  return { description: `${description} in page ${page}`, content: { bytes, size: original.size } };
}

function overwrite(prng: Prng, kind: number, bytes: Uint8Array, number: number): string {
  const page = bytes.subarray(number * PAGE_BYTES, (number + 1) * PAGE_BYTES);
  if (kind < 13) {
    page.fill(0);
    return "zeros";
  }
  if (kind < 19) {
    const from = prng.below(Math.ceil(bytes.length / PAGE_BYTES)) * PAGE_BYTES;
    page.set(bytes.subarray(from, from + page.length));
    return `page ${from / PAGE_BYTES}`;
  }
  if (kind < 25) {
    const start = prng.below(Math.ceil(page.length / SECTOR_BYTES)) * SECTOR_BYTES;
    for (let at = start; at < Math.min(start + SECTOR_BYTES, page.length); at++) page[at] = prng.below(256);
    return `noise in the sector at ${start}`;
  }
  const at = kind < 55 ? prng.below(Math.min(prng.pick(HEAD_BYTES), page.length)) : drawUsedByte(prng, page);
  const bit = prng.below(8);
  page[at]! ^= 1 << bit;
  return `bit ${bit} of byte ${at} flipped`;
}

/**
 * Most pages of a backend are leaves of keys. Headers, branches and the pages of the last commits are few, and matter
 * more.
 */
function drawPage(prng: Prng, name: string, bytes: Uint8Array): number {
  const count = Math.ceil(bytes.length / PAGE_BYTES);
  if (!name.endsWith(".lmdb") || prng.chance(0.35)) return prng.below(count);
  const view = new DataView(bytes.buffer);
  const transactionOf = (page: number): number => view.getUint32(page * PAGE_BYTES + 8, true);
  const kindOf = (page: number): number => view.getUint16(page * PAGE_BYTES + 18, true);
  const pages = Array.from({ length: count - 1 }, (_, page) => page);
  const inTrees = pages.filter((page) => view.getUint32(page * PAGE_BYTES, true) === page && kindOf(page) < 3);
  const newest = inTrees.toSorted((a, b) => transactionOf(b) - transactionOf(a)).slice(0, 12);
  const branches = inTrees.filter((page) => kindOf(page) === 1);
  return prng.pick(prng.pick([[0, 1], branches, newest, newest]));
}

/** Near a byte that is not zero, if there is one: the middle of a page is often empty. */
function drawUsedByte(prng: Prng, page: Uint8Array): number {
  for (let tries = 0; ; tries++) {
    const at = prng.below(page.length);
    if (tries === 100 || page.subarray(Math.max(0, at - 3), at + 1).some((byte) => byte !== 0)) return at;
  }
}
