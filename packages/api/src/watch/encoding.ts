/**
 * Encodes the fields of a watch response that precede its events. The events themselves are encoded elsewhere, once for
 * all watchers. The watchers of one change also share the encoded header, so only the watch ID is written for each
 * watcher.
 */
import type { WatchReply } from "@quorate/mvcc";
import { encodeWatchResponse, type HistoryQuery, newWatchResponse, Writer } from "@quorate/proto";
import { HeaderEncoder, newHeader } from "../call/header.ts";
import { historyFieldsFor } from "../call/history.ts";
import type { EtcdServer } from "../etcd-server.ts";

/** Enough for a header, a watch ID and a flag. */
const HEAD_BYTES = 128;
const WATCH_ID_TAG = 16;
const FRAGMENT_TAG = 56;

/** The interval of heartbeats on a stream that has asked for them. */
export const HEARTBEAT_MS = 2_000;

export function encodeHeartbeat(): Uint8Array {
  return encodeWatchResponse(newWatchResponse({ watchId: -1, heartbeatMs: HEARTBEAT_MS }));
}

export class WatchEncoder {
  readonly #server: EtcdServer;
  readonly #header: HeaderEncoder;
  readonly #writer = new Writer(new Uint8Array(HEAD_BYTES));
  /** The revision, term and length of the header that is cached at the start of the buffer. */
  #revision = -1;
  #term = -1;
  #headerBytes = 0;

  constructor(server: EtcdServer) {
    this.#server = server;
    this.#header = new HeaderEncoder(server);
  }

  /** The buffer into which `head` writes. */
  get bytes(): Uint8Array {
    return this.#writer.bytes;
  }

  /** Writes the fields that precede a response's events into `bytes`, and returns their length. */
  head({ revision, watchId, fragment }: WatchReply): number {
    const w = this.#writer;
    const { term } = this.#server.raft;
    if (revision !== this.#revision || term !== this.#term) {
      w.pos = 0;
      this.#header.size(revision);
      this.#header.write(w, revision);
      this.#headerBytes = w.pos;
      this.#revision = revision;
      this.#term = term;
    }
    w.pos = this.#headerBytes;
    if (watchId !== 0) {
      w.number(WATCH_ID_TAG);
      w.int(watchId);
    }
    if (fragment) {
      w.number(FRAGMENT_TAG);
      w.bool(true);
    }
    return w.pos;
  }

  /**
   * Encodes a response without events.
   * @param query the client's latest request for the history ID, by which it detects a restore.
   */
  control(reply: WatchReply, query?: HistoryQuery, hasHeartbeats = false): Uint8Array {
    const { watchId, created, canceled, compactRevision, cancelReason } = reply;
    const header = newHeader(this.#server, reply.revision);
    const history = historyFieldsFor(this.#server, created ? query : undefined);
    const heartbeatMs = created && hasHeartbeats ? HEARTBEAT_MS : 0;
    return encodeWatchResponse(
      newWatchResponse({ header, watchId, created, canceled, compactRevision, cancelReason, heartbeatMs, ...history }),
    );
  }
}
