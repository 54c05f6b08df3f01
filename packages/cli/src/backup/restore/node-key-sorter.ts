/** An external merge sort. It takes changes in revision order, and yields the surviving keys in key order. */
import { appendRecord, type KeyRecord, readRecords, type Span, Spool } from "./node-spool.ts";

const RUN_BYTES = 32 * 1024 * 1024;
/** The estimated memory that one record uses, not counting its key. */
const RECORD_BYTES = 160;

type Records = Generator<KeyRecord, void>;

export class KeySorter {
  readonly #runBytes: number;
  readonly #spool: Spool;
  /** The sorted runs in the temporary file, oldest first. Within a run, only the last change of each key is kept. */
  readonly #runs: Span[] = [];
  #pending: KeyRecord[] = [];
  #pendingBytes = 0;

  constructor({ dirs, runBytes = RUN_BYTES }: { readonly dirs?: readonly string[]; readonly runBytes?: number }) {
    this.#spool = new Spool(dirs);
    this.#runBytes = runBytes;
  }

  add(record: KeyRecord): void {
    this.#pending.push(record);
    this.#pendingBytes += RECORD_BYTES + record.key.length;
    if (this.#pendingBytes >= this.#runBytes) this.#writeRun();
  }

  *keys(): Records {
    this.#writeRun();
    for (const record of this.#merged(this.#runs)) if (record.value !== undefined) yield record;
  }

  close(): void {
    this.#spool.close();
  }

  #writeRun(): void {
    const at = this.#spool.size;
    // The sort is stable, so a key's changes stay in order.
    const sorted = this.#pending.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
    for (const [i, record] of sorted.entries())
      if (sorted[i + 1]?.key !== record.key) appendRecord(this.#spool, record);
    this.#runs.push({ at, length: this.#spool.size - at });
    this.#pending = [];
    this.#pendingBytes = 0;
  }

  #merged(runs: readonly Span[]): Records {
    if (runs.length === 1) return readRecords(this.#spool, runs[0]);
    const half = runs.length >>> 1;
    return merge(this.#merged(runs.slice(0, half)), this.#merged(runs.slice(half)));
  }
}

function* merge(older: Records, newer: Records): Records {
  let old = older.next().value;
  for (const record of newer) {
    for (; old && old.key <= record.key; old = older.next().value) if (old.key !== record.key) yield old;
    yield record;
  }
  if (old) yield old;
  yield* older;
}
