/**
 * Passes a short WAL append to the storage thread through a slot: a buffer in shared memory that holds one request. The
 * slot avoids `postMessage`, which costs more than a single write does. If the slot is occupied or too small, the
 * append is sent as a message after all. That happens under load, when many writes share the cost of one message.
 *
 * Only the sending thread fills the slot, and only the storage thread empties it. A flag says whether the slot is full.
 * Each thread sets the flag atomically after it has finished with the other fields. So the other thread never sees a
 * partly written request.
 */
import { Slab } from "@quorate/base";
import type { StorageRequest } from "./storage-protocol.ts";

type AppendRequest = Extract<StorageRequest, { readonly kind: "append" }>;

const Field = { Id: 0, Bytes: 1, StateBytes: 2, MustSync: 3, FirstIndex: 4, LastIndex: 5, Entries: 6 } as const;
const FIELDS_AT = 8;
const BYTES_AT = 64;
/** The capacity of the slot. A longer batch is transferred in a message, which needs no copy. */
const MAX_BYTES = 16 * 1024;
const NONE = -1;
const FREE = 0;
const FULL = 1;

export class AppendSlot {
  readonly memory: SharedArrayBuffer;
  readonly #flag: Int32Array;
  readonly #fields: Float64Array;
  readonly #bytes: Uint8Array;
  readonly #copies = new Slab(4 * MAX_BYTES);

  /** @param memory the `memory` of the other thread's `AppendSlot`. Omit it to create a new slot. */
  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(BYTES_AT + MAX_BYTES)) {
    this.memory = memory;
    this.#flag = new Int32Array(memory, 0, 1);
    this.#fields = new Float64Array(memory, FIELDS_AT, Object.keys(Field).length);
    this.#bytes = new Uint8Array(memory, BYTES_AT);
  }

  /**
   * Copies the request into the slot. Returns false if the slot is occupied or too small. The caller must then send the
   * request as a message.
   */
  offer({ id, batch }: AppendRequest): boolean {
    if (batch.bytes.length > MAX_BYTES || Atomics.load(this.#flag, 0) !== FREE) return false;
    const fields = this.#fields;
    fields[Field.Id] = id;
    fields[Field.Bytes] = batch.bytes.length;
    fields[Field.StateBytes] = batch.state?.length ?? NONE;
    fields[Field.MustSync] = batch.mustSync ? 1 : 0;
    fields[Field.FirstIndex] = batch.firstIndex ?? NONE;
    fields[Field.LastIndex] = batch.lastIndex ?? NONE;
    fields[Field.Entries] = batch.entryCount;
    this.#bytes.set(batch.bytes);
    Atomics.store(this.#flag, 0, FULL);
    return true;
  }

  /**
   * Copies the request with this id out of the slot. Returns undefined if the slot is empty or holds a later request.
   */
  take(id: number): AppendRequest | undefined {
    const fields = this.#fields;
    if (Atomics.load(this.#flag, 0) !== FULL || fields[Field.Id] !== id) return undefined;
    const bytes = this.#copies.copy(this.#bytes.subarray(0, fields[Field.Bytes]));
    const stateBytes = optional(fields[Field.StateBytes]);
    const batch = {
      bytes,
      mustSync: fields[Field.MustSync] === 1,
      firstIndex: optional(fields[Field.FirstIndex]),
      lastIndex: optional(fields[Field.LastIndex]),
      // The encoded HardState is at the end of the batch.
      state: stateBytes === undefined ? undefined : bytes.slice(bytes.length - stateBytes),
      entryCount: fields[Field.Entries]!,
    };
    Atomics.store(this.#flag, 0, FREE);
    return { kind: "append", id, batch };
  }
}

function optional(field: number | undefined): number | undefined {
  return field === NONE ? undefined : field;
}
