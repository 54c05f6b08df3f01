/**
 * Applies a transaction in three passes. The first two only read the state from before the transaction, so a
 * transaction either has its whole effect in one revision, or fails without any effect.
 *
 * 1. Choose the branches, by evaluating the compares of the transaction and of the nested transactions that will run.
 * 2. Check that no chosen operation would fail: first the keys and leases of puts, then the revisions of ranges.
 * 3. Execute the operations in order. A range sees the changes of the operations before it.
 */
import { latin1FromBytes } from "@quorate/base";
import {
  type Budget,
  contains,
  type KeyRange,
  keyRange,
  type ReadView,
  rowUnits,
  type Store,
  WRITE_UNITS,
  type WriteTxn,
} from "@quorate/mvcc";
import type { DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from "@quorate/proto";
import { MachineError } from "../errors.ts";
import { allHold } from "./compare.ts";
import type { DeleteRangeOutcome, OpOutcome, PutOutcome, RangeOutcome, TxnOutcome } from "./outcome.ts";
import type { ResponseRoom } from "./response-room.ts";
import { finish, type Work } from "./work.ts";

/** The part of the lessor that says whether a lease exists. */
export type LeaseLookup = { has(id: bigint): boolean };

export type ApplyContext = {
  readonly store: Store;
  readonly leases: LeaseLookup;
  /**
   * True if a caller on this member waits for the result. If false, the writes are the same, but the data for the
   * response is not read.
   */
  readonly wanted: boolean;
  readonly room: ResponseRoom;
  /** The work allowed before yielding. */
  readonly budget: Budget;
};

/** A transaction after its compares are evaluated. `ops` has the operations of the branch that will run. */
type Path = { readonly succeeded: boolean; readonly ops: readonly PathOp[] };
type PathOp =
  | { readonly kind: "range"; readonly request: RangeRequest }
  | { readonly kind: "put"; readonly request: PutRequest }
  | { readonly kind: "deleteRange"; readonly request: DeleteRangeRequest }
  | { readonly kind: "txn"; readonly path: Path };

/**
 * Applies a transaction.
 * @throws MachineError, MvccError if the transaction fails, in which case nothing has changed.
 */
export function applyTxn(context: ApplyContext, request: TxnRequest): TxnOutcome {
  return finish(applyingTxn(context, request));
}

/** Like `applyTxn`, but yields whenever the budget is used up. */
export function* applyingTxn(context: ApplyContext, request: TxnRequest): Work<TxnOutcome> {
  const { store, leases, budget } = context;
  const path = yield* choosing(store, request, budget);
  checkPuts(store, leases, path, []);
  checkRanges(store, path);
  const txn = store.write();
  const outcome = yield* executing(txn, path, context);
  return { ...outcome, revision: txn.end() };
}

/**
 * Throws the error that `applyTxn` would throw now, without changing anything. A member that is up to date can call
 * this before it proposes the transaction. It yields whenever the budget is used up, and the caller must meanwhile keep
 * the current revision from being compacted.
 * @throws MachineError
 */
export function* preflightingTxn(store: Store, leases: LeaseLookup, request: TxnRequest, budget: Budget): Work<void> {
  const view = store.now();
  const path = yield* choosing(view, request, budget);
  // After another write, the keys may no longer fit the chosen branches. Every member checks the puts anyway.
  if (store.currentRev === view.currentRev) checkPuts(store, leases, path, []);
  checkRanges({ currentRev: view.currentRev, compactRev: store.compactRev }, path);
}

/**
 * Returns true if both branches contain only ranges, with no nested transaction. Such a transaction needs no log entry.
 */
export function isReadOnlyTxn({ success, failure }: TxnRequest): boolean {
  const isRange = ({ request }: RequestOp): boolean => request?.kind === "requestRange";
  return success.every(isRange) && failure.every(isRange);
}

/**
 * Returns true if every range of a read-only transaction has `serializable` set. Such a transaction need not be
 * linearizable.
 */
export function isSerializableTxn({ success, failure }: TxnRequest): boolean {
  const isStale = ({ request }: RequestOp): boolean => request?.kind === "requestRange" && request.value.serializable;
  return success.every(isStale) && failure.every(isStale);
}

function* choosing(view: ReadView, { compare, success, failure }: TxnRequest, budget: Budget): Work<Path> {
  const succeeded = yield* allHold(view, compare, budget);
  const ops: PathOp[] = [];
  for (const { request } of succeeded ? success : failure) {
    if (request === undefined) throw new MachineError("KeyNotFound");
    if (request.kind === "requestRange") ops.push({ kind: "range", request: request.value });
    else if (request.kind === "requestPut") ops.push({ kind: "put", request: request.value });
    else if (request.kind === "requestDeleteRange") ops.push({ kind: "deleteRange", request: request.value });
    else ops.push({ kind: "txn", path: yield* choosing(view, request.value, budget) });
  }
  return { succeeded, ops };
}

/**
 * Checks that each put's lease exists, and that its key exists if the put keeps the current value or lease.
 *
 * A transaction may delete an open-ended range and then put a key in that range with `ignoreValue` (see kv/check.ts).
 * Divergence: that crashes etcd, but here it fails with `KeyNotFound`.
 * @param deleted The ranges that earlier operations of the transaction delete.
 */
function checkPuts(view: ReadView, leases: LeaseLookup, path: Path, deleted: KeyRange[]): void {
  for (const op of path.ops) {
    if (op.kind === "txn") checkPuts(view, leases, op.path, deleted);
    else if (op.kind === "deleteRange") deleted.push(keyRange(op.request.key, op.request.rangeEnd));
    else if (op.kind === "put") {
      const { key, lease, ignoreValue, ignoreLease } = op.request;
      if (ignoreValue || ignoreLease) {
        const name = latin1FromBytes(key);
        const lives = (view.index.get(name)?.version ?? 0) > 0;
        if (!lives || deleted.some((range) => contains(range, name))) throw new MachineError("KeyNotFound");
      }
      if (lease !== 0n && !leases.has(lease)) throw new MachineError("LeaseNotFound");
    }
  }
}

/**
 * Checks the revisions of a transaction's ranges. A negative revision can fail here as compacted, whereas a standalone
 * Range request treats it as the current revision.
 */
function checkRanges(view: Pick<ReadView, "currentRev" | "compactRev">, path: Path): void {
  for (const op of path.ops) {
    if (op.kind === "txn") checkRanges(view, op.path);
    else if (op.kind === "range") checkRevision(view, op.request);
  }
}

/**
 * @throws MachineError `FutureRev`, `Compacted`.
 */
export function checkRevision(
  { currentRev, compactRev }: Pick<ReadView, "currentRev" | "compactRev">,
  { revision }: RangeRequest,
): void {
  if (revision === 0) return;
  if (revision > currentRev) throw new MachineError("FutureRev");
  if (revision < compactRev) throw new MachineError("Compacted");
}

function* executing(txn: WriteTxn, path: Path, context: ApplyContext): Work<TxnOutcome> {
  const outcomes: OpOutcome[] = [];
  for (const op of path.ops) {
    if (op.kind === "put") outcomes.push(executePut(txn, op.request, context));
    else if (op.kind === "range") outcomes.push(yield* executingRange(txn, op.request, context));
    else if (op.kind === "deleteRange") outcomes.push(yield* executingDeleteRange(txn, op.request, context));
    else outcomes.push(yield* executing(txn, op.path, context));
    if (context.budget.left <= 0) yield;
  }
  return { kind: "txn", revision: txn.currentRev, succeeded: path.succeeded, outcomes };
}

/** Executes a range, which sees the transaction's earlier changes. If no caller waits for it, nothing is read. */
function* executingRange(txn: WriteTxn, request: RangeRequest, context: ApplyContext): Work<RangeOutcome> {
  const { wanted, room, budget } = context;
  const revision = txn.currentRev;
  const rows: Uint8Array[] = [];
  if (!wanted) return { kind: "range", revision, rows, more: false, count: 0 };
  const run = txn.beginRange(request, rows);
  let counted = 0;
  while (!room.isExceeded && !run.step(budget)) {
    counted = room.count(rows, counted);
    yield;
  }
  room.count(rows, counted);
  const outcome = { kind: "range", revision, rows, more: run.more, count: run.count } as const;
  return request.rangeEnd === undefined ? outcome : { ...outcome, scanned: run.scanned };
}

/** Executes a put. The caller has already checked its lease and key. */
export function executePut(txn: WriteTxn, request: PutRequest, { wanted, room, budget }: ApplyContext): PutOutcome {
  // The previous row is also read if the put keeps a part of it. It may be long, so it counts against the budget.
  const prevKv = wanted && request.prevKv && !room.isExceeded;
  const readsRow = prevKv || request.ignoreValue || request.ignoreLease;
  const row = txn.put(readsRow === request.prevKv ? request : { ...request, prevKv: readsRow });
  const prevRow = prevKv ? row : undefined;
  if (prevRow !== undefined) room.count([prevRow]);
  budget.left -= WRITE_UNITS + (row === undefined ? 0 : rowUnits(row));
  return { kind: "put", revision: txn.currentRev, prevRow };
}

export function* executingDeleteRange(
  txn: WriteTxn,
  request: DeleteRangeRequest,
  { wanted, room, budget }: ApplyContext,
): Work<DeleteRangeOutcome> {
  const deletion = txn.beginDelete(keyRange(request.key, request.rangeEnd), wanted && request.prevKv);
  for (let counted = 0; ; yield) {
    if (room.isExceeded) deletion.prevKv = false;
    const isDone = deletion.step(budget);
    counted = room.count(deletion.prevRows, counted);
    if (isDone) break;
  }
  const { deleted, prevRows, firstKeys } = deletion;
  const outcome = { kind: "deleteRange", revision: txn.currentRev, deleted, prevRows } as const;
  return wanted && firstKeys !== undefined ? { ...outcome, firstKeys } : outcome;
}
