/** Buffers items from callbacks for one `for await` loop. A full buffer pauses the source, so nothing is dropped. */

export type Pausable = { pause(): void; resume(): void };

const MAX_BYTES = 1024 * 1024;
/** An item takes about this much memory even if it is empty. */
const MIN_ITEM_BYTES = 200;

export class Feed<T> {
  #items: T[] = [];
  #bytes = 0;
  #source: Pausable | undefined;
  #end: { readonly error: Error | undefined } | undefined;
  #isDiscarded = false;
  #isRead = false;
  #wake: (() => void) | undefined;

  attach(source: Pausable): void {
    this.#source = source;
  }

  push(item: T, bytes: number): void {
    if (this.#end !== undefined) return;
    this.#items.push(item);
    this.#bytes += Math.max(bytes, MIN_ITEM_BYTES);
    if (this.#bytes > MAX_BYTES) this.#source?.pause();
    this.#wake?.();
  }

  /** Ends the reader's loop after the queued items. If `error` is given, the loop throws it. */
  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake?.();
  }

  /** Drops the queued items, and ends the reader's loop at once. If `error` is given, the loop throws it. */
  discard(error?: Error): void {
    this.#isDiscarded = true;
    this.#items = [];
    this.#end = { error };
    this.#wake?.();
  }

  get hasEnded(): boolean {
    return this.#end !== undefined;
  }

  get isDiscarded(): boolean {
    return this.#isDiscarded;
  }

  async *read(): AsyncGenerator<T, void> {
    if (this.#isRead) throw new TypeError("this stream can be iterated only once");
    this.#isRead = true;
    while (this.#items.length > 0 || this.#end === undefined) {
      if (this.#items.length === 0) await this.#changed();
      const items = this.#items;
      this.#items = [];
      this.#bytes = 0;
      this.#source?.resume();
      for (const item of items) if (!this.#isDiscarded) yield item;
    }
    if (this.#end.error !== undefined) throw this.#end.error;
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}
