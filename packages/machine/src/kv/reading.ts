/**
 * Reads in slices: ranges, and read-only transactions. A read sees the revision at which it began. Between slices its
 * host holds the store (mvcc, `Store.hold`), and restarts the read if the store was replaced.
 */
import { assert } from "@quorate/base";
import { type Budget, endless, type RangeQuery, type ReadView, type RowSink, type Store } from "@quorate/mvcc";
import type { RangeRequest, TxnRequest } from "@quorate/proto";
import { allHold } from "./compare.ts";
import type { OpOutcome, PackedRows, RangeOutcome, TxnOutcome } from "./outcome.ts";
import { checkRevision } from "./txn.ts";
import { finish, type Work } from "./work.ts";

/** Where the rows of one range go. What it has packed comes before `rows`. */
export interface RowBuffer extends RowSink {
  readonly rows: readonly Uint8Array[];
  readonly packed: PackedRows | undefined;
}

/** What the host of a read gives it. */
export type ReadHost = { readonly budget: Budget; readonly newBuffer: () => RowBuffer };

/** Keeps rows as they are. */
class PlainBuffer implements RowBuffer {
  readonly rows: Uint8Array[] = [];
  readonly packed = undefined;

  push(row: Uint8Array): void {
    this.rows.push(row);
  }
}

/** For callers that take unencoded rows. */
export function newPlainRows(): RowBuffer {
  return new PlainBuffer();
}

/** Reads at once. The caller ensures that this member is up to date. @throws MvccError `Compacted`, `FutureRev`. */
export function readRange(store: Store, request: RangeQuery): RangeOutcome {
  const { rows, more, count } = store.range(request);
  return { kind: "range", revision: store.currentRev, rows, more, count };
}

/** `readRange` in slices. @param view what the store was when the read began. */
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

/** Evaluates a transaction that only reads, on a member that is up to date. @throws MachineError. */
export function readTxn(store: Store, request: TxnRequest): TxnOutcome {
  return finish(readingTxn(store, request, { budget: endless(), newBuffer: newPlainRows }));
}

/** `readTxn` in slices. */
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
