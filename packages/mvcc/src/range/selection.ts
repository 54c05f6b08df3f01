/**
 * Sorts the rows of a range request, and returns the first `limit` of them. With a small limit it avoids keeping all
 * rows in memory, and with a large limit it avoids one long sort that would block the event loop. The sort is stable.
 *
 * Rows are collected in a run of up to 4,096, which is sorted when it is full. With a small limit, the run is then cut
 * to the limit and filled up again. With a large limit, every run is kept, and `next` merges the runs.
 */

/** Rows are sorted in batches (runs) of this length. Sorting one batch takes less than a millisecond. */
const RUN_ROWS = 4_096;

type Place<Order> = {
  readonly order: Order;
  readonly main: number;
  readonly sub: number;
  readonly row: Uint8Array | undefined;
};
/** One sorted batch of rows while the batches are merged. `at` is the position of its next row. */
type Head<Order> = { readonly run: readonly Place<Order>[]; readonly number: number; at: number };

export class Selection<Order> {
  readonly #limit: number;
  readonly #compare: (a: Order, b: Order) => number;
  readonly #runRows: number;
  #open: Place<Order>[] = [];
  readonly #runs: Place<Order>[][] = [];
  /**
   * The row in position `limit` among the rows sorted so far. A new row can be in the result only if it sorts before
   * this row, so `add` drops all other rows. This field is set only for small limits.
   */
  #last: Place<Order> | undefined = undefined;
  /** The sorted batches being merged. The batch whose next row sorts first is at the end, where `pop` takes it. */
  #heads: Head<Order>[] | undefined = undefined;
  #taken = 0;

  /**
   * @param limit The maximum number of rows that `next` returns.
   */
  constructor(limit: number, compare: (a: Order, b: Order) => number, runRows: number = RUN_ROWS) {
    this.#limit = limit;
    this.#compare = compare;
    this.#runRows = runRows;
  }

  /**
   * Adds a row, given by its sort value and its revision.
   * @param row The encoded row, if the caller already has it.
   */
  add(order: Order, main: number, sub: number, row?: Uint8Array): void {
    if (this.#last !== undefined && this.#compare(order, this.#last.order) >= 0) return;
    this.#open.push({ order, main, sub, row });
    if (this.#open.length === this.#runRows) this.#closeRun();
  }

  /** Returns the next row in order, or undefined at the end or at the limit. Do not call `add` after calling this. */
  next(): Place<Order> | undefined {
    this.#heads ??= this.#merge();
    const head = this.#taken < this.#limit ? this.#heads.pop() : undefined;
    if (head === undefined) return undefined;
    const place = head.run[head.at++]!;
    if (head.at < head.run.length) this.#insert(this.#heads, head);
    this.#taken++;
    return place;
  }

  #closeRun(): void {
    const run = this.#open.sort((a, b) => this.#compare(a.order, b.order));
    if (this.#limit <= this.#runRows / 2) {
      if (run.length > this.#limit) run.length = this.#limit;
      if (run.length === this.#limit) this.#last = run[run.length - 1];
      return;
    }
    this.#runs.push(run);
    this.#open = [];
  }

  #merge(): Head<Order>[] {
    this.#closeRun();
    if (this.#open.length > 0) this.#runs.push(this.#open);
    const heads: Head<Order>[] = [];
    for (const [number, run] of this.#runs.splice(0).entries())
      if (run.length > 0) this.#insert(heads, { run, number, at: 0 });
    return heads;
  }

  #insert(heads: Head<Order>[], head: Head<Order>): void {
    let low = 0;
    let high = heads.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#isBefore(head, heads[middle]!)) low = middle + 1;
      else high = middle;
    }
    heads.splice(low, 0, head);
  }

  #isBefore(a: Head<Order>, b: Head<Order>): boolean {
    const order = this.#compare(a.run[a.at]!.order, b.run[b.at]!.order);
    return order < 0 || (order === 0 && a.number < b.number);
  }
}
