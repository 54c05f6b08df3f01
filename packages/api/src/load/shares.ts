/** Divides the cost of a finished request among its keys. Only the branches of a transaction that ran have a share. */
import type { OpOutcome } from "@quorate/machine";
import type { KeyRange } from "@quorate/mvcc";
import type { CallRecord } from "../call-record/account.ts";
import { rowBytes } from "../call-record/accounted-call.ts";
import { type KeyOp, type LeafOp, leavesOf } from "../call-record/action.ts";

export type Share = {
  readonly range: KeyRange;
  rows: number;
  readonly read: number;
  readonly written: number;
  /**
   * The weight that `spread` uses to estimate how many rows this operation scanned. Only a range read without its own
   * count of scanned rows needs the estimate. Its weight is its number of keys plus one. All other operations have the
   * weight 0.
   */
  readonly size: number;
};

/**
 * Returns the cost of a finished request for each of its keys or ranges. The list is empty if it names no key.
 * @param lacksSpace the request was refused for lack of space. Its puts then count as written, because an operator must
 * still be able to see who has filled that space.
 */
export function sharesOf({ action: { op }, outcome, hasPutKey, rowsScanned }: CallRecord, lacksSpace = false): Share[] {
  const shares: Share[] = [];
  if (op === undefined) return shares;
  if (outcome !== undefined) collect(op, outcome, shares);
  else if (op.op === "put" && hasPutKey) shares.push(shareOf(op, undefined));
  else if (lacksSpace) for (const leaf of leavesOf(op)) if (leaf.op === "put") shares.push(shareOf(leaf, undefined));
  const range = shares.length === 0 ? mainRange(op) : undefined;
  if (range !== undefined) shares.push({ range, rows: 0, read: 0, written: 0, size: 0 });
  if (rowsScanned > 0 && shares.length > 0) spread(rowsScanned, shares);
  return shares;
}

function collect(op: KeyOp, outcome: OpOutcome, shares: Share[]): void {
  if (op.op !== "txn") shares.push(shareOf(op, outcome));
  else if (outcome.kind === "txn") {
    const branch = outcome.succeeded ? op.success : op.failure;
    outcome.outcomes.forEach((inner, i) => {
      if (i < branch.length) collect(branch[i]!, inner, shares);
    });
  }
}

function shareOf(op: LeafOp, outcome: OpOutcome | undefined): Share {
  const { range } = op;
  const read = outcome === undefined ? 0 : rowBytes(outcome);
  const written = op.op === "put" ? range.from.length + (op.valueBytes ?? 0) : 0;
  if (outcome?.kind === "deleteRange") return { range, rows: outcome.deleted, read, written, size: 0 };
  if (outcome?.kind !== "range") return { range, rows: 0, read, written, size: 0 };
  const rows = range.single ? outcome.count : outcome.scanned;
  return { range, rows: rows ?? 0, read, written, size: rows === undefined ? outcome.count + 1 : 0 };
}

/** Returns the range to which a request is attributed if no operation ran, or if its outcome is unknown. */
function mainRange(op: KeyOp): KeyRange | undefined {
  if (op.op !== "txn") return op.range;
  const ranges = [...op.compare, ...leavesOf(op).map(({ range }) => range)];
  return ranges.find(({ single }) => !single) ?? ranges[0];
}

/** Distributes the scanned rows that are not yet attributed among the shares, in proportion to their `size`. */
function spread(rowsScanned: number, shares: readonly Share[]): void {
  let rows = shares.reduce((left, share) => left - share.rows, rowsScanned);
  let size = shares.reduce((sum, share) => sum + share.size, 0);
  if (rows <= 0) return;
  if (size === 0) shares[0]!.rows += rows;
  for (const share of shares) {
    if (share.size === 0) continue;
    share.rows = Math.round((rows * share.size) / size);
    rows -= share.rows;
    size -= share.size;
  }
}
