/**
 * Encodes KV responses directly from the state machine's results. Rows are already encoded KeyValues, and are copied as
 * they are. The output equals the generated codec's byte for byte, and no intermediate objects are made.
 */
import { assert, Slab, unreachable } from "@quorate/base";
import type { DeleteRangeOutcome, OpOutcome, PutOutcome, RangeOutcome, RowBatch, TxnOutcome } from "@quorate/machine";
import { sizeNumber, Writer } from "@quorate/proto";
import { HeaderEncoder, type HeaderSource } from "../call/header.ts";

/**
 * The size of the buffer from which short responses are allocated. They can share a buffer because they are sent at
 * about the same time. A long response gets its own array.
 */
const SLAB_BYTES = 64 * 1024;

/** Protobuf tags: the field number times 8, plus 2 for a length-delimited field. */
const HEADER = 10;
const RANGE_KVS = 18;
const RANGE_MORE = 24;
const RANGE_COUNT = 32;
const STREAM_RANGE = 10;
const PUT_PREV = 18;
const DELETE_DELETED = 16;
const DELETE_PREV = 26;
const TXN_SUCCEEDED = 16;
const TXN_RESPONSES = 26;
const REVISION = 24;
const OP_TAGS: Readonly<Record<OpOutcome["kind"], number>> = { range: 10, put: 18, deleteRange: 26, txn: 34 };

/** A message of `byteLength` bytes in parts. */
export type ResponseParts = { readonly byteLength: number; readonly parts: (Uint8Array | RowBatch)[] };

export class KvEncoder {
  readonly #header: HeaderEncoder;
  readonly #slab = new Slab(SLAB_BYTES);

  constructor(server: HeaderSource) {
    this.#header = new HeaderEncoder(server);
  }

  range(outcome: RangeOutcome): Uint8Array {
    const header = this.#header.size(outcome.revision);
    const w = this.#writer(header + sizeRangeFields(outcome));
    this.#header.write(w, outcome.revision);
    writeRangeFields(w, outcome);
    return w.bytes;
  }

  /**
   * Encodes a long response as a list of parts. A long read has already made the parts for its rows (`packed`), and
   * the list includes them as they are. Returns undefined if the outcome has no packed rows.
   */
  parts(outcome: RangeOutcome | TxnOutcome): ResponseParts | undefined {
    const packed = packedBytes(outcome);
    if (packed === 0) return undefined;
    const isRange = outcome.kind === "range";
    const byteLength = this.#header.size(outcome.revision) + sizeRead(outcome);
    const w = new PartsWriter(byteLength - packed);
    this.#header.write(w, outcome.revision);
    if (isRange) writeRangeFields(w, outcome);
    else writeTxnFields(w, outcome);
    return { byteLength, parts: w.finish() };
  }

  put({ revision, prevRow }: PutOutcome): Uint8Array {
    const header = this.#header.size(revision);
    const w = this.#writer(header + (prevRow === undefined ? 0 : sizeField(prevRow.length)));
    this.#header.write(w, revision);
    if (prevRow !== undefined) writeRow(w, PUT_PREV, prevRow);
    return w.bytes;
  }

  deleteRange(outcome: DeleteRangeOutcome): Uint8Array {
    const header = this.#header.size(outcome.revision);
    const w = this.#writer(header + sizeDeleteFields(outcome));
    this.#header.write(w, outcome.revision);
    writeDeleteFields(w, outcome);
    return w.bytes;
  }

  txn(outcome: TxnOutcome): Uint8Array {
    const header = this.#header.size(outcome.revision);
    const w = this.#writer(header + sizeTxnFields(outcome));
    this.#header.write(w, outcome.revision);
    writeTxnFields(w, outcome);
    return w.bytes;
  }

  /** Encodes a RangeStream response other than the last. It contains only rows. */
  streamPiece(rows: readonly Uint8Array[]): Uint8Array {
    const length = sizeRows(rows);
    const w = this.#writer(sizeField(length));
    w.number(STREAM_RANGE);
    w.number(length);
    writeRows(w, RANGE_KVS, rows);
    return w.bytes;
  }

  /** Encodes the last RangeStream response, which also has the header and the count. */
  streamEnd(outcome: RangeOutcome): Uint8Array {
    const length = this.#header.size(outcome.revision) + sizeRangeFields(outcome);
    const w = this.#writer(sizeField(length));
    w.number(STREAM_RANGE);
    w.number(length);
    this.#header.write(w, outcome.revision);
    writeRangeFields(w, outcome);
    return w.bytes;
  }

  #writer(length: number): Writer {
    return new Writer(this.#slab.allocate(length));
  }
}

/** The length of a read's response without its header. */
export function sizeRead(outcome: RangeOutcome | TxnOutcome): number {
  return outcome.kind === "range" ? sizeRangeFields(outcome) : sizeTxnFields(outcome);
}

/** Encodes rows as they appear in a RangeResponse. */
export function encodeRows(rows: readonly Uint8Array[]): Uint8Array {
  const w = new Writer(new Uint8Array(sizeRows(rows)));
  writeRows(w, RANGE_KVS, rows);
  return w.bytes;
}

/** Writes the tag and length prefix of a row in a range response. Returns false if the row would not fit. */
export function beginRow(w: Writer, length: number): boolean {
  if (w.pos + sizeField(length) > w.bytes.length) return false;
  w.number(RANGE_KVS);
  w.number(length);
  return true;
}

