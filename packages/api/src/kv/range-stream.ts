/**
 * Serves RangeStream, which returns a range as a series of responses, called pieces. All pieces are read at the same
 * revision. A call holds one piece at a time, and reads the next piece when the client can take more. `KvReads`
 * schedules the reads.
 */
import { bytesFromLatin1, concatBytes } from "@quorate/base";
import { checkRange, newPlainRows, type RangeOutcome, readingRange, type Work } from "@quorate/machine";
import type { Store } from "@quorate/mvcc";
import { decodeKeyValue, type RangeRequest, SortOrder, SortTarget } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { faultOf } from "../call/checks.ts";
import { failCall, type ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { KvEncoder } from "./encoding.ts";
import { type KvReads, mayRange } from "./reads.ts";

/** The number of keys in the first response of a stream. */
const FIRST_KEYS = 10;
/**
 * The maximum size of one piece. Each piece also has a key limit, but that limit is estimated from the sizes of earlier
 * rows, and later rows may be much larger.
 */
const MAX_PIECE_BYTES = 16 * 1024 * 1024;
const NUL: Uint8Array = bytesFromLatin1("\0");

type StreamCall = Call<RangeRequest, Uint8Array>;

/** A stream's position. */
type Progress = {
  readonly request: RangeRequest;
  /** Where the next piece begins. */
  key: Uint8Array;
  /** How many more keys the request's `limit` allows. */
  left: number;
  /** The key limit of the next piece. */
  ask: number;
  /** The size that the next piece will probably have. */
  expectedBytes: number;
  /** The result of the first piece. It has the revision for all later pieces, and the key count of the whole range. */
  first: RangeOutcome | undefined;
};

export class RangeStreams {
  readonly #server: EtcdServer;
  readonly #encoder: KvEncoder;
  readonly #reads: KvReads;

  constructor(server: EtcdServer, encoder: KvEncoder, reads: KvReads) {
    this.#server = server;
    this.#encoder = encoder;
    this.#reads = reads;
  }

  serve(request: RangeRequest, call: StreamCall): void {
    const code = refusal(request);
    if (code !== undefined) return failCall(call, code);
    call.onCancel = () => {};
    const left = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
    const progress: Progress = { request, key: request.key, left, ask: FIRST_KEYS, expectedBytes: 0, first: undefined };
    call.onDrain = () => this.#send(progress, call);
    if (request.serializable && !this.#isLagging) this.#send(progress, call);
    else this.#sendWhenCurrent(progress, call);
  }

  /**
   * Whether the member refuses most calls because it lags. It still accepts RangeStream, but must not return old data.
   */
  get #isLagging(): boolean {
    return this.#server.serving?.forwardsRenewals === true;
  }

  /**
   * Starts sending after a read index. While the member is catching up, a read index that times out is retried, so that
   * only the client's deadline limits the wait, as in etcd.
   */
  #sendWhenCurrent(progress: Progress, call: StreamCall): void {
    this.#server.confirmRead((failure) => {
      if (failure === undefined) this.#send(progress, call);
      else if (failure === "Timeout" && this.#isLagging && !call.isFinished) this.#sendWhenCurrent(progress, call);
      else failCall(call, failure);
    });
  }

  #send(progress: Progress, call: StreamCall): void {
    this.#reads.add(call, (store) => this.#sending(store, progress, call));
  }

  /** Sends pieces until the client's buffers are full. */
  *#sending(store: Store, progress: Progress, call: StreamCall): Work<void> {
    if (!mayRange(this.#server, progress.request, call)) return;
    const again = (): void => this.#send(progress, call);
    while (!call.isFinished && !call.defersRead(progress.expectedBytes, again)) {
      const before = { ...progress };
      const piece = yield* this.#reading(store, progress);
      if (call.defersRead(byteLength(piece.rows), again)) {
        // The piece is dropped, and read again when the connection has capacity.
        Object.assign(progress, before);
        return;
      }
      const { first = piece, request, left } = progress;
      if (request.countOnly || !piece.more || left === 0) {
        call.write(this.#encoder.streamEnd({ ...piece, revision: first.revision, count: first.count }));
        return call.end();
      }
      if (!call.write(this.#encoder.streamPiece(piece.rows))) return;
    }
  }

  /**
   * Reads the next piece and advances past it.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  *#reading(store: Store, progress: Progress): Work<RangeOutcome> {
    const { request, first, key } = progress;
    const revision = first === undefined || request.revision > 0 ? request.revision : first.revision;
    const limit = Math.min(progress.ask, progress.left);
    const query = { ...request, key, revision, limit, uncounted: first !== undefined };
    const [host, view] = [{ budget: this.#reads.budget, newBuffer: newPlainRows }, store.now()];
    // Read in key order, so that the next piece can continue after the last key. Another sort target is honoured only
    // if the whole result fits into one piece.
    const byKey = { ...query, sortTarget: SortTarget.KEY, maxBytes: MAX_PIECE_BYTES };
    let piece = yield* readingRange(store, byKey, host, view);
    const isWhole = first === undefined && (!piece.more || piece.rows.length === progress.left);
    if (isWhole && request.sortTarget !== SortTarget.KEY) piece = yield* readingRange(store, query, host, view);
    progress.first ??= piece;
    const { rows } = piece;
    progress.left -= rows.length;
    const [bytes, { ask }] = [byteLength(rows), progress];
    progress.ask = nextLimit(ask, bytes, this.#server.limits.maxRequestBytes);
    progress.expectedBytes = Math.ceil((bytes * progress.ask) / ask);
    const last = rows.at(-1);
    if (last !== undefined) progress.key = concatBytes([decodeKeyValue(last).key, NUL]);
    return piece;
  }
}

/** Validates a request. Its revision is checked with the first piece. */
function refusal(request: RangeRequest): ServiceErrorCode | undefined {
  const fault = faultOf(() => checkRange(request));
  if (fault !== undefined) return fault;
  const { sortOrder, sortTarget } = request;
  const isKeyOrder = sortOrder === SortOrder.NONE || (sortTarget === SortTarget.KEY && sortOrder === SortOrder.ASCEND);
  if (!isKeyOrder) return "RangeStreamSort";
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const bounds = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision];
  return bounds.every((bound) => bound === 0) ? undefined : "RangeStreamFilter";
}

/** Returns the next piece's key limit, doubled or halved to keep the size of pieces near `maxRequestBytes`. */
function nextLimit(ask: number, bytes: number, maxRequestBytes: number): number {
  if (bytes < maxRequestBytes / 2) return ask * 2;
  return bytes > maxRequestBytes * 2 ? Math.max(1, Math.floor(ask / 2)) : ask;
}

function byteLength(rows: readonly Uint8Array[]): number {
  let length = 0;
  for (let i = 0; i < rows.length; i++) length += rows[i]!.length;
  return length;
}
