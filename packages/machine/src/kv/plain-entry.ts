/**
 * Recognizes the most common log entries, and locates their fields without decoding them. Such an entry consists of:
 *
 *     a plain put or a plain transaction (plain-txn.ts), then header { ID, username, auth_revision }
 */
import { decodeUtf8, EMPTY_BYTES } from "@quorate/base";
import { Reader } from "@quorate/proto";
import { ABSENT, FieldScanner } from "./field-scanner.ts";
import { PlainOp, PlainTxnLayout } from "./plain-txn.ts";

/** Protobuf tags of InternalRaftRequest. The tag of `header` takes two bytes. */
const TAG_PUT = 0x22;
const TAG_TXN = 0x32;
const TAG_HEADER = 0xa2;
const TAG_HEADER_END = 0x06;
/** Tags of RequestHeader. */
const TAG_ID = 0x08;
const TAG_USER = 0x12;
const TAG_AUTH_REVISION = 0x18;

/** The fields of the most recently read entry. One instance is reused for all entries. */
export class PlainEntry {
  /** Says whether `put` or `txn` describes the current entry. */
  kind: "put" | "txn" = "put";
  readonly put: PlainOp = new PlainOp();
  readonly txn: PlainTxnLayout = new PlainTxnLayout();
  /** The user who proposed the entry, or "" if it has no user. */
  user = "";
  /** The auth revision at which the user was authenticated; 0 for none. */
  authRevision = 0;
  readonly #fields = new FieldScanner();
  #idAt = 0;
  /**
   * Caches the last user name, both decoded and as bytes, because consecutive entries often have the same user.
   */
  #known = "";
  #knownBytes = EMPTY_BYTES;

  get bytes(): Uint8Array {
    return this.#fields.bytes;
  }

  /** The request id. */
  get id(): bigint {
    return new Reader(this.bytes, this.#idAt).id();
  }

  /**
   * Locates the fields of a log entry. Returns true if it is a put or a transaction that the fast path supports. Call
   * `release` afterwards, whatever the result.
   */
  read(data: Uint8Array): boolean {
    const fields = this.#fields;
    fields.reset(data);
    const isPut = data[0] === TAG_PUT;
    const end = fields.enter(isPut ? TAG_PUT : TAG_TXN, data.length);
    if (end === ABSENT) return false;
    this.kind = isPut ? "put" : "txn";
    return (isPut ? this.put.readPut(fields, end) : this.txn.read(fields, end)) && this.#readHeader(data.length);
  }

  /** Drops the reference to the entry, which may keep a large buffer of entries in memory. */
  release(): void {
    this.#fields.reset(EMPTY_BYTES);
  }

  #readHeader(end: number): boolean {
    const fields = this.#fields;
    if (fields.pos === end || fields.bytes[fields.pos++] !== TAG_HEADER) return false;
    if (fields.enter(TAG_HEADER_END, end) !== end) return false;
    this.#idAt = fields.skipId(TAG_ID, end);
    const userAt = fields.skipBytes(TAG_USER, end);
    const user = userAt === ABSENT ? "" : this.#nameAt(userAt, fields.pos);
    if (this.#idAt === ABSENT || user === undefined) return false;
    this.user = user;
    this.authRevision = Math.max(0, fields.number(TAG_AUTH_REVISION, end));
    return fields.pos === end;
  }

  /** Decodes the user name in [start, end). Returns undefined if it is not valid UTF-8. */
  #nameAt(start: number, end: number): string | undefined {
    const { bytes } = this;
    const length = end - start;
    let same = length === this.#knownBytes.length ? 0 : length + 1;
    while (same < length && bytes[start + same] === this.#knownBytes[same]) same++;
    if (same === length) return this.#known;
    const name = decodeUtf8(bytes.subarray(start, end));
    if (name === undefined) return undefined;
    this.#knownBytes = new Uint8Array(bytes.subarray(start, end));
    this.#known = name;
    return name;
  }
}
