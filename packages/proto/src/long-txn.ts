/**
 * Recognizes a client's transaction that is too long to decode. An operation takes two bytes on the wire and about 200
 * once it is decoded, and nesting multiplies what `--max-txn-ops` allows. So the operations are counted first.
 *
 * Log entries are never checked. They must be applied whatever this member's limit is.
 */
import { Reader } from "./wire/reader.ts";

/** etcd's default for `--max-txn-ops`. */
const DEFAULT_MAX_TXN_OPS = 128;
/** The total may be this many times `--max-txn-ops`. By default, that admits all that etcd does with one nesting. */
const TOTAL_PER_MAX_OPS = 200;
/** A transaction up to this total is decoded and validated as usual, so it gets etcd's error if it has two faults. */
const ALWAYS_DECODED = TOTAL_PER_MAX_OPS * DEFAULT_MAX_TXN_OPS;
const MIN_OP_BYTES = 2;

const TXN_COMPARE = 0x0a;
const TXN_SUCCESS = 0x12;
const TXN_FAILURE = 0x1a;
const OP_TXN = 0x22;

/** Counts the items in the lists of one request. */
export class ListCounter {
  readonly #maxOps: number;
  #total = 0;
  #longest = 0;

  /** @param maxOps `--max-txn-ops`. */
  constructor(maxOps: number = DEFAULT_MAX_TXN_OPS) {
    this.#maxOps = maxOps;
  }

  /** Counts an item that has brought its list to `length`. Returns true if the request must be refused. */
  add(length: number): boolean {
    this.#longest = Math.max(this.#longest, length);
    if (++this.#total <= ALWAYS_DECODED) return false;
    return this.#longest > this.#maxOps || this.#total > TOTAL_PER_MAX_OPS * this.#maxOps;
  }
}

/**
 * Returns true if an encoded TxnRequest must be refused for having too many operations.
 * @throws ProtoError.
 */
export function isLongTxn(bytes: Uint8Array, maxOps?: number): boolean {
  return bytes.length > MIN_OP_BYTES * ALWAYS_DECODED && overflowsInTxn(new Reader(bytes), new ListCounter(maxOps));
}

function overflowsInTxn(r: Reader, counter: ListCounter): boolean {
  let [compares, successes, failures] = [0, 0, 0];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    if (tag === TXN_SUCCESS || tag === TXN_FAILURE) {
      if (counter.add(tag === TXN_SUCCESS ? ++successes : ++failures) || overflowsInOp(r, counter)) return true;
    } else if (tag === TXN_COMPARE && counter.add(++compares)) return true;
    else r.skip(tag, 0);
  }
  return false;
}

function overflowsInOp(r: Reader, counter: ListCounter): boolean {
  const txnEnd = r.enter();
  for (let tag = r.tag(), fields = 0; tag !== 0; tag = r.tag()) {
    // An operation may repeat its request. The last one counts, but each is decoded.
    if (++fields > 1 && counter.add(1)) return true;
    if (tag !== OP_TXN) r.skip(tag, 0);
    else {
      const opEnd = r.enter();
      if (overflowsInTxn(r, counter)) return true;
      r.leave(opEnd);
    }
  }
  r.leave(txnEnd);
  return false;
}
