/** Turns valid inputs into almost valid ones, for the fuzzer. */
import { concatBytes, type Prng } from "@quorate/base";

const MAX_MUTATIONS = 4;
const MAX_SPAN_BYTES = 64;
/** Limits of lengths and counts: as bytes, as varints, and as 32-bit and 64-bit words in both byte orders. */
const EDGE_VALUES: readonly Uint8Array[] = [
  [0],
  [1],
  [0x7f],
  [0x80],
  [0xff],
  [0xff, 0xff, 0xff, 0xff, 0x07],
  [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01],
  [0x7f, 0xff, 0xff, 0xff],
  [0xff, 0xff, 0xff, 0x7f],
  [0, 0, 0, 0, 0x10, 0, 0, 0],
  [0, 0, 0, 0x10, 0, 0, 0, 0],
  new Array<number>(8).fill(0xff),
  new Array<number>(8).fill(0),
].map((bytes) => Uint8Array.from(bytes));

/** One of `samples` with a few changes. */
export function mutate(prng: Prng, samples: readonly Uint8Array[]): Uint8Array {
  let bytes = prng.pick(samples);
  for (let left = 1 + prng.below(MAX_MUTATIONS); left > 0; left--) bytes = mutateOnce(prng, bytes, prng.pick(samples));
  return bytes;
}

/** Returns a function that repeats one random part of `bytes` until it has a given size. */
export function stretcher(prng: Prng, bytes: Uint8Array): (size: number) => Uint8Array {
  const at = prng.below(bytes.length + 1);
  const part = bytes.subarray(at, at + 1 + prng.below(prng.pick([4, MAX_SPAN_BYTES, 4 * MAX_SPAN_BYTES])));
  return (size) => concatBytes([bytes.subarray(0, at), repeated(part, size), bytes.subarray(at)]);
}

/** As many whole copies of `part` as fit into `size` bytes. */
export function repeated(part: Uint8Array, size: number): Uint8Array {
  if (part.length === 0 || part.length > size) return part;
  const bytes = new Uint8Array(size - (size % part.length));
  bytes.set(part);
  for (let filled = part.length; filled < bytes.length; filled *= 2) bytes.copyWithin(filled, 0, filled);
  return bytes;
}

function mutateOnce(prng: Prng, bytes: Uint8Array, other: Uint8Array): Uint8Array {
  const at = prng.below(bytes.length + 1);
  const replace = (length: number, part: Uint8Array): Uint8Array =>
    concatBytes([bytes.subarray(0, at), part, bytes.subarray(at + length)]);
  const overwrite = (part: Uint8Array): Uint8Array => replace(part.length, part);
  return prng.pick([
    () => overwrite(Uint8Array.of((bytes[at] ?? 0) ^ (1 << prng.below(8)))),
    () => overwrite(Uint8Array.of(prng.below(256))),
    () => overwrite(prng.pick(EDGE_VALUES)),
    () => overwrite(spanOf(prng, other)),
    () => replace(1, prng.pick(EDGE_VALUES)),
    () => replace(0, spanOf(prng, other)),
    () => replace(1 + prng.below(prng.pick([2, MAX_SPAN_BYTES, bytes.length + 1])), new Uint8Array(0)),
  ])();
}

function spanOf(prng: Prng, bytes: Uint8Array): Uint8Array {
  const at = prng.below(bytes.length + 1);
  return bytes.subarray(at, at + 1 + prng.below(MAX_SPAN_BYTES));
}
