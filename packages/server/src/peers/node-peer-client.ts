/** Short HTTP requests to other members' peer ports, bounded in size and time. Retrying is left to the caller. */
import type { IncomingMessage } from "node:http";
import { LEASE_BATCH_PATH } from "@quorate/api";
import { ChunkQueue, concatBytes, EMPTY_BYTES } from "@quorate/base";
import {
  type AddressedRequest,
  type Addressee,
  HISTORY_HEADER,
  LONG_REQUEST_MS,
  PeerDistances,
  type PeerGet,
  type PeerReply,
  requestPeer,
} from "@quorate/control";
import { streamPathOf } from "@quorate/http";
import { createDialer, DEFAULT_LIMITS, type Dialer, LongRequests, type TlsOptions } from "@quorate/rafthttp";
import type { StructuredLogger } from "@quorate/telemetry";
import { descriptorBudget } from "@quorate/tls";
import { ConcurrencyLimit } from "./concurrency-limit.ts";
import { RequestStream } from "./node-request-stream.ts";

/** The largest response that is read, such as a member list or a lease with its keys. */
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/**
 * Limits the concurrent requests to one path of one peer. The limit is this fraction of the file descriptors that are
 * reserved for peers, and further requests wait. Each running request takes a descriptor on both members. Without the
 * limit, clients could exhaust the descriptors by making a follower forward many lease renewals.
 */
const SHARE_OF_PEERS = 1 / 8;
const MAX_RUNNING = 256;
const MAX_WAITING = 16_384;
/**
 * After a peer has accepted this many batches of lease renewals within `STREAM_PERIOD_MS`, further batches use a
 * stream, which is one long-lived request. A stream needs its own TLS handshake, so it only pays off for frequent
 * batches.
 */
const BATCHES_BEFORE_STREAM = 20;
/**
 * The longest time for which a stream of lease renewals is used. The peer checks headers only when a stream opens, so
 * replacing the stream repeats that check. A failed stream is not reopened until the next period.
 */
const STREAM_PERIOD_MS = 30_000;

/** How many batches of lease renewals a peer URL has accepted in this `STREAM_PERIOD_MS`, and the stream to it. */
type BatchPeriod = { accepted: number; stream: RequestStream | undefined };

export type PeerRequest = {
  readonly method: "GET" | "POST";
  /** A peer URL of the member. */
  readonly url: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The timeout for a nearby peer. Distant peers get more. It restarts with each chunk of the response's body. */
  readonly timeoutMs: number;
  /** A shorter timeout for establishing a connection. */
  readonly connectMs?: number;
};

export type PeerClientOptions = {
  readonly electionTimeoutMs?: number;
  readonly wrapDialer?: ((dialer: Dialer) => Dialer) | undefined;
  /** Called when a peer that was unreachable responds again. */
  readonly onReached?: () => void;
};

/** As in etcd, a dial may take a second longer than the election timeout. */
export function peerDialTimeoutMs(electionTimeoutMs: number): number {
  return Math.max(DEFAULT_LIMITS.dialTimeoutMs, 1_000 + electionTimeoutMs);
}

