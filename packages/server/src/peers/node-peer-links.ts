/** The host's port to its peers: sends through rafthttp's transport, and passes received messages to the member. */
import { hasCode } from "@quorate/base";
import { type BlankLogGate, PeerAckTracker } from "@quorate/control";
import type { MemberHost, Peers } from "@quorate/host";
import { type Message, MessageType } from "@quorate/proto";
import { type Limits, type SnapshotStore, type TlsOptions, Transport } from "@quorate/rafthttp";
import { type DataDir, type LmdbBackend, openNativeSink, type PinnedImage, snapDbSink } from "@quorate/storage";
import type { Metrics, StructuredLogger } from "@quorate/telemetry";
import type { OpenedMember } from "../member/node-open-member.ts";
import { peerObserver, timedStore } from "../metrics/observers.ts";
import type { PeerClient } from "./node-peer-client.ts";

/** The backend image that is sent with a snapshot. */
export type PeerImage = PinnedImage;

export type PeerLinksOptions = {
  readonly version: string;
  readonly peerUrls: readonly string[];
  readonly peerTls: TlsOptions | undefined;
  readonly peerLimits: Partial<Limits>;
  readonly dir: DataDir;
};

export type PeerLinksDeps = {
  readonly host: () => Pick<MemberHost<LmdbBackend, PeerImage>, "push" | "machine" | "noteFailure" | "leaderPosition">;
  readonly peerClient: PeerClient;
  readonly metrics: Metrics;
  readonly logger: StructuredLogger;
  /** Set if the member started with a blank log. */
  readonly gate: BlankLogGate | undefined;
  /** Called when a peer reports that this member was removed. */
  readonly onRemoved: () => void;
};

export class PeerLinks implements Peers<PeerImage> {
  readonly transport: Transport;
  readonly peerAcks: PeerAckTracker;
  readonly #deps: PeerLinksDeps;
  /** False once the pages of the backend were found damaged. A bbolt image needs only its rows to be intact. */
  #offersNative = true;
  #lastForwardedMs = Number.NEGATIVE_INFINITY;

  constructor(options: PeerLinksOptions, { id, clusterId, start, state }: OpenedMember, deps: PeerLinksDeps) {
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
          isIdRemoved: (peer) => host().machine.parts.cluster.removed.has(peer),
          reportUnreachable: (peer) => void host().push({ kind: "unreachable", id: peer }),
          reportDown: (peer) => void host().push({ kind: "down", id: peer }),
          reportSnapshot: (peer, outcome) => void host().push({ kind: "snapshotSent", id: peer, outcome }),
        },
        snapshots: this.#announced(timedStore(metrics, snapshotStore(options.dir, state.backend.nativeFormat))),
        logger,
        observer: peerObserver(metrics),
        dialer: peerClient.dialer,
        onRemoved,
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

  sendSnapshot(message: Message, image: PeerImage): void {
    this.transport.sendSnapshot(message, {
      format: this.#offersNative ? image.nativeFormat : undefined,
      open: async (isAccepted) => {
        const format = isAccepted ? "native" : "bbolt";
        const { byteLength, chunks } = await image.encode(format);
        this.#deps.logger.info("sending the snapshot's backend", { format, bytes: byteLength });
        return this.#watchForDamage(chunks);
      },
      close: () => void image.close(),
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
  }

  removeAllPeers(): void {
    this.transport.removeAllPeers();
  }

  activeSince(id: bigint): number | undefined {
    return this.transport.activeSince(id);
  }

  /** Tells the host of a snapshot when its data begins to arrive. */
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

export function snapshotStore({ snap }: DataDir, nativeFormat: string): SnapshotStore {
  const native: SnapshotStore = { openSink: (index) => openNativeSink(snap, index) };
  return { ...snapDbSink(snap), forFormat: (format) => (format === nativeFormat ? native : undefined) };
}
