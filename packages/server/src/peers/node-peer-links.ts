/** Implements the host's `Peers`: sends through rafthttp's transport, and passes received messages to the member. */
import type { FileHandle } from "node:fs/promises";
import { freeBytes, hasCode, idToHex, messageOf, type Timers } from "@quorate/base";
import type { BlankLogGate } from "@quorate/control";
import { GUARD_POLL_MS, type MemberHost, type Peers, type TransferGuard } from "@quorate/host";
import { type Message, MessageType } from "@quorate/proto";
import { type Limits, type SnapshotStore, type TlsOptions, Transport } from "@quorate/rafthttp";
import { PeerAckTracker } from "@quorate/raftkit";
import {
  type DataDir,
  encodeIndexedImage,
  indexedFormatOf,
  type LmdbBackend,
  openIndexedSink,
  openNativeSink,
  type PinnedImage,
  snapDbSink,
} from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Metrics } from "../observe/metrics/metrics.ts";
import { peerObserver, timedStore } from "../observe/metrics/observers.ts";
import type { OpenedData } from "../start/node-open-data.ts";
import type { PeerClient } from "./node-peer-client.ts";

/** The backend data for a snapshot, and a saved key index that is not newer than that data. `close` closes both. */
export type PeerImage = PinnedImage & { readonly checkpoint: FileHandle | undefined };

export type PeerLinksOptions = {
  readonly version: string;
  readonly peerUrls: readonly string[];
  readonly peerTls: TlsOptions | undefined;
  readonly peerLimits: Partial<Limits>;
  readonly dir: DataDir;
};

export type PeerLinksDeps = {
  readonly host: () => Pick<MemberHost<LmdbBackend, PeerImage>, "push" | "member" | "noteFailure" | "leaderPosition">;
  readonly peerClient: PeerClient;
  readonly metrics: Metrics;
  readonly timers: Pick<Timers, "every">;
  readonly logger: StructuredLogger;
  /** Set if the member started with an empty log. It screens raft messages, in case the member has lost its disk. */
  readonly gate: BlankLogGate | undefined;
  /** Called when a peer reports that this member was removed. */
  readonly onRemoved: () => void;
  /** Called when a peer has connected, or has left the cluster. */
  readonly onPeerSettled?: () => void;
};

export class PeerLinks implements Peers<PeerImage> {
  readonly transport: Transport;
  readonly peerAcks: PeerAckTracker;
  readonly #deps: PeerLinksDeps;
  /**
   * Whether snapshots are offered as raw LMDB pages. After a damaged page is found, the member sends bbolt images
   * instead. Building a bbolt image can still succeed, because it needs only the rows to be intact.
   */
  #offersNative = true;
  #lastForwardedMs = Number.NEGATIVE_INFINITY;

