/**
 * Locates the fields of a "plain" transaction in its encoded bytes, without allocating. A transaction is plain if it
 * uses only the following, as every write from Kubernetes does:
 *
 *     compares     version, create_revision or mod_revision of one key
 *     operations   put { key, value, lease, prev_kv }   delete { key, prev_kv }   get { key }
 *
 * Any other transaction goes through the normal protobuf decoder, and so does any non-canonical encoding.
 */
import { CompareResult, CompareTarget, Reader } from "@quorate/proto";
import { putCost } from "../quota.ts";
import { ABSENT, type FieldScanner } from "./field-scanner.ts";

/**
 * Limit on the compares, and on the operations in each branch, of a transaction on the fast path. It bounds the work
 * that is done without yielding, and equals etcd's default for `--max-txn-ops`.
 */
const MAX_WIDTH = 128;

/** Protobuf tags. Each name gives the message and the field. */
const TXN_COMPARE = 0x0a;
const TXN_SUCCESS = 0x12;
const TXN_FAILURE = 0x1a;
const COMPARE_RESULT = 0x08;
const COMPARE_TARGET = 0x10;
const COMPARE_KEY = 0x1a;
/** The tags of a compare's operand, indexed by CompareTarget. */
const COMPARE_OPERANDS = [0x20, 0x28, 0x30] as const;
const OP_RANGE = 0x0a;
const OP_PUT = 0x12;
const OP_DELETE = 0x1a;
const KEY = 0x0a;
const PUT_VALUE = 0x12;
const PUT_LEASE = 0x18;
const PUT_PREV_KV = 0x20;
const DELETE_PREV_KV = 0x18;

export class PlainCompare {
  result: CompareResult = CompareResult.EQUAL;
  target: CompareTarget = CompareTarget.VERSION;
  keyStart = 0;
  keyEnd = 0;
  operand = 0;

  /** Reads a Compare that ends at `end`. Returns false if the fast path does not support it. */
  read(fields: FieldScanner, end: number): boolean {
    const result = Math.max(0, fields.number(COMPARE_RESULT, end));
    const target = Math.max(0, fields.number(COMPARE_TARGET, end));
    if (result > CompareResult.NOT_EQUAL || target > CompareTarget.MOD) return false;
    this.result = result as CompareResult;
    this.target = target as CompareTarget;
    this.keyStart = fields.skipBytes(COMPARE_KEY, end);
    this.keyEnd = fields.pos;
    this.operand = Math.max(0, fields.number(COMPARE_OPERANDS[target]!, end, 0));
    return this.keyStart !== ABSENT && fields.pos === end;
  }
}

export class PlainOp {
  kind: "put" | "delete" | "get" = "put";
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;
  lease = 0n;
  prevKv = false;

  /** The bytes that this operation counts against the backend quota. */
  get cost(): number {
    return this.kind === "put" ? putCost(this.keyEnd - this.keyStart + this.valueEnd - this.valueStart) : 0;
  }

  /** True if the operation's response may contain a KeyValue. */
  get readsRow(): boolean {
    return this.prevKv || this.kind === "get";
  }

  /** Reads a RequestOp that ends at `end`. Returns false if the fast path does not support it. */
  read(fields: FieldScanner, end: number): boolean {
    const tag = fields.bytes[fields.pos]!;
    if (fields.enter(tag, end) !== end) return false;
    if (tag === OP_PUT) return this.readPut(fields, end);
    if ((tag !== OP_RANGE && tag !== OP_DELETE) || !this.#readKey(fields, end)) return false;
    this.kind = tag === OP_RANGE ? "get" : "delete";
    this.lease = 0n;
    this.prevKv = tag === OP_DELETE && fields.flag(DELETE_PREV_KV, end);
    return fields.pos === end;
  }

  /** Reads a PutRequest that ends at `end`. Returns false if the fast path does not support it. */
  readPut(fields: FieldScanner, end: number): boolean {
    if (!this.#readKey(fields, end)) return false;
    this.kind = "put";
    const valueStart = fields.skipBytes(PUT_VALUE, end);
    this.valueStart = valueStart === ABSENT ? fields.pos : valueStart;
    this.valueEnd = fields.pos;
    const leaseAt = fields.skipId(PUT_LEASE, end);
    this.lease = leaseAt === ABSENT ? 0n : new Reader(fields.bytes, leaseAt).signedId();
    this.prevKv = fields.flag(PUT_PREV_KV, end);
    return fields.pos === end;
  }

  #readKey(fields: FieldScanner, end: number): boolean {
    this.keyStart = fields.skipBytes(KEY, end);
    this.keyEnd = fields.pos;
    return this.keyStart !== ABSENT;
  }
}

/** The compares of a transaction, or the operations of one branch. The next `read` overwrites the same item objects. */
export class PlainList<Item extends PlainCompare | PlainOp> {
  length = 0;
  readonly #items: Item[] = [];
  readonly #newItem: () => Item;

  constructor(newItem: () => Item) {
    this.#newItem = newItem;
  }

  at(i: number): Item {
    return this.#items[i]!;
  }

  /**
   * Reads consecutive fields with this tag. Returns false if there are too many, or if the fast path does not support
   * one of them.
   */
  read(fields: FieldScanner, tag: number, end: number): boolean {
    this.length = 0;
    for (let itemEnd = fields.enter(tag, end); itemEnd !== ABSENT; itemEnd = fields.enter(tag, end)) {
      if (this.length === MAX_WIDTH) return false;
      if (this.length === this.#items.length) this.#items.push(this.#newItem());
      if (!this.at(this.length++).read(fields, itemEnd)) return false;
    }
    return true;
  }
}

export type PlainBranch = PlainList<PlainOp>;

/** The offsets of the fields of the most recently read transaction. It keeps no reference to the encoded bytes. */
export class PlainTxnLayout {
  readonly compare: PlainList<PlainCompare> = new PlainList(() => new PlainCompare());
  readonly success: PlainBranch = new PlainList(() => new PlainOp());
  readonly failure: PlainBranch = new PlainList(() => new PlainOp());

  /** The bytes that the transaction counts against the backend quota. It equals `txnCost` of the decoded request. */
  get cost(): number {
    return Math.max(branchCost(this.success), branchCost(this.failure));
  }

  /** The length of the longest of `compare`, `success` and `failure`, which is what `--max-txn-ops` limits. */
  get width(): number {
    return Math.max(this.compare.length, this.success.length, this.failure.length);
  }

  /** Reads a TxnRequest that ends at `end`. Returns false if the fast path does not support it. */
  read(fields: FieldScanner, end: number): boolean {
    return (
      this.compare.read(fields, TXN_COMPARE, end) &&
      this.success.read(fields, TXN_SUCCESS, end) &&
      this.failure.read(fields, TXN_FAILURE, end) &&
      fields.pos === end
    );
  }
}

function branchCost(ops: PlainBranch): number {
  let cost = 0;
  for (let i = 0; i < ops.length; i++) cost += ops.at(i).cost;
  return cost;
}