function packedBytes(outcome: OpOutcome): number {
  if (outcome.kind === "range") return outcome.packed?.byteLength ?? 0;
  return outcome.kind === "txn" ? outcome.outcomes.reduce((sum, inner) => sum + packedBytes(inner), 0) : 0;
}

/** The encoded size of a field with a one-byte tag and a payload of `length` bytes. */
export function sizeField(length: number): number {
  return 1 + sizeNumber(length) + length;
}

function sizeRows(rows: readonly Uint8Array[]): number {
  let size = 0;
  for (let i = 0; i < rows.length; i++) size += sizeField(rows[i]!.length);
  return size;
}

function writeRows(w: Writer, tag: number, rows: readonly Uint8Array[]): void {
  for (let i = 0; i < rows.length; i++) writeRow(w, tag, rows[i]!);
}

function writeRow(w: Writer, tag: number, row: Uint8Array): void {
  w.number(tag);
  w.view(row);
}

function sizeRangeFields({ packed, rows, more, count }: RangeOutcome): number {
  const packedLength = packed === undefined ? 0 : packed.byteLength;
  return packedLength + sizeRows(rows) + (more ? 2 : 0) + (count === 0 ? 0 : 1 + sizeNumber(count));
}

function writeRangeFields(w: Writer, { packed, rows, more, count }: RangeOutcome): void {
  if (packed !== undefined) {
    assert(w instanceof PartsWriter, "packed rows are sent in parts");
    w.insert(packed.parts);
  }
  writeRows(w, RANGE_KVS, rows);
  if (more) {
    w.number(RANGE_MORE);
    w.bool(true);
  }
  if (count === 0) return;
  w.number(RANGE_COUNT);
  w.number(count);
}

function sizeDeleteFields({ deleted, prevRows }: DeleteRangeOutcome): number {
  return (deleted === 0 ? 0 : 1 + sizeNumber(deleted)) + sizeRows(prevRows);
}

function writeDeleteFields(w: Writer, { deleted, prevRows }: DeleteRangeOutcome): void {
  if (deleted !== 0) {
    w.number(DELETE_DELETED);
    w.number(deleted);
  }
  writeRows(w, DELETE_PREV, prevRows);
}

function sizeTxnFields({ succeeded, outcomes }: TxnOutcome): number {
  let size = succeeded ? 2 : 0;
  for (let i = 0; i < outcomes.length; i++) size += sizeField(sizeField(sizeOp(outcomes[i]!)));
  return size;
}

function writeTxnFields(w: Writer, { succeeded, outcomes }: TxnOutcome): void {
  if (succeeded) {
    w.number(TXN_SUCCEEDED);
    w.bool(true);
  }
  for (let i = 0; i < outcomes.length; i++) {
    const outcome = outcomes[i]!;
    const length = sizeOp(outcome);
    w.number(TXN_RESPONSES);
    w.number(sizeField(length));
    w.number(OP_TAGS[outcome.kind]);
    w.number(length);
    writeOp(w, outcome);
  }
}

/**
 * Returns the length of one operation's response within a transaction. The header of such a response holds only a
 * revision. For a nested transaction, the header is empty.
 */
function sizeOp(outcome: OpOutcome): number {
  switch (outcome.kind) {
    case "range":
      return sizeOpHeader(outcome.revision) + sizeRangeFields(outcome);
    case "put":
      return sizeOpHeader(outcome.revision) + (outcome.prevRow === undefined ? 0 : sizeField(outcome.prevRow.length));
    case "deleteRange":
      return sizeOpHeader(outcome.revision) + sizeDeleteFields(outcome);
    case "txn":
      return sizeOpHeader(0) + sizeTxnFields(outcome);
    default:
      return unreachable(outcome);
  }
}

function writeOp(w: Writer, outcome: OpOutcome): void {
  switch (outcome.kind) {
    case "range":
      writeOpHeader(w, outcome.revision);
      writeRangeFields(w, outcome);
      break;
    case "put":
      writeOpHeader(w, outcome.revision);
      if (outcome.prevRow !== undefined) writeRow(w, PUT_PREV, outcome.prevRow);
      break;
    case "deleteRange":
      writeOpHeader(w, outcome.revision);
      writeDeleteFields(w, outcome);
      break;
    case "txn":
      writeOpHeader(w, 0);
      writeTxnFields(w, outcome);
      break;
    default:
      unreachable(outcome);
  }
}

function sizeOpHeader(revision: number): number {
  return revision === 0 ? 2 : sizeField(1 + sizeNumber(revision));
}

function writeOpHeader(w: Writer, revision: number): void {
  w.number(HEADER);
  if (revision === 0) {
    w.number(0);
    return;
  }
  w.number(1 + sizeNumber(revision));
  w.number(REVISION);
  w.number(revision);
}

/** Writes a message around the parts that hold its rows, without copying them. */
class PartsWriter extends Writer {
  readonly #parts: (Uint8Array | RowBatch)[] = [];
  #start = 0;

  /** @param length the size of the message, not counting the inserted parts. */
  constructor(length: number) {
    super(new Uint8Array(length));
  }

  /** Inserts parts at the current position. */
  insert(parts: readonly (Uint8Array | RowBatch)[]): void {
    this.#cut();
    for (const part of parts) this.#parts.push(part);
  }

  /** The whole message in order. */
  finish(): (Uint8Array | RowBatch)[] {
    this.#cut();
    return this.#parts;
  }

  #cut(): void {
    if (this.pos > this.#start) this.#parts.push(this.bytes.subarray(this.#start, this.pos));
    this.#start = this.pos;
  }
}
