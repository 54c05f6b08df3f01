/**
 * The peer port of a member under repair. The port accepts one snapshot from the chosen peer, using the raft
 * transport's normal handlers and checks. It also answers requests for the repair's state. It drops other requests, so
 * the member appears to be down.
 */
import { mkdirSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { dirname, join } from "node:path";
import { idToHex, type Logger } from "@quorate/base";
import { REPAIR_PATH } from "@quorate/control";
import type { Snapshot } from "@quorate/proto";
import { Header, type Identity, type SnapshotStore, Transport } from "@quorate/rafthttp";
import { type DataDir, discardBackend, mapBytes, openLmdbBackend } from "@quorate/storage";
import { snapshotStore } from "../peers/node-peer-links.ts";
import { refuseMisdirected } from "../peers/node-reception.ts";

/** A transfer fails if nothing arrives for this long. */
const STALL_MS = 30_000;
const SNAPSHOT_PATH = /^\/raft\/snapshot(\/|$)/;

type Transfer = { readonly from: string; readonly transport: Transport; readonly stop: () => void };

export class SnapshotReceiver {
  readonly #identity: Identity;
  readonly #store: SnapshotStore;
  readonly #logger: Logger;
  #transfer: Transfer | undefined;

  constructor(identity: Identity, store: SnapshotStore, logger: Logger) {
    this.#identity = identity;
    this.#store = store;
    this.#logger = logger;
  }

  /**
   * Creates a receiver. The receiver must know this machine's LMDB page format. The damaged backend might report a
   * wrong format, so this method reads the format from a temporary empty backend.
   */
  static async open(identity: Identity, dir: DataDir, logger: Logger): Promise<SnapshotReceiver> {
    const file = join(dirname(dir.snap), "backend", "probe", "db.lmdb");
    await discardBackend(file);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(1), onFailure: () => {} });
    const { nativeFormat } = backend;
    await backend.close();
    await discardBackend(file);
    return new SnapshotReceiver(identity, snapshotStore(dir, nativeFormat), logger);
  }

  /** Returns false for a request that the ordinary handlers must answer. */
  handle(request: IncomingMessage, response: ServerResponse): boolean {
    const { url = "", headers } = request;
    if (refuseMisdirected(this.#identity.id, request, response)) return true;
    if (url === REPAIR_PATH) return false;
    const transfer = this.#transfer;
    const isSnapshot = SNAPSHOT_PATH.test(url) && headers[Header.ServerFrom.toLowerCase()] === transfer?.from;
    // Answer probes too, because they tell the sender that a slow transfer has not been abandoned.
    if (transfer && (isSnapshot || url === "/raft/probing")) return transfer.transport.handle(request, response);
    response.destroy();
    return true;
  }

  /** Accepts one snapshot from the member `from`. Returns a function that cancels the transfer. */
  receive(from: bigint, done: (snapshot: Snapshot | undefined) => void): () => void {
    const end = (snapshot?: Snapshot): void => {
      if (this.#transfer !== transfer) return;
      this.stop();
      done(snapshot);
    };
    const stall = setTimeout(end, STALL_MS);
    const ignore = (): void => {};
    const transport = new Transport(
      { identity: this.#identity },
      {
        raft: {
          process: ({ snapshot }) => end(snapshot),
          isIdRemoved: () => false,
          reportUnreachable: ignore,
          reportSnapshot: ignore,
        },
        snapshots: watched(this.#store, () => this.#transfer === transfer && stall.refresh(), end),
        logger: this.#logger,
        onRemoved: ignore,
      },
    );
    const stop = (): void => {
      clearTimeout(stall);
      transport.stop();
    };
    const transfer = { from: idToHex(from), transport, stop };
    this.#transfer = transfer;
    return () => this.stop();
  }

  stop(): void {
    this.#transfer?.stop();
    this.#transfer = undefined;
  }
}

function watched(store: SnapshotStore, onProgress: () => void, onAbort: () => void): SnapshotStore {
  return {
    openSink: async (index) => {
      const sink = await store.openSink(index);
      return {
        write: (chunk) => {
          onProgress();
          return sink.write(chunk);
        },
        commit: () => sink.commit(),
        abort: () => sink.abort().finally(onAbort),
      };
    },
    forFormat: (format) => {
      const other = store.forFormat?.(format);
      return other && watched(other, onProgress, onAbort);
    },
  };
}