  constructor(options: PeerLinksOptions, { id, clusterId, start, state }: OpenedData, deps: PeerLinksDeps) {
    const { version, peerUrls, peerTls, peerLimits: limits } = options;
    const { host, gate, logger, metrics, peerClient, onRemoved } = deps;
    this.#deps = deps;
    this.peerAcks = new PeerAckTracker(start.log);
    const identity = { id, clusterId, version, urls: peerUrls };
    this.transport = new Transport(
      { identity, limits, ...(peerTls === undefined ? {} : { tls: peerTls }) },
      {
        raft: {
          process: (message) => {
            const isQueued = gate?.receive(message, (accepted) => this.#receive(accepted)) ?? this.#receive(message);
            if (!isQueued) throw new Error("the event queue is full");
          },
          isIdRemoved: (peer) => host().member.reportsRemovalOf(peer),
          reportUnreachable: (peer) => void host().push({ kind: "unreachable", id: peer }),
          reportDown: (peer) => void host().push({ kind: "down", id: peer }),
          reportSnapshot: (peer, outcome) => void host().push({ kind: "snapshotSent", id: peer, outcome }),
        },
        snapshots: this.#announced(timedStore(metrics, indexedStore(options.dir, state.backend.nativeFormat, logger))),
        logger,
        observer: peerObserver(metrics),
        dialer: peerClient.dialer,
        timers: deps.timers,
        onRemoved,
        onActive: deps.onPeerSettled,
      },
    );
  }

  /** When a peer last forwarded a client's request. */
  get lastForwardedMs(): number {
    return this.#lastForwardedMs;
  }

  send(messages: readonly Message[]): void {
    this.transport.send(messages);
  }

  sendSnapshot(message: Message, image: PeerImage, guard?: TransferGuard): void {
    const abort = new AbortController();
    let sentChunks = 0;
    // `guard` considers the receiver dead when this number stops changing. The count of sent chunks alone can stall
    // during a slow transfer, because socket buffers hide the progress. Raft streams are no help either, because a
    // member under repair has none. So the number includes the round-trip time, which changes whenever the receiver
    // answers a probe.
    const progress = (): number => sentChunks + (this.transport.stats(message.to)?.roundTripMs ?? 0);
    const check = (): void => {
      if (!abort.signal.aborted) this.#abortIf(guard?.(progress()), message.to, abort);
    };
    const poll = guard && setInterval(check, GUARD_POLL_MS).unref();
    const checkpoint = this.#offersNative ? image.checkpoint : undefined;
    this.transport.sendSnapshot(message, {
      preferred: checkpoint && {
        format: indexedFormatOf(image.nativeFormat),
        open: () => this.#encode(image, "native", checkpoint),
      },
      format: this.#offersNative ? image.nativeFormat : undefined,
      open: (isAccepted) => this.#encode(image, isAccepted ? "native" : "bbolt"),
      // Free the chunk's whole buffer. The buffer may be larger than the chunk, but holds no other data.
      release: ({ buffer }) => {
        sentChunks++;
        freeBytes(new Uint8Array(buffer));
      },
      signal: abort.signal,
      close: () => {
        clearInterval(poll);
        void image.close();
      },
    });
  }

  addPeer(id: bigint, urls: readonly string[]): void {
    this.transport.addPeer(id, urls);
  }

  updatePeer(id: bigint, urls: readonly string[]): void {
    this.transport.updatePeer(id, urls);
  }

  removePeer(id: bigint): void {
    this.transport.removePeer(id);
    this.#deps.onPeerSettled?.();
  }

  removeAllPeers(): void {
    this.transport.removeAllPeers();
  }

  activeSince(id: bigint): number | undefined {
    return this.transport.activeSince(id);
  }

  #abortIf(reason: string | undefined, to: bigint, abort: AbortController): void {
    if (reason === undefined) return;
    this.#deps.logger.warn("aborting the snapshot for a read replica", { "remote-peer-id": idToHex(to), reason });
    abort.abort();
  }

  /** Wraps `store` so that the member learns a snapshot's index as soon as its data begins to arrive. */
  #announced(store: SnapshotStore): SnapshotStore {
    return {
      openSink: (index) => {
        this.#deps.host().leaderPosition.expectSnapshot(index);
        return store.openSink(index);
      },
      forFormat: (format) => {
        const other = store.forFormat?.(format);
        return other && this.#announced(other);
      },
    };
  }

  async #encode(
    image: PinnedImage,
    format: "native" | "bbolt",
    checkpoint?: FileHandle,
  ): Promise<AsyncIterable<Uint8Array>> {
    const encoded = await image.encode(format);
    const fields = { format, bytes: encoded.byteLength, "with-index": checkpoint !== undefined };
    this.#deps.logger.info("sending the snapshot's backend", fields);
    return this.#watchForDamage(checkpoint === undefined ? encoded.chunks : encodeIndexedImage(encoded, checkpoint));
  }

  async *#watchForDamage(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* chunks;
    } catch (error) {
      if (hasCode(error, "Corrupt")) this.#offersNative = false;
      this.#deps.host().noteFailure(error);
      throw error;
    }
  }

  #receive(message: Message): boolean {
    this.peerAcks.note(message);
    if (message.type === MessageType.MsgProp) this.#lastForwardedMs = performance.now();
    return this.#deps.host().push({ kind: "receive", message });
  }
}

/** Returns a store for received snapshots, which may come with or without a saved key index. */
function indexedStore(dir: DataDir, nativeFormat: string, logger: StructuredLogger): SnapshotStore {
  const plain = snapshotStore(dir, nativeFormat);
  const onDropped = (error: unknown): void =>
    logger.warn("failed to store the snapshot's index checkpoint", { error: messageOf(error) });
  const indexed: SnapshotStore = { openSink: (index) => openIndexedSink(dir.snap, index, onDropped) };
  return {
    ...plain,
    forFormat: (format) => (format === indexedFormatOf(nativeFormat) ? indexed : plain.forFormat?.(format)),
  };
}

/**
 * Returns a store for received snapshots that have only the backend's data. The key index is rebuilt from that data.
 */
export function snapshotStore({ snap }: DataDir, nativeFormat: string): SnapshotStore {
  const native: SnapshotStore = { openSink: (index) => openNativeSink(snap, index, freeBytes) };
  return { ...snapDbSink(snap), forFormat: (format) => (format === nativeFormat ? native : undefined) };
}
