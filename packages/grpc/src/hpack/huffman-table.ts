/**
 * The Huffman code of RFC 7541 appendix B. The code is canonical, so the codes and the decoding table can be computed
 * from the code length of each symbol. Decoding walks the tree four bits at a time. No code is shorter than five bits,
 * so each step completes at most one symbol.
 */
import { assert } from "@quorate/base";

const SYMBOLS = 257;
const EOS = 256;
const LONGEST = 30;
const NIBBLE = 16;
/** The code lengths of symbols 0 to 255 and EOS, one letter each: "a" means 5 bits, and "z" means 30. */
const LENGTHS =
  "isxxxxxxxtzxxzxxxxxxxxzxxxxxxxxxbffhibdgffdgdbbbaaabbbbbbbcdkbhfibccccccccccccccccccccccdcdioijbkabababbbaccbbba" +
  "bcbaabccccckgjixprpprrrsrssssststtrstssssqrsrsstrqprrssqsrrtqrssqqrqsrssprrrsrrsvvporsruvvvwwvtuoqvwwvwtqqvvxwww" +
  "ptpqrqqsrruuttvsvwvvwwwwwxwwwwwvz";

/** The length of each symbol's code, in bits. */
export const CODE_LENGTHS: Uint8Array = Uint8Array.from(LENGTHS, (letter) => letter.charCodeAt(0) - 92);
/** The code of each symbol, in the low bits of its element. */
export const CODES: Uint32Array = assignCodes();

/** A flag in the result of `stepAt`: the step completed a symbol, which is in bits 16 to 23. */
export const HAS_SYMBOL: number = 1 << 30;
/** The result of `stepAt` when it decodes the EOS symbol, which a valid string never contains. */
export const DEAD = 0xffff;

const TREE = buildTree();

/** Caches the results of `stepAt`, where 0 means not computed. Filling it eagerly would slow down short programs. */
const STEPS = new Uint32Array((TREE.length / 2) * NIBBLE);
/** Holds 1 for each tree node at which a string may end. Valid padding has fewer than 8 bits, all of them ones. */
export const MAY_END: Uint8Array = endNodes();

/** Assigns the canonical codes, which ascend by length, and by symbol among codes of equal length. */
function assignCodes(): Uint32Array {
  const codes = new Uint32Array(SYMBOLS);
  const next = new Array<number>(LONGEST + 1).fill(0);
  for (const length of CODE_LENGTHS) next[length]!++;
  // Replace the number of codes of each length with the first code of that length.
  for (let length = 1, code = 0; length <= LONGEST; length++) [next[length], code] = [code, (code + next[length]!) * 2];
  for (let symbol = 0; symbol < SYMBOLS; symbol++) codes[symbol] = next[CODE_LENGTHS[symbol]!]!++;
  return codes;
}

/**
 * Builds the decoding tree. The children of node n are at 2n and 2n + 1. Each is the number of an inner node, or `-1 -
 * symbol` for a leaf.
 */
function buildTree(): number[] {
  const tree = [0, 0];
  for (let symbol = 0; symbol < SYMBOLS; symbol++) {
    let node = 0;
    for (let bit = CODE_LENGTHS[symbol]! - 1; bit >= 0; bit--) {
      const slot = node * 2 + ((CODES[symbol]! >>> bit) & 1);
      if (bit === 0) tree[slot] = -1 - symbol;
      else if (tree[slot] === 0) {
        tree[slot] = tree.length / 2;
        tree.push(0, 0);
      }
      node = tree[slot]!;
    }
  }
  assert(tree.length / 2 === SYMBOLS - 1, "a full binary tree has one inner node fewer than leaves");
  return tree;
}

/**
 * Decodes four bits. `index` is `node << 4 | nibble`. The result has the next node in its low 16 bits. If the step
 * completed a symbol, the result also has HAS_SYMBOL set and the symbol in bits 16 to 23.
 */
export function stepAt(index: number): number {
  STEPS[index] ||= step(index >>> 4, index & 15);
  return STEPS[index]!;
}

function step(from: number, nibble: number): number {
  let node = from;
  let symbol = 0;
  for (let bit = 3; bit >= 0; bit--) {
    node = TREE[node * 2 + ((nibble >>> bit) & 1)]!;
    if (node === -1 - EOS) return DEAD;
    if (node < 0) {
      symbol = HAS_SYMBOL | ((-1 - node) << 16);
      node = 0;
    }
  }
  return symbol | node;
}

function endNodes(): Uint8Array {
  const may = new Uint8Array(TREE.length / 2);
  let node = 0;
  for (let depth = 0; depth < 8; depth++) {
    may[node] = 1;
    node = TREE[node * 2 + 1]!;
  }
  return may;
}
