/**
 * Encodes watch events. Each event is encoded once, in the wire format of a WatchResponse, and shared by all watchers
 * that receive it. The event of a put contains the stored row unchanged, so nothing is decoded between the backend and
 * the socket.
 *
 *     0x5a len | 0x08 0x01 (deletions) | 0x12 len KeyValue | 0x1a len previous KeyValue (with prev_kv)
 */
import type { Slab } from "@quorate/base";
import { decodeEvent, type Event, Reader, sizeNumber, Writer } from "@quorate/proto";
import type { Change } from "../change.ts";

const TAG_EVENTS = 0x5a;
const TAG_TYPE = 0x08;
const TYPE_DELETE = 1;
const TAG_KV = 0x12;
const TAG_PREV_KV = 0x1a;
const TAG_MOD_REVISION = 0x18;
const TYPE_BYTES = 2;

/**
 * Looks up the KeyValue that a change replaced, for watchers that ask for `prev_kv`. etcd reads it when the response is
 * sent. We read it when the event is queued, because a compaction could remove it in between.
 */
export interface PreviousRows {
  previousRow(change: Change): Uint8Array | undefined;
}

/** One change as a watch event. It caches its encodings, and reads the key's previous KeyValue at most once. */
export class WatchEvent {
  readonly change: Change;
  readonly #slab: Slab;
  readonly #previous: PreviousRows;
  #previousRow: Uint8Array | undefined = undefined;
  #isPreviousRead = false;
  #plain: Uint8Array | undefined = undefined;
  #withPrevious: Uint8Array | undefined = undefined;

  constructor(change: Change, slab: Slab, previous: PreviousRows) {
    this.change = change;
    this.#slab = slab;
    this.#previous = previous;
  }

  get isPreviousRead(): boolean {
    return this.#isPreviousRead;
  }

  /** The event as an element of WatchResponse.events, with its tag and length. */
  encoded(prevKv: boolean): Uint8Array {
    if (this.#previousIf(prevKv) === undefined) {
      this.#plain ??= this.#encode(false);
      return this.#plain;
    }
    this.#withPrevious ??= this.#encode(true);
    return this.#withPrevious;
  }

  /** Returns the size that the encoded event would have, without encoding it. */
  size(prevKv: boolean): number {
    return fieldBytes(eventBytes(this.change, this.#previousIf(prevKv)));
  }

  /** Writes the encoded event to `w`. The bytes are the same as those of `encoded`. */
  write(w: Writer, prevKv: boolean): void {
    writeEvent(w, this.change, this.#previousIf(prevKv));
  }

  /** Reads the key's previous KeyValue, and returns its length. */
  previousBytes(): number {
    return this.#previousIf(true)?.length ?? 0;
  }

  #encode(prevKv: boolean): Uint8Array {
    const w = new Writer(this.#slab.allocate(this.size(prevKv)));
    this.write(w, prevKv);
    return w.bytes;
  }

  #previousIf(prevKv: boolean): Uint8Array | undefined {
    if (!prevKv) return undefined;
    if (!this.#isPreviousRead) this.#previousRow = this.#previous.previousRow(this.change);
    this.#isPreviousRead = true;
    return this.#previousRow;
  }
}

/** The events of one watch response, in revision order. Watchers that get the same events share one batch. */
export class EventBatch {
  readonly events: readonly WatchEvent[];
  readonly #prevKv: boolean;
  #encoded: Uint8Array | undefined = undefined;
  /** Caches the last result of `split`, because all watchers that share this batch split it in the same way. */
  #parts: { readonly maxBytes: number; readonly batches: readonly EventBatch[] } | undefined = undefined;

  constructor(events: readonly WatchEvent[], prevKv: boolean) {
    this.events = events;
    this.#prevKv = prevKv;
  }

  /** The revision of the last event. */
  get lastRev(): number {
    return this.events[this.events.length - 1]!.change.main;
  }

  /** Returns the encoded `events` field of a WatchResponse. Append it to the encoding of the other fields. */
  encoded(): Uint8Array {
    this.#encoded ??= this.events.length === 1 ? this.events[0]!.encoded(this.#prevKv) : this.#join();
    return this.#encoded;
  }

  /** The events as objects, for tests and for callers that do not send bytes. */
  decoded(): Event[] {
    return this.events.map((event) => decodeTagged(event.encoded(this.#prevKv)));
  }

  /** Returns a batch of the events at `minRev` or later. If no event is earlier, returns this batch itself. */
  since(minRev: number): EventBatch {
    if (this.events[0]!.change.main >= minRev) return this;
    return new EventBatch(
      this.events.filter(({ change }) => change.main >= minRev),
      this.#prevKv,
    );
  }

  /**
   * Splits the batch into parts of at most `maxBytes` encoded bytes. Each part has at least one event, even if that
   * event is larger. If the whole batch fits, it is the only part.
   */
  split(maxBytes: number): readonly EventBatch[] {
    if (this.#parts?.maxBytes !== maxBytes) this.#parts = { maxBytes, batches: this.#split(maxBytes) };
    return this.#parts.batches;
  }

  #split(maxBytes: number): readonly EventBatch[] {
    if (this.events.length < 2 || this.#bytes() < maxBytes) return [this];
    const parts: EventBatch[] = [];
    let part: WatchEvent[] = [];
    let bytes = 0;
    for (const event of this.events) {
      const size = event.size(this.#prevKv);
      if (part.length > 0 && bytes + size >= maxBytes) {
        parts.push(new EventBatch(part, this.#prevKv));
        part = [];
        bytes = 0;
      }
      part.push(event);
      bytes += size;
    }
    parts.push(new EventBatch(part, this.#prevKv));
    return parts;
  }

  /** Encodes all events straight into one array, so that each row is copied only once. */
  #join(): Uint8Array {
    const w = new Writer(new Uint8Array(this.#bytes()));
    for (const event of this.events) event.write(w, this.#prevKv);
    return w.bytes;
  }

  /** Returns the encoded size of the batch without encoding it. */
  #bytes(): number {
    let bytes = 0;
    for (const event of this.events) bytes += event.size(this.#prevKv);
    return bytes;
  }
}

function decodeTagged(bytes: Uint8Array): Event {
  const r = new Reader(bytes, 1);
  return decodeEvent(r.view());
}

function kvBytes({ row, tombstone, main }: Change): number {
  return tombstone ? row.length + 1 + sizeNumber(main) : row.length;
}

function eventBytes(change: Change, previous: Uint8Array | undefined): number {
  const size = (change.tombstone ? TYPE_BYTES : 0) + fieldBytes(kvBytes(change));
  return previous === undefined ? size : size + fieldBytes(previous.length);
}

function writeEvent(w: Writer, change: Change, previous: Uint8Array | undefined): void {
  const { row, tombstone, main } = change;
  w.number(TAG_EVENTS);
  w.number(eventBytes(change, previous));
  if (tombstone) {
    w.number(TAG_TYPE);
    w.number(TYPE_DELETE);
  }
  w.number(TAG_KV);
  w.number(kvBytes(change));
  w.bytes.set(row, w.pos);
  w.pos += row.length;
  if (tombstone) {
    w.number(TAG_MOD_REVISION);
    w.number(main);
  }
  if (previous !== undefined) {
    w.number(TAG_PREV_KV);
    w.view(previous);
  }
}

/** Bytes of a field with a one-byte tag and this many bytes of content. */
function fieldBytes(length: number): number {
  return 1 + sizeNumber(length) + length;
}
