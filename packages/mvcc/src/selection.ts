/**
 * The first of many rows in some order, without holding all of them where few are wanted, and without sorting all of
 * them at once where many are. Rows that are equal keep the order in which they came.
 *
 *     add --> run of up to 4,096 rows --full: sorted--> few wanted: cut to these, and filled up again
 *                                                   --> many: kept; the runs are merged as rows are taken out
 */

/** A sort of so many takes less than a millisecond. */
const RUN_ROWS = 4_096;

type Place<Order> = {
  readonly order: Order;
  readonly main: number;
  readonly sub: number;
  readonly row: Uint8Array | undefined;
};
/** A sorted run, and where in it the next row is. */
type Head<Order> = { readonly run: readonly Place<Order>[]; readonly number: number; at: number };

export class Selection<Order> {
  readonly #limit: number;
  readonly #compare: (a: Order, b: Order) => number;
  readonly #runRows: number;
  #open: Place<Order>[] = [];
  readonly #runs: Place<Order>[][] = [];
  /** The last wanted row so far, if only few are wanted. */
  #last: Place<Order> | undefined = undefined;
  /** While rows are taken out: the runs by their next row, the last one first. */
  #heads: Head<Order>[] | undefined = undefined;
  #taken = 0;

  /** @param limit rows that will be taken out at most. */
  constructor(limit: number, compare: (a: Order, b: Order) => number, runRows: number = RUN_ROWS) {
    this.#limit = limit;
    this.#compare = compare;
    this.#runRows = runRows;
  }

  /** @param row if the caller has it already. */
  add(order: Order, main: number, sub: number, row?: Uint8Array): void {
    if (this.#last !== undefined && this.#compare(order, this.#last.order) >= 0) return;
    this.#open.push({ order, main, sub, row });
    if (this.#open.length === this.#runRows) this.#closeRun();
  }

  /** The next row in order; undefined after the last, or at the limit. No more can be added from then on. */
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
