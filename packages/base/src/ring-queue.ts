/**
 * A bounded FIFO queue that avoids the cost of `Array.shift`. A full queue refuses new items. The caller then decides
 * what to do, such as dropping the item or responding "busy".
 *
 *     head          tail
 *      v             v
 *   [ ,a,b,c,d,e,f,g, , ]      capacity is a power of two, grown on demand up to `limit`
 */
export class RingQueue<T> {
  readonly limit: number;
  #slots: (T | undefined)[];
  #head = 0;
  #length = 0;

  /** @param limit most items the queue may hold; at least 1. */
  constructor(limit: number) {
    this.limit = limit;
    this.#slots = new Array(16);
  }

  get length(): number {
    return this.#length;
  }

  /** Appends `item`; false (and nothing changed) when the queue is full. */
  push(item: T): boolean {
    if (this.#length >= this.limit) return false;
    if (this.#length === this.#slots.length) this.#grow();
    this.#slots[(this.#head + this.#length) & (this.#slots.length - 1)] = item;
    this.#length++;
    return true;
  }

  /** Takes the oldest item; undefined when the queue is empty. */
  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#slots[this.#head];
    this.#slots[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#slots.length - 1);
    this.#length--;
    return item;
  }

  /** The oldest item without taking it. */
  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#slots[this.#head];
  }

  /** The item at this position from the oldest, which must be below `length`. */
  at(position: number): T {
    return this.#slots[(this.#head + position) & (this.#slots.length - 1)] as T;
  }

  /** Takes everything, oldest first. */
  drain(): T[] {
    const items: T[] = [];
    for (let n = this.#length; n > 0; n--) items.push(this.shift() as T);
    return items;
  }

  #grow(): void {
    const old = this.#slots;
    const next: (T | undefined)[] = new Array(old.length * 2);
    for (let i = 0; i < this.#length; i++) next[i] = old[(this.#head + i) & (old.length - 1)];
    this.#slots = next;
    this.#head = 0;
  }
}
