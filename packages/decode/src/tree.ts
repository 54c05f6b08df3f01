/** Defines Tree, into which every format is decoded, and the limits on a tree's size and depth. */
import { decodeUtf8 } from "@quorate/base";

export type Tree =
  | { readonly kind: "text"; readonly text: string }
  /** A number with all its digits, `true`, `false` or `null`. */
  | { readonly kind: "literal"; readonly text: string }
  | { readonly kind: "bytes"; readonly bytes: Uint8Array }
  | { readonly kind: "list"; readonly items: readonly Tree[] }
  | { readonly kind: "map"; readonly entries: readonly Entry[] }
  /**
   * A field of a Kubernetes Secret, printed only on request. `path` identifies the same field in another version of the
   * value.
   */
  | { readonly kind: "secret"; readonly path: string; readonly tree: Tree };

export type Entry = readonly [name: string, tree: Tree];

/**
 * The result of trying a format on a value that has no magic bytes to identify its format. `evidence` is a score in
 * bits: with a score of n, the chance that random bytes would parse this well is about 1 in 2^n.
 */
export type Guess = { readonly tree: Tree; readonly evidence: number };

/** The score at which a guessed format is accepted. Random bytes reach this score only a few times in a million. */
export const ENOUGH_EVIDENCE = 12;
/**
 * The score that a printable character adds to a guess. A random byte is printable with a probability of 3/8, which is
 * about 1 in 2^1.4.
 */
export const EVIDENCE_PER_CHARACTER = 1.4;
/** Limit on nesting. The schemas in Kubernetes' CustomResourceDefinitions reach about 40 levels. */
export const MAX_DEPTH = 100;
const MAX_NODES = 200_000;

/** The bytes are not in the format that was tried, or exceed a bound. */
export class Undecodable extends Error {}

/** Limits the number of fields and the depth of nesting while one value is decoded. */
export class Budget {
  #nodes = MAX_NODES;

  /**
   * Counts one decoded field, at the given depth of nesting.
   * @throws Undecodable if a limit is exceeded.
   */
  spend(depth: number): void {
    if (--this.#nodes < 0) throw new Undecodable(`it has more than ${MAX_NODES} fields`);
    if (depth > MAX_DEPTH) throw new Undecodable(`it has more than ${MAX_DEPTH} levels`);
  }
}

/** Runs `decode` with a new budget. If it throws an `Undecodable`, that error is returned instead. */
export function attempt<T>(decode: (budget: Budget) => T): T | Undecodable {
  try {
    return decode(new Budget());
  } catch (error) {
    if (error instanceof Undecodable) return error;
    throw error;
  }
}

export function text(value: string): Tree {
  return { kind: "text", text: value };
}

export function literal(value: number | bigint | boolean | null): Tree {
  return { kind: "literal", text: Object.is(value, -0) ? "-0" : String(value) };
}

export function map(entries: readonly Entry[]): Tree {
  return { kind: "map", entries };
}

/**
 * Returns the bytes as text, or undefined if they are not UTF-8 or have a control character other than a tab or a line
 * ending.
 */
export function plainTextOf(bytes: Uint8Array): string | undefined {
  return bytes.some(isControl) ? undefined : decodeUtf8(bytes);
}

export function isControl(byte: number): boolean {
  return byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d;
}

export function textOrBytes(bytes: Uint8Array): Tree {
  const plain = plainTextOf(bytes);
  return plain === undefined ? { kind: "bytes", bytes } : text(plain);
}

export function fieldOf(tree: Tree | undefined, name: string): Tree | undefined {
  return tree?.kind === "map" ? tree.entries.find(([candidate]) => candidate === name)?.[1] : undefined;
}

export function textAt(tree: Tree | undefined, name: string): string | undefined {
  const field = fieldOf(tree, name);
  return field?.kind === "text" ? field.text : undefined;
}
