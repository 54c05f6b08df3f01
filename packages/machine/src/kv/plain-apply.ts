/**
 * The fast path of the state machine. It applies puts and "plain" transactions (see plain-txn.ts) straight from the
 * entry's bytes.
 *
 * The fast path handles only entries that will succeed quickly. It declines any other entry before changing anything,
 * and the general path in apply.ts takes over. The same entry may take different paths on different members, so both
 * paths must have exactly the same effect. A test compares the two paths.
 */
import { type Budget, keyRange, rowUnits, type Store, WRITE_UNITS, type WriteTxn } from "@quorate/mvcc";
import { newRangeRequest } from "@quorate/proto";
import type { Alarms } from "../alarms.ts";
import type { Applied, ApplyOptions } from "../applied.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import { fitsQuota } from "../quota.ts";
import { indexedField, relates } from "./compare.ts";
import type { OpOutcome, PutOutcome, TxnOutcome } from "./outcome.ts";
import { PlainEntry } from "./plain-entry.ts";
import { permitsPlainPut, permitsPlainTxn } from "./plain-permissions.ts";
import type { PlainBranch, PlainOp } from "./plain-txn.ts";
import type { LeaseLookup } from "./txn.ts";

/**
 * Limit on the KeyValues that a transaction may read on the fast path. It is low, because values may be large and the
 * fast path cannot yield to the event loop.
 */
const MAX_ROWS_READ = 4;

type Parts = { readonly store: Store; readonly lessor: LeaseLookup; readonly alarms: Alarms; readonly auth: AuthStore };

export class PlainApplier {
  readonly #parts: Parts;
  readonly #budget: Budget;
  readonly #entry = new PlainEntry();

  /**
   * @param budget The work that may be done before yielding. `Machine` already subtracts the cost of each entry and of
   *   its first change, so this class subtracts only the rest.
   */
  constructor(parts: Parts, budget: Budget) {
    this.#parts = parts;
    this.#budget = budget;
  }

  /**
   * Applies a simple put or transaction without decoding it. Returns undefined, and changes nothing, if the entry must
   * be decoded and applied in the general way.
   */
  apply(data: Uint8Array, options: ApplyOptions): Applied | undefined {
    const entry = this.#entry;
    const applied = entry.read(data) && !this.#parts.alarms.isAnyRaised ? this.#applyEntry(options) : undefined;
    entry.release();
    return applied;
  }

  #applyEntry(options: ApplyOptions): Applied | undefined {
    const entry = this.#entry;
    const isPut = entry.kind === "put";
    if (!fitsQuota(options.sizeBytes, isPut ? entry.put.cost : entry.txn.cost, options.quotaBytes)) return undefined;
    const requestId = options.isAnyWanted?.() === false ? 0n : entry.id;
    const outcome = isPut ? this.#applyPut(requestId, options) : this.#applyTxn(requestId, options);
    return outcome === undefined ? undefined : { requestId, outcome, overQuota: false };
  }

  #applyPut(requestId: bigint, options: ApplyOptions): PutOutcome | undefined {
    const { store, auth } = this.#parts;
    const { bytes, put } = this.#entry;
    if (!permitsPlainPut(auth, this.#entry, bytes, put) || !this.#hasLease(put)) return undefined;
    const write = store.write();
    const outcome = this.#put(write, put, put.prevKv && options.isWanted(requestId));
    write.end();
    return outcome;
  }

  #applyTxn(requestId: bigint, options: ApplyOptions): TxnOutcome | undefined {
    const { store, auth } = this.#parts;
    const { bytes, txn } = this.#entry;
    if (!permitsPlainTxn(auth, this.#entry, bytes, txn)) return undefined;
    const succeeded = this.#comparesHold();
    const ops = succeeded ? txn.success : txn.failure;
    if (!this.#canRun(ops)) return undefined;
    const write = store.write();
    const outcomes = new Array<OpOutcome>(ops.length);
    for (let i = 0; i < ops.length; i++) {
      const op = ops.at(i);
      const withRow = op.readsRow && options.isWanted(requestId);
      outcomes[i] = op.kind === "put" ? this.#put(write, op, withRow) : this.#getOrDelete(write, op, withRow);
    }
    this.#budget.left -= WRITE_UNITS * (txn.width - 1);
    return { kind: "txn", revision: write.end(), succeeded, outcomes };
  }

  #comparesHold(): boolean {
    const { index } = this.#parts.store;
    const { bytes, txn } = this.#entry;
    for (let i = 0; i < txn.compare.length; i++) {
      const compare = txn.compare.at(i);
      const key = index.getBytes(bytes, compare.keyStart, compare.keyEnd);
      if (!relates(compare, indexedField(key, compare.target) - compare.operand)) return false;
    }
    return true;
  }

  /** Returns true if the branch cannot fail, and is short enough to apply without yielding to the event loop. */
  #canRun(ops: PlainBranch): boolean {
    if (ops.length > 1 && this.#budget.left <= 0) return false;
    let rows = 0;
    for (let i = 0; i < ops.length; i++) {
      const op = ops.at(i);
      if (!this.#hasLease(op)) return false;
      if (op.readsRow) rows++;
    }
    return rows <= MAX_ROWS_READ;
  }

  #hasLease({ lease }: PlainOp): boolean {
    return lease === 0n || this.#parts.lessor.has(lease);
  }

  #put(write: WriteTxn, op: PlainOp, withRow: boolean): PutOutcome {
    const prevRow = write.putBytes(this.#entry.bytes, op, withRow);
    this.#chargeFor(prevRow);
    return { kind: "put", revision: write.currentRev, prevRow };
  }

  #getOrDelete(write: WriteTxn, op: PlainOp, withRow: boolean): OpOutcome {
    const key = this.#entry.bytes.subarray(op.keyStart, op.keyEnd);
    if (op.kind === "delete") {
      const { deleted, prevRows } = write.deleteRange(keyRange(key), withRow);
      this.#chargeFor(prevRows[0]);
      return { kind: "deleteRange", revision: write.currentRev, deleted, prevRows };
    }
    const rows = withRow ? write.range(newRangeRequest({ key })).rows : [];
    this.#chargeFor(rows[0]);
    return { kind: "range", revision: write.currentRev, rows, more: false, count: rows.length };
  }

  #chargeFor(row: Uint8Array | undefined): void {
    if (row !== undefined) this.#budget.left -= rowUnits(row);
  }
}
