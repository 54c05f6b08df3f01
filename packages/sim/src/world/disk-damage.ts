/**
 * Corrupts bytes that a restart reads: in the records of a WAL segment, or in a snapshot file. It does not aim past the
 * end of the log or at padding, which no checksum covers and where a change is harmless.
 */
import { assert, type Prng } from "@quorate/base";
import { type DataDir, listSegments, parseSnapFileName, readFrame } from "@quorate/storage";
import { type MemoryDisk, SECTOR_BYTES } from "@quorate/testkit";

/** A flipped bit, an unreadable sector, or a sector written over another one. */
export type DamageKind = "bitrot" | "latent" | "misdirected";

/** A file that can be damaged: its records without padding, in order, and the end of the last one. */
type Victim = {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly spans: readonly Span[];
  readonly end: number;
};
type Span = { readonly start: number; readonly end: number };

export type DamageOptions = { readonly dir: DataDir; readonly what: DamageKind; readonly random: Prng };

/** Damages one file, and returns a one-line description, or undefined if nothing could be damaged. */
export function damageOne(disk: MemoryDisk, { dir, what, random }: DamageOptions): string | undefined {
  const victims = [...segments(disk, dir.wal), ...snapshots(disk, dir.snap)];
  while (victims.length > 0) {
    const [victim] = victims.splice(random.below(victims.length), 1);
    assert(victim !== undefined, "one of the victims was drawn");
    const done = DAMAGES[what](disk, victim, random);
    if (done !== undefined) return done;
  }
  return undefined;
}

type Damage = (disk: MemoryDisk, victim: Victim, random: Prng) => string | undefined;

const DAMAGES: Readonly<Record<DamageKind, Damage>> = { bitrot: flipBit, latent: spoilSector, misdirected: misdirect };

function flipBit(disk: MemoryDisk, { path, bytes, spans }: Victim, random: Prng): string {
  const { start, end } = random.pick(spans);
  const at = start + random.below(end - start);
  const bit = random.below(8);
  disk.overwrite(path, Uint8Array.of(bytes[at]! ^ (1 << bit)), at);
  return `bit ${bit} of byte ${at} of ${path} flipped`;
}

function spoilSector(disk: MemoryDisk, { path, end }: Victim, random: Prng): string {
  const sector = random.below(Math.ceil(end / SECTOR_BYTES));
  disk.spoil(path, sector * SECTOR_BYTES);
  return `sector ${sector} of ${path} cannot be read`;
}

/** The source must be a full sector. One that ends in zeros would be indistinguishable from a torn write. */
function misdirect(disk: MemoryDisk, { path, bytes, end }: Victim, random: Prng): string | undefined {
  const full = Math.floor(end / SECTOR_BYTES);
  if (full < 2) return undefined;
  const from = random.below(full);
  const to = (from + 1 + random.below(full - 1)) % full;
  const moved = sectorOf(bytes, from);
  if (!isFull(moved) || moved.every((value, i) => value === bytes[to * SECTOR_BYTES + i])) return undefined;
  disk.overwrite(path, moved, to * SECTOR_BYTES);
  return `sector ${from} of ${path} was written over sector ${to}`;
}

function sectorOf(bytes: Uint8Array, sector: number): Uint8Array {
  return bytes.subarray(sector * SECTOR_BYTES, (sector + 1) * SECTOR_BYTES);
}

/** Whether it has no run of zeros as long as a frame's length word. */
function isFull(sector: Uint8Array): boolean {
  let zeros = 0;
  for (const value of sector) {
    zeros = value === 0 ? zeros + 1 : 0;
    if (zeros >= 8) return false;
  }
  return true;
}

function segments(disk: MemoryDisk, dir: string): Victim[] {
  if (!disk.exists(dir)) return [];
  return listSegments(disk.list(dir)).flatMap(({ name }) => {
    const path = `${dir}/${name}`;
    const bytes = disk.contents(path);
    const spans: Span[] = [];
    let end = 0;
    for (let frame = readFrame(bytes, 0); frame.kind === "record"; frame = readFrame(bytes, end)) {
      spans.push({ start: end, end: frame.end - paddingBefore(bytes, end) });
      ({ end } = frame);
    }
    return spans.length === 0 ? [] : [{ path, bytes, spans, end }];
  });
}

/** The padding bytes of the frame at `at`, which are counted in the low bits of its length word's top byte. */
function paddingBefore(bytes: Uint8Array, at: number): number {
  return bytes[at + 7]! & 7;
}

function snapshots(disk: MemoryDisk, dir: string): Victim[] {
  if (!disk.exists(dir)) return [];
  return disk.list(dir).flatMap((name) => {
    if (parseSnapFileName(name) === undefined) return [];
    const path = `${dir}/${name}`;
    const bytes = disk.contents(path);
    const end = bytes.length;
    return end === 0 ? [] : [{ path, bytes, spans: [{ start: 0, end }], end }];
  });
}
