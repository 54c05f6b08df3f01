/**
 * The transport routes each raft message to the Peer for its recipient. Step 23 of the path of a write. The transport
 * owns the set of peers; each Peer owns its connections.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { idToHex, silentTrace, UINT64_MAX } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { RafthttpError } from "./errors.ts";
import { type HandlerDeps, handlePeerRequest } from "./node-handlers.ts";
import { Peer, type PeerDeps } from "./node-peer.ts";
import { createDialer, type Dialer } from "./node-request.ts";
import { closeBackend, noBackend, type SnapshotBackend } from "./node-snapshot-sender.ts";
import {
  DEFAULT_LIMITS,
  type Limits,
  type PeerStats,
  silentObserver,
  type TransportDeps,
  type TransportOptions,
} from "./options.ts";

export class Transport {
  readonly #options: TransportOptions;
  readonly #deps: TransportDeps;
  readonly #limits: Limits;
  readonly #dialer: Dialer;
  readonly #formatId: (id: bigint) => string;
  readonly #peers = new Map<bigint, Peer>();
  /** Senders that are not known as members yet. They have no streams, so each message to them is sent by POST. */
  readonly #remotes = new Map<bigint, Peer>();
  readonly #activeWaiters = new Map<bigint, (() => void)[]>();
  readonly #handlerDeps: HandlerDeps;
  #stopped = false;

  constructor(options: TransportOptions, deps: TransportDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    const { dialTimeoutMs, keepAliveMs } = this.#limits;
    this.#dialer = deps.dialer ?? createDialer(options.tls, dialTimeoutMs, undefined, undefined, keepAliveMs);
    this.#formatId = deps.formatId ?? idToHex;
    this.#handlerDeps = {
      identity: options.identity,
      limits: this.#limits,
      raft: deps.raft,
      snapshots: deps.snapshots,
      logger: deps.logger,
      formatId: this.#formatId,
      observer: deps.observer ?? silentObserver,
      findPeer: (id) => this.#peers.get(id),
      addRemote: (id, urls) => this.addRemote(id, urls),
      process: (m) => this.#received(m),
    };
  }

  /** Handles a request to a peer path. Returns false, and does nothing, for any other path. */
  handle(request: IncomingMessage, response: ServerResponse): boolean {
    if (this.#stopped) {
      response.destroy();
      return true;
    }
    return handlePeerRequest(this.#handlerDeps, request, response);
  }

  /**
   * Sends each message to its recipient. A message to an unknown member is dropped, since raft tolerates message loss.
   */
  send(messages: readonly Message[]): void {
    const { trace, logger } = this.#deps;
    for (const m of messages) {
      if (m.to === 0n) continue;
      if (trace?.active && m.type === MessageType.MsgApp && m.entries.length > 0) {
        trace.emit("Transport.send", this.#options.identity.id, {
          to: m.to,
          term: m.term,
          index: m.index + m.entries.length,
        });
      }
      const peer = this.#peers.get(m.to) ?? this.#remotes.get(m.to);
      if (peer === undefined) logger.debug(`dropped a message to ${this.#formatId(m.to)}, which is not a peer`);
      else peer.send(m);
    }
  }

  /** Sends a MsgSnap and the database on a separate connection, and reports the result to raft. */
  sendSnapshot(m: Message, backend: SnapshotBackend = noBackend()): void {
    const peer = this.#peers.get(m.to) ?? this.#remotes.get(m.to);
    if (peer !== undefined) return peer.sendSnapshot(m, backend);
    closeBackend(backend);
    this.#deps.raft.reportSnapshot(m.to, "failure");
  }

  /** Adds a member as a peer, and dials its streams at once. */
  addPeer(id: bigint, urls: readonly string[]): void {
    if (this.#stopped || this.#peers.has(id) || id === this.#options.identity.id) return;
    this.#peers.set(id, this.#create(id, urls, true));
    this.#remotes.get(id)?.close();
    this.#remotes.delete(id);
  }

  /** Records the URLs of a sender that is not yet known as a member, so that responses can reach it. */
  addRemote(id: bigint, urls: readonly string[]): void {
    if (this.#stopped || this.#peers.has(id) || this.#remotes.has(id) || id === this.#options.identity.id) return;
    if (this.#remotes.size >= MAX_REMOTES || this.#deps.raft.isIdRemoved(id)) return;
    this.#remotes.set(id, this.#create(id, urls, false));
  }

  removePeer(id: bigint): void {
    this.#peers.get(id)?.close();
    this.#peers.delete(id);
  }

  removeAllPeers(): void {
    for (const id of [...this.#peers.keys()]) this.removePeer(id);
  }

  updatePeer(id: bigint, urls: readonly string[]): void {
    this.#peers.get(id)?.update(urls);
  }

  /** When the peer became active, on the clock of `performance.now`. It is undefined while the peer is inactive. */
  activeSince(id: bigint): number | undefined {
    return this.#peers.get(id)?.activeSince;
  }

  /** Whether the peer has connected to this member, and is reading its messages. */
  isDialledBy(id: bigint): boolean {
    return this.#peers.get(id)?.hasDialled === true;
  }

  /** Says where a peer's processes connect from, while more than one uses its ID. Otherwise it returns none. */
  duplicatesOf(id: bigint): string[] {
    return this.#peers.get(id)?.duplicates ?? [];
  }

  activePeers(): number {
    return [...this.#peers.values()].filter((peer) => peer.activeSince !== undefined).length;
  }

  /** Resolves once the peer is active. */
  whenActive(id: bigint): Promise<void> {
    if (this.activeSince(id) !== undefined) return Promise.resolve();
    return new Promise((resolve) => {
      this.#activeWaiters.set(id, [...(this.#activeWaiters.get(id) ?? []), resolve]);
    });
  }

  stats(id: bigint): Readonly<PeerStats> | undefined {
    return this.#peers.get(id)?.stats;
  }

  /** Cuts a peer off in both directions. For tests. */
  cutPeer(id: bigint): void {
    this.#peers.get(id)?.setPaused(true);
  }

  mendPeer(id: bigint): void {
    this.#peers.get(id)?.setPaused(false);
  }

  /** Closes every connection. Idempotent. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.removeAllPeers();
    for (const remote of this.#remotes.values()) remote.close();
    this.#remotes.clear();
    if (this.#deps.dialer === undefined) this.#dialer.close();
  }

  /**
   * Processes a message that came by POST. It is not queued, because the response must say whether raft accepted it.
   */
  #received(m: Message): void {
    const peer = this.#peers.get(m.from);
    if (peer === undefined) this.#process(m);
    else peer.process(m);
  }

  /** Hands a message to raft, after checking its sender and its recipient. Throws to refuse the message. */
  #process(m: Message): void {
    const { raft } = this.#deps;
    if (this.#stopped) throw new RafthttpError("Stopped", "the transport is stopped");
    if (raft.isIdRemoved(m.from))
      throw new RafthttpError("MemberRemoved", `member ${this.#formatId(m.from)} was removed`);
    if (m.from >= FIRST_LOCAL_ADDRESS)
      throw new RafthttpError("Refused", `${this.#formatId(m.from)} is the address of a storage thread`);
    if (m.to !== this.#options.identity.id)
      throw new RafthttpError("Refused", `the message is for member ${this.#formatId(m.to)}`);
    raft.process(m);
  }

  #create(id: bigint, urls: readonly string[], withStreams: boolean): Peer {
    const deps: PeerDeps = {
      identity: this.#options.identity,
      limits: this.#limits,
      raft: this.#deps.raft,
      process: (m) => this.#process(m),
      dialer: this.#dialer,
      logger: this.#deps.logger,
      formatId: this.#formatId,
      trace: this.#deps.trace ?? silentTrace,
      observer: this.#deps.observer ?? silentObserver,
      timers: this.#deps.timers ?? ownTimers,
      onRemoved: this.#deps.onRemoved,
      onActive: (active) => {
        for (const resolve of this.#activeWaiters.get(active) ?? []) resolve();
        this.#activeWaiters.delete(active);
        this.#deps.onActive?.();
      },
    };
    return new Peer(id, urls, deps, withStreams);
  }
}

const ownTimers: PeerDeps["timers"] = {
  every(ms, wake) {
    const timer = setInterval(wake, ms).unref();
    return () => clearInterval(timer);
  },
};

/**
 * Ids from this value up belong to raft's local storage threads. A peer must not send with such an id, because raft
 * trusts those messages as reports of completed storage work.
 */
const FIRST_LOCAL_ADDRESS = UINT64_MAX - 1n;

/** Limit on the remembered senders that are not known as members. A cluster has only a few of them at any time. */
const MAX_REMOTES = 64;
