/**
 * Serves ranges and read-only transactions in steps, between which other work can run. A read sees the revision at
 * which it began. The caller must keep that revision from being compacted (`Store.hold` in mvcc), and restart the read
 * if a snapshot replaces the store.
 */
import { assert } from "@quorate/base";
import { type Budget, endless, type RangeQuery, type ReadView, type RowSink, type Store } from "@quorate/mvcc";
import type { RangeRequest, TxnRequest } from "@quorate/proto";
import { allHold } from "./compare.ts";
import type { OpOutcome, PackedRows, RangeOutcome, TxnOutcome } from "./outcome.ts";
import { checkRevision } from "./txn.ts";
import { finish, type Work } from "./work.ts";

/**
 * Collects the KeyValues of one range. A buffer may store the leading KeyValues in `packed`, already encoded for the
 * response. `rows` holds the remaining KeyValues.
 */
export interface RowBuffer extends RowSink {
  readonly rows: readonly Uint8Array[];
  readonly packed: PackedRows | undefined;
}

/** What the caller provides for a long read: the work allowed before yielding, and a result buffer for each range. */
export type ReadHost = { readonly budget: Budget; readonly newBuffer: () => RowBuffer };

/** A RowBuffer that keeps each KeyValue as a separate element of `rows`. */
class PlainBuffer implements RowBuffer {
  readonly rows: Uint8Array[] = [];
  readonly packed = undefined;

  push(row: Uint8Array): void {
    this.rows.push(row);
  }
}

/** Returns a buffer for callers that want each KeyValue separately, rather than encoded into a response. */
export function newPlainRows(): RowBuffer {
  return new PlainBuffer();
}

/**
 * Serves a range request without yielding. The caller ensures that this member is up to date.
 * @throws MvccError `Compacted`, `FutureRev`.
 */
export function readRange(store: Store, request: RangeQuery): RangeOutcome {
  const { rows, more, count } = store.range(request);
  return { kind: "range", revision: store.currentRev, rows, more, count };
}

/**
 * Like `readRange`, but yields whenever the budget is used up.
 * @param view The state of the store when the read began.
 */
export function* readingRange(
  store: Store,
  request: RangeQuery,
  { budget, newBuffer }: ReadHost,
  view: ReadView = store.now(),
): Work<RangeOutcome> {
  const revision = view.currentRev;
  const buffer = newBuffer();
  const run = store.beginRange(request, buffer, view);
  while (!run.step(budget)) yield;
  const { rows, packed } = buffer;
  const outcome = { kind: "range", revision, rows, more: run.more, count: run.count } as const;
  return packed === undefined ? outcome : { ...outcome, packed };
}

/**
 * Evaluates a transaction that only reads, on a member that is up to date.
 * @throws MachineError.
 */
export function readTxn(store: Store, request: TxnRequest): TxnOutcome {
  return finish(readingTxn(store, request, { budget: endless(), newBuffer: newPlainRows }));
}

/** Like `readTxn`, but yields whenever the budget is used up. */
export function* readingTxn(store: Store, request: TxnRequest, host: ReadHost): Work<TxnOutcome> {
  const view = store.now();
  const succeeded = yield* allHold(view, request.compare, host.budget);
  const ranges: RangeRequest[] = [];
  for (const { request: op } of succeeded ? request.success : request.failure) {
    assert(op?.kind === "requestRange", "a read-only transaction holds ranges and nothing else");
    checkRevision(view, op.value);
    ranges.push(op.value);
  }
  const outcomes: OpOutcome[] = [];
  for (const range of ranges) outcomes.push(yield* readingRange(store, range, host, view));
  return { kind: "txn", revision: view.currentRev, succeeded, outcomes };
}
