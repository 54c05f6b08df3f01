/**
 * Sends a long response in parts (response-rows.ts), at the client's pace. The rows of a batch are read shortly before
 * it is sent, so a response takes little memory however long it is and however slowly it is read.
 *
 *     batch --the backend's thread copies its rows--> --a read encodes it (row-batch.ts)--> bytes --> client
 *
 * Meanwhile the response holds nothing that a compaction or a defragmentation waits for. Its pins keep the rows that a
 * compaction removes. If they are lost, or a snapshot replaces the store, the call fails, and the client reads again.
 */
import { type CopiedRows, StatusCode } from "@quorate/base";
import type { RowBatch, Work } from "@quorate/machine";
import type { RangeScope, RowPin, RowPins, Store } from "@quorate/mvcc";
import type { Call } from "../call/call.ts";
import { failRead } from "../call/checks.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { ResponseParts } from "./encoding.ts";
import type { KvReads } from "./reads.ts";
import { copyRequestOf, encodeBatch, fillerOf } from "./row-batch.ts";

/** The longest message that etcd sends. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;
/** This many parts are prepared while the client reads an earlier one. */
const PARTS_AHEAD = 2;
/** All pins together may keep the bytes of this many parts, which is 128 MiB. */
const KEPT_PARTS = 1_024;

/** Returns the most memory that a response takes while it is sent: its parts, and the rows that are read ahead. */
export function memoryToSend({ parts }: ResponseParts): number {
  const ahead = parts
    .values()
    .filter(isBatch)
    .take(PARTS_AHEAD + 1);
  return ahead.reduce((sum, { byteLength }) => sum + byteLength, sumOfParts(parts));
}

/** Responds with `parts`, and takes ownership of them. Call it within the read that has made them. */
export function respondInParts<Req, Res>(
  server: EtcdServer,
  reads: KvReads,
  call: Call<Req, Res>,
  { byteLength, parts }: ResponseParts,
): void {
  if (byteLength > MAX_MESSAGE_BYTES) {
    const message = `grpc: trying to send message larger than max (${byteLength} vs. ${MAX_MESSAGE_BYTES})`;
    return call.fail(StatusCode.ResourceExhausted, message);
  }
  new LongResponse(server, reads, call as Call<unknown, unknown>, parts).start(byteLength);
}

class LongResponse {
  readonly #server: EtcdServer;
  readonly #reads: KvReads;
  readonly #call: Call<unknown, unknown>;
  /** A batch is replaced by its bytes when they are ready, and each part is dropped when it is sent. */
  readonly #parts: (Uint8Array | RowBatch | undefined)[];
  readonly #storePins: RowPins;
  /** One pin for each range that has batches. */
  readonly #pins = new Map<RangeScope, RowPin>();
  /** For a single batch, the way to the thread and back takes longer than it saves. */
  readonly #usesThread: boolean;
  /** The memory of `#parts`, and of the rows that are being read. */
  #keptBytes: number;
  #sent = 0;
  #prepared = 0;
  #hasCapacity = true;
  /** A response that has failed may still have to be completed, with filler in the place of its rows. */
  #state: "sending" | "filling" | "over" = "sending";

  constructor(server: EtcdServer, reads: KvReads, call: Call<unknown, unknown>, parts: ResponseParts["parts"]) {
    this.#server = server;
    this.#reads = reads;
    this.#call = call;
    this.#parts = parts;
    this.#keptBytes = sumOfParts(parts);
    this.#storePins = server.machine.parts.store.pins;
    const batches = parts.filter(isBatch);
    this.#usesThread = batches.length > 1;
    for (const { scope, firstKey } of batches)
      if (!this.#pins.has(scope))
        this.#pins.set(scope, this.#storePins.add(scope, firstKey, KEPT_PARTS * reads.partBytes));
  }

  start(byteLength: number): void {
    const call = this.#call;
    call.onDrain = () => {
      this.#hasCapacity = true;
      this.#send();
    };
    call.onCancel = () => this.#stop("over");
    call.respondSliced(byteLength, true);
    this.#send();
  }

  #send(): void {
    const parts = this.#parts;
    while (this.#hasCapacity && this.#state !== "over") {
      const part = parts[this.#sent];
      if (part === undefined || (isBatch(part) && this.#state === "sending")) break;
      parts[this.#sent++] = undefined;
      this.#keptBytes -= bytesOf(part);
      this.#hasCapacity = this.#call.writeSlice(isBatch(part) ? fillerOf(part) : part);
    }
    if (this.#call.isFinished) this.#stop("over");
    const end = Math.min(parts.length, this.#sent + PARTS_AHEAD);
    while (this.#state === "sending" && this.#prepared < end) this.#prepare(this.#prepared++);
    this.#call.keep?.(this.#keptBytes);
  }

  #prepare(at: number): void {
    const batch = this.#parts[at];
    if (batch === undefined || !isBatch(batch)) return;
    this.#keptBytes += batch.byteLength - bytesOf(batch);
    const encode = (copied?: CopiedRows): void =>
      this.#reads.addRows(this.#call, (store) => this.#encode(at, batch, store, copied));
    const { backend } = this.#server.machine.parts.store;
    if (!this.#usesThread || batch.isCached || backend.copyRows?.(copyRequestOf(batch), encode) !== true) encode();
  }

  *#encode(at: number, batch: RowBatch, store: Store, copied: CopiedRows | undefined): Work<void> {
    const pin = this.#pins.get(batch.scope);
    if (pin === undefined) return;
    const failing = { fail: this.#fail };
    try {
      const bytes = yield* encodeBatch(batch, { store, pin, copied }, this.#reads.budget);
      if (bytes === undefined) return failCall(failing, "RowsGone");
      if (this.#state !== "sending") return;
      this.#parts[at] = bytes;
      // Batches can be encoded out of order. Once the earlier ones are ready too, their keys are not needed.
      if (!this.#parts.slice(this.#sent, at).some(isBatch)) pin.from = batch.firstKey;
    } catch (error) {
      return failRead(this.#server, failing, error);
    }
    this.#send();
  }

  readonly #fail = (code: StatusCode, message: string): void => {
    if (this.#state !== "sending") return;
    this.#stop(this.#call.failSliced(code, message) ? "filling" : "over");
    this.#send();
  };

  #stop(state: "filling" | "over"): void {
    this.#state = state;
    for (const pin of this.#pins.values()) this.#storePins.release(pin);
    this.#pins.clear();
    if (state === "over") this.#parts.length = 0;
  }
}

function sumOfParts(parts: ResponseParts["parts"]): number {
  return parts.reduce((sum, part) => sum + bytesOf(part), 0);
}

function bytesOf(part: Uint8Array | RowBatch): number {
  return isBatch(part) ? part.places.byteLength : part.length;
}

function isBatch(part: Uint8Array | RowBatch | undefined): part is RowBatch {
  return part !== undefined && !(part instanceof Uint8Array);
}