export class PeerClient {
  /** Shared by all outgoing peer connections, so that each cause of failure is logged once. */
  readonly dialer: Dialer;
  readonly distances: PeerDistances;
  /**
   * Returns the header that carries this member's history ID in every request. Peers use the ID to recognize a member
   * whose data predates a restore. This field is undefined until the data directory has been read.
   */
  historyHeader: (() => string) | undefined;
  readonly #limit = new ConcurrencyLimit(
    Math.min(Math.ceil(descriptorBudget().shares.peers * SHARE_OF_PEERS), MAX_RUNNING),
    MAX_WAITING,
  );
  readonly #periods = new Map<string, BatchPeriod>();
  readonly #longRequests: LongRequests;
  #isClosed = false;

  constructor(tls: TlsOptions | undefined, logger?: StructuredLogger, options: PeerClientOptions = {}) {
    const { electionTimeoutMs = 0, wrapDialer, onReached } = options;
    this.distances = new PeerDistances(electionTimeoutMs, {
      now: () => performance.now(),
      ping: (url, limits, done) =>
        void this.#send({ method: "GET", url, path: "/version", ...limits }).then(
          (reply) => done(reply !== undefined),
          () => done(false),
        ),
    });
    const report = (how: "warn" | "countRepeat") => (url: string, why: string) =>
      logger?.[how]?.("cannot reach peer", { "peer-url": url, error: why });
    const observer = { onRepeat: report("countRepeat"), onReached };
    const dialer = createDialer(tls, peerDialTimeoutMs(electionTimeoutMs), report("warn"), observer);
    const inner = wrapDialer?.(dialer) ?? dialer;
    this.dialer = {
      open: (url, options, own) => {
        const label = this.historyHeader && { [HISTORY_HEADER]: this.historyHeader() };
        return inner.open(url, { ...options, headers: Object.assign({}, options.headers, label) }, own);
      },
      close: () => inner.close(),
    };
    this.#longRequests = new LongRequests(this.dialer, DEFAULT_LIMITS.readTimeoutMs);
  }

  /** Resolves to undefined if the request fails or times out. */
  ask(nearby: PeerRequest): Promise<PeerReply | undefined> {
    const { url, timeoutMs, connectMs = timeoutMs } = nearby;
    const request = { ...nearby, ...this.distances.limitsOf(url, { connectMs, timeoutMs }) };
    return request.path === LEASE_BATCH_PATH ? this.#askBatch(request) : this.#askSingly(request);
  }

  /** Like `ask`, but with a callback, as the `control` package requires. */
  readonly get: PeerGet = (request, done) => {
    this.ask({ method: "GET", ...request }).then(done, () => done(undefined));
  };

  /** Sends a request to a specific member. Resolves to undefined unless that member responds at one of its URLs. */
  askPeer(peer: Addressee, request: AddressedRequest): Promise<PeerReply | undefined> {
    return new Promise((done) => requestPeer(this.get, peer, request, done));
  }

  close(): void {
    this.#isClosed = true;
    for (const { stream } of this.#periods.values()) stream?.close();
    this.dialer.close();
  }

  /**
   * Sends a batch of lease renewals. It uses the stream to the peer if the stream is open and idle, and otherwise makes
   * a separate request.
   */
  async #askBatch(request: PeerRequest): Promise<PeerReply | undefined> {
    const { url, body = EMPTY_BYTES } = request;
    const stream = this.#periods.get(url)?.stream;
    if (stream?.isReady === true) {
      const response = await new Promise<Uint8Array | undefined>((resolve) => stream.ask(body, resolve));
      return response && { status: 200, headers: {}, body: response };
    }
    const reply = await this.#askSingly(request);
    if (reply?.status === 200 && !this.#isClosed) this.#countBatch(request);
    return reply;
  }

  #countBatch({ url, path, headers = {}, timeoutMs }: PeerRequest): void {
    const period = this.#periods.get(url) ?? this.#beginPeriod(url);
    if (++period.accepted !== BATCHES_BEFORE_STREAM) return;
    const outgoing = this.dialer.open(url, { method: "POST", path: streamPathOf(path), headers }, true);
    period.stream = new RequestStream(outgoing, timeoutMs);
  }

  #beginPeriod(url: string): BatchPeriod {
    const period: BatchPeriod = { accepted: 0, stream: undefined };
    this.#periods.set(url, period);
    setTimeout(() => {
      this.#periods.delete(url);
      period.stream?.drain();
    }, STREAM_PERIOD_MS).unref();
    return period;
  }

  #askSingly(request: PeerRequest): Promise<PeerReply | undefined> {
    const { url, path, timeoutMs } = request;
    const deadlineMs = performance.now() + timeoutMs;
    return this.#limit.run(`${url}${path}`, timeoutMs, () =>
      this.#send({ ...request, timeoutMs: Math.max(1, deadlineMs - performance.now()) }),
    );
  }

  #send(request: PeerRequest): Promise<PeerReply | undefined> {
    return new Promise((resolve) => {
      if (this.#isClosed) return resolve(undefined);
      const { method, url, path, headers = {}, body, timeoutMs, connectMs = timeoutMs } = request;
      const outgoing = this.dialer.open(url, { method, path, headers }, false);
      if (timeoutMs > LONG_REQUEST_MS) this.#longRequests.watch(outgoing, url);
      const sentMs = performance.now();
      const giveUp = (): void => {
        outgoing.destroy();
        this.distances.timedOut(url);
      };
      const timer = setTimeout(giveUp, timeoutMs);
      const connecting = setTimeout(giveUp, connectMs);
      outgoing.on("socket", (socket) => {
        if (socket.connecting) socket.once("connect", () => clearTimeout(connecting));
        else clearTimeout(connecting);
      });
      const end = (reply: PeerReply | undefined): void => {
        clearTimeout(timer);
        clearTimeout(connecting);
        resolve(reply);
      };
      outgoing.on("error", () => end(undefined));
      outgoing.on("close", () => end(undefined));
      outgoing.on("response", (incoming) => {
        this.distances.responded(url, performance.now() - sentMs);
        collect(incoming, end);
        incoming.on("data", () => timer.refresh());
      });
      outgoing.end(body);
    });
  }
}

function collect(incoming: IncomingMessage, end: (reply: PeerReply | undefined) => void): void {
  const chunks = new ChunkQueue();
  incoming.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    if (chunks.byteLength > MAX_RESPONSE_BYTES) incoming.destroy();
  });
  incoming.on("error", () => end(undefined));
  incoming.on("end", () => {
    const body = concatBytes(chunks.drain());
    end({ status: incoming.statusCode ?? 0, headers: incoming.headers, body });
  });
}
