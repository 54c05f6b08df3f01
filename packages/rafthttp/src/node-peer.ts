/**
 * Manages the connections to one peer (steps 24 and 27 of the path of a write). A Peer has a writer and a reader for
 * each of the two streams, a pipeline, and a snapshot sender. It also runs the loop that passes received messages to
 * raft.
 *
 * A "remote" is a Peer without streams. The transport uses a remote to respond to a sender that it does not yet know as
 * a member.
 */
import type { ServerResponse } from "node:http";
import { messageOf, RingQueue, type Timers, type TracePoints } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { type Caller, DuplicateDetector } from "./duplicates.ts";
import { RafthttpError } from "./errors.ts";
import type { Identity } from "./headers.ts";
import { createMessageDecoder, createMessageEncoder } from "./message-codec.ts";
import { createMsgAppV2Decoder, createMsgAppV2Encoder } from "./msgapp-v2-codec.ts";
import { LongRequests } from "./node-long-requests.ts";
import { Pipeline } from "./node-pipeline.ts";
import { Prober, type ProberDeps } from "./node-prober.ts";
import type { Dialer } from "./node-request.ts";
import { closeBackend, type SnapshotBackend, sendSnapshot } from "./node-snapshot-sender.ts";
import { StreamReader } from "./node-stream-reader.ts";
import { StreamWriter } from "./node-stream-writer.ts";
import { type Limits, newPeerStats, type PeerObserver, type PeerStats, type Raft } from "./options.ts";
import { PeerStatus, pickChannel, Refusals, UrlPicker } from "./peer-state.ts";

/** The two kinds of stream, as their paths name them. */
export type StreamKind = "msgapp" | "message";

export const STREAM_PATH = "/raft/stream";
const MS = 1_000;
/** The round trips from the end of a stream to the next request for it, with the handshakes of TCP and TLS. */
const REDIAL_ROUND_TRIPS = 4;
const MISMATCH_ADVICE =
  "; founders need the same --initial-cluster-token and --initial-cluster, and an added member an empty directory";

export type PeerDeps = {
  readonly identity: Identity;
  readonly limits: Limits;
  readonly raft: Raft;
  /** Hands a received message to raft. Throws to refuse it. */
  readonly process: (m: Message) => void;
  readonly dialer: Dialer;
  readonly logger: ProberDeps["logger"];
  readonly formatId: (id: bigint) => string;
  readonly trace: TracePoints;
  readonly observer: PeerObserver;
  readonly timers: Pick<Timers, "every">;
  readonly onRemoved: (error: RafthttpError) => void;
  readonly onActive: (id: bigint) => void;
};

export class Peer {
  readonly id: bigint;
  readonly stats: PeerStats = newPeerStats();
  readonly #deps: PeerDeps;
  readonly #longRequests: LongRequests;
  readonly #picker: UrlPicker;
  readonly #status: PeerStatus;
  readonly #refusals = new Refusals();
  readonly #duplicates: DuplicateDetector;
  readonly #writers: Readonly<Record<StreamKind, StreamWriter>>;
  readonly #readers: readonly StreamReader[];
  readonly #pipeline: Pipeline;
  readonly #prober: Prober | undefined;
  /** Received messages that wait for raft. Proposals have their own queue, so that they never delay other messages. */
  readonly #recvc: RingQueue<Message>;
  readonly #propc: RingQueue<Message>;
  #recvScheduled = false;
  #hasLoggedMismatch = false;
  #paused = false;
  #closed = false;

  constructor(id: bigint, urls: readonly string[], deps: PeerDeps, withStreams: boolean) {
    this.id = id;
    this.#deps = deps;
    this.#longRequests = new LongRequests(deps.dialer, deps.limits.readTimeoutMs);
    this.#picker = new UrlPicker(urls);
    // The dial timeout follows the election timeout, so it also covers a copy that is further away than the peer.
    this.#duplicates = new DuplicateDetector(
      () => deps.limits.dialTimeoutMs + REDIAL_ROUND_TRIPS * this.stats.roundTripMs,
    );
    this.#status = new PeerStatus(() => performance.now());
    this.#recvc = new RingQueue(deps.limits.receiveQueue);
    this.#propc = new RingQueue(deps.limits.receiveQueue);
    this.#writers = { msgapp: this.#createWriter("msgapp"), message: this.#createWriter("message") };
    this.#pipeline = this.#createPipeline();
    this.#readers = withStreams ? [this.#createReader("msgapp"), this.#createReader("message")] : [];
    this.#prober = withStreams ? this.#createProber() : undefined;
  }

  /**
   * Sends a message on a stream, or else by POST. It never blocks: if the queue is full, it drops the message and
   * notifies raft.
   */
  send(m: Message): void {
    if (this.#paused || this.#closed) return;
    const channel = pickChannel(m, {
      msgapp: this.#writers.msgapp.isWorking,
      message: this.#writers.message.isWorking,
    });
    if (this.#deps.trace.active && m.type === MessageType.MsgApp && m.entries.length > 0)
      this.#trace("Peer.send", this.#deps.identity.id, m);
    const taken = channel === "pipeline" ? this.#pipeline.send(m) : this.#writers[channel].send(m);
    if (taken) return;
    this.stats.dropped++;
    this.#deps.raft.reportUnreachable(m.to);
    if (m.type === MessageType.MsgSnap) this.#deps.raft.reportSnapshot(m.to, "failure");
    this.#deps.logger.debug(`dropped a message to ${this.#name} because the ${channel} queue is full`);
  }

  /** Sends a MsgSnap followed by the database, and reports the result to raft. */
  sendSnapshot(m: Message, backend: SnapshotBackend): void {
    const { identity, dialer, raft, logger, observer } = this.#deps;
    if (this.#paused || this.#closed) {
      closeBackend(backend);
      return raft.reportSnapshot(m.to, "failure");
    }
    const startedMs = performance.now();
    const ended = (isWhole: boolean): void =>
      observer.snapshotEnded(this.id, "send", isWhole, (performance.now() - startedMs) / MS);
    observer.snapshotStarted(this.id, "send");
    sendSnapshot(
      { identity, picker: this.#picker, dialer, stats: this.stats, longRequests: this.#longRequests },
      m,
      backend,
    ).then(
      () => {
        ended(true);
        logger.info(`sent database snapshot to ${this.#name}`);
        this.#activate();
        raft.reportSnapshot(m.to, "finish");
      },
      (error: unknown) => {
        ended(false);
        logger.warn(`sending a snapshot to ${this.#name} failed: ${messageOf(error)}`);
        this.#sendFailed(m, error);
      },
    );
  }

  /** Starts writing to a stream that the peer has dialled. */
  attachStream(kind: StreamKind, response: ServerResponse, caller: Caller): void {
    if (kind === "message" && this.hasDialled) this.#tookOver(caller);
    this.#writers[kind].attach(response);
  }

  /** Says where the peer's processes connect from, while more than one uses its ID. Otherwise it is empty. */
  get duplicates(): string[] {
    return this.#duplicates.places(performance.now());
  }

  /** Queues the messages decoded from one chunk of a stream. The list is empty if the chunk completed no message. */
  receive(messages: readonly Message[]): void {
    if (this.#paused || this.#closed) return;
    // Bytes from the peer show that it is active, even if a failed POST has marked it as inactive.
    if (this.#status.activeSince === undefined) this.#activate();
    for (const m of messages) {
      this.stats.receivedMessages++;
      if (this.#deps.trace.active) this.#traceReceived("streamReader.decodeLoop", m);
      const queue = m.type === MessageType.MsgProp ? this.#propc : this.#recvc;
      if (!queue.push(m)) this.stats.dropped++;
    }
    if (this.#recvScheduled || messages.length === 0) return;
    this.#recvScheduled = true;
    void Promise.resolve().then(() => {
      this.#recvScheduled = false;
      this.#recvLoop();
    });
  }

  /**
   * Passes raft a message that came by POST, without queueing it.
   * @throws if the message is refused.
   */
  process(m: Message): void {
    if (this.#paused || this.#closed) return;
    this.stats.receivedMessages++;
    if (this.#deps.trace.active) this.#traceReceived("Peer.recvLoop", m);
    this.#deps.process(m);
  }

  update(urls: readonly string[]): void {
    this.#picker.update(urls);
    for (const reader of this.#readers) reader.reconnect();
  }

  /** Whether the peer has opened a stream from this member. */
  get hasDialled(): boolean {
    return this.#writers.message.isWorking;
  }

  get activeSince(): number | undefined {
    return this.#status.activeSince;
  }

  /** While paused, all messages to and from the peer are dropped. Tests use this to simulate a partition. */
  setPaused(paused: boolean): void {
    this.#paused = paused;
  }

  close(): void {
    this.#closed = true;
    for (const reader of this.#readers) reader.close();
    this.#writers.msgapp.close();
    this.#writers.message.close();
    this.#pipeline.close();
    this.#longRequests.close();
    this.#prober?.close();
  }

  get #name(): string {
    return this.#deps.formatId(this.id);
  }

  /** Passes received messages to raft, in order. A refused message does not affect the others. */
  #recvLoop(): void {
    for (const queue of [this.#recvc, this.#propc]) {
      for (let m = queue.shift(); m !== undefined; m = queue.shift()) {
        if (this.#closed) return;
        if (this.#deps.trace.active) this.#traceReceived("Peer.recvLoop", m);
        try {
          this.#deps.process(m);
        } catch (error) {
          this.stats.dropped++;
          this.#deps.logger.debug(`raft refused a message from ${this.#name}: ${messageOf(error)}`);
        }
      }
    }
  }

  #createWriter(kind: StreamKind): StreamWriter {
    const { identity, limits, trace, timers } = this.#deps;
    return new StreamWriter({
      timers,
      localId: identity.id,
      limits,
      stats: this.stats,
      trace,
      createEncoder: kind === "msgapp" ? () => createMsgAppV2Encoder(true) : createMessageEncoder,
      onAttached: () => this.#activate(),
      onLost: () => {
        if (!this.#closed) this.#deps.raft.reportUnreachable(this.id);
      },
      onDetached: () => this.#failed("the stream it dialled ended"),
    });
  }

  #createReader(kind: StreamKind): StreamReader {
    const { identity, limits, dialer } = this.#deps;
    const limit = limits.maxMessageBytes;
    return new StreamReader({
      identity,
      peerId: this.id,
      path: `${STREAM_PATH}/${kind}`,
      limits,
      stats: this.stats,
      picker: this.#picker,
      dialer,
      createDecoder: () =>
        kind === "msgapp"
          ? createMsgAppV2Decoder({ local: identity.id, remote: this.id, limit })
          : createMessageDecoder(limit),
      deliver: (messages) => this.receive(messages),
      onConnected: () => this.#activate(),
      onFailed: (error) => this.#failed(error),
      onMismatch: (url, reason) => this.#mismatched(url, reason),
      onRefused: (url) => {
        if (this.#refusals.add(url, this.#picker.urls)) this.#deps.raft.reportDown?.(this.id);
      },
      onRemoved: (error) => this.#deps.onRemoved(error),
    });
  }

  #createPipeline(): Pipeline {
    const { identity, limits, dialer, raft } = this.#deps;
    return new Pipeline({
      identity,
      limits,
      stats: this.stats,
      picker: this.#picker,
      dialer,
      onSent: (m) => {
        this.#activate();
        if (m.type === MessageType.MsgSnap) raft.reportSnapshot(m.to, "finish");
      },
      onFailed: (m, error) => this.#sendFailed(m, error),
    });
  }

  #createProber(): Prober {
    const { dialer, limits, logger, observer, timers } = this.#deps;
    return new Prober({
      timers,
      peerId: this.id,
      peerName: this.#name,
      picker: this.#picker,
      dialer,
      limits,
      stats: this.stats,
      logger,
      onRoundTrip: (seconds) => observer.roundTrip(this.id, seconds),
    });
  }

  #activate(): void {
    this.#refusals.clear();
    if (!this.#status.activate()) return;
    this.#hasLoggedMismatch = false;
    this.#deps.logger.info(`peer ${this.#name} became active`);
    this.#deps.onActive(this.id);
  }

  #failed(error: unknown): void {
    if (this.#closed || !this.#status.deactivate()) return;
    this.stats.disconnects++;
    this.#deps.logger.warn(`peer ${this.#name} became inactive: ${messageOf(error)}`);
  }

  #tookOver(caller: Caller): void {
    const wasKnown = this.duplicates.length > 0;
    this.#duplicates.tookOver(caller, performance.now());
    const places = this.duplicates;
    if (places.length === 0) return;
    const { logger } = this.#deps;
    const line = `peer ${this.#name} runs twice: it connects from ${places.join(" and from ")}`;
    // One process often exits within a second. With this field each takeover counts, so the warning still recurs.
    if (wasKnown) logger.countRepeat?.(line, { "remote-addr": caller.place });
    else logger.warn(line);
  }

  /** Logs the first rejection since the peer was last active, and counts the others. */
  #mismatched(url: string, reason: string): void {
    const { logger } = this.#deps;
    const hint = reason === "cluster ID mismatch" ? MISMATCH_ADVICE : "";
    const line = `peer ${this.#name} rejects this member: ${reason} at ${url}${hint}`;
    if (this.#hasLoggedMismatch) logger.countRepeat?.(line);
    else logger.warn(line);
    this.#hasLoggedMismatch = true;
  }

  /** Handles a failed POST of a message or a snapshot. */
  #sendFailed(m: Message, error: unknown): void {
    const { raft, onRemoved } = this.#deps;
    this.#failed(error);
    if (error instanceof RafthttpError && error.code === "MemberRemoved") onRemoved(error);
    raft.reportUnreachable(m.to);
    if (m.type === MessageType.MsgSnap) raft.reportSnapshot(m.to, "failure");
  }

  #traceReceived(name: string, m: Message): void {
    if (m.type === MessageType.MsgApp && m.entries.length > 0) this.#trace(name, this.#deps.identity.id, m);
  }

  #trace(name: string, member: bigint, m: Message): void {
    this.#deps.trace.emit(name, member, { to: m.to, term: m.term, index: m.index + m.entries.length });
  }
}
