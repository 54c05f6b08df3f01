/**
 * The reading end of one stream from one peer (step 26 of the path of a write). The reader dials the peer and decodes
 * the messages that the peer writes. It dials again, with a new decoder, when the connection ends or stays silent.
 */
import { randomUUID } from "node:crypto";
import type { ClientRequest, IncomingMessage } from "node:http";
import { hasCode, messageOf, readDirectly } from "@quorate/base";
import type { Message } from "@quorate/proto";
import { RafthttpError } from "./errors.ts";
import {
  BARE_STREAM,
  Header,
  type Identity,
  isCompatible,
  MIN_CLUSTER_VERSION,
  one,
  READER_ID,
  requestHeaders,
} from "./headers.ts";
import { partialBytesOf, type StreamDecoder } from "./message-codec.ts";
import { collectText, type Dialer } from "./node-request.ts";
import type { Limits, PeerStats } from "./options.ts";
import type { UrlPicker } from "./peer-state.ts";

export type StreamReaderDeps = {
  readonly identity: Identity;
  readonly peerId: bigint;
  /** `/raft/stream/msgapp` or `/raft/stream/message`. */
  readonly path: string;
  readonly limits: Limits;
  readonly stats: PeerStats;
  readonly picker: UrlPicker;
  readonly dialer: Dialer;
  readonly createDecoder: () => StreamDecoder;
  readonly deliver: (messages: readonly Message[]) => void;
  readonly onConnected: () => void;
  readonly onFailed: (error: unknown) => void;
  /** Called when a connection to `url` is refused. */
  readonly onRefused: (url: string) => void;
  /** Called when the server at `url` rejects the cluster, the version or the recipient that a request names. */
  readonly onMismatch?: (url: string, reason: string) => void;
  readonly onRemoved: (error: RafthttpError) => void;
};

export class StreamReader {
  readonly #deps: StreamReaderDeps;
  readonly #id = randomUUID();
  readonly #stop = new AbortController();
  #redial: NodeJS.Timeout | undefined;
  #lastDialAt = Number.NEGATIVE_INFINITY;
  #connection: IncomingMessage | undefined;
  /** Aborts the current dial or connection; undefined between two dials. */
  #drop: ((error: Error) => void) | undefined;

  constructor(deps: StreamReaderDeps) {
    this.#deps = deps;
    this.#dial();
  }

  /** Drops the connection, or the dial in progress, so that the next dial may go to another URL. */
  reconnect(): void {
    this.#drop?.(new Error("the peer has new URLs"));
  }

  close(): void {
    this.#stop.abort();
    clearTimeout(this.#redial);
    this.#connection?.destroy();
  }

  #dial(): void {
    const { identity, peerId, path, limits, picker, dialer, stats } = this.#deps;
    this.#lastDialAt = performance.now();
    const url = picker.pick();
    const options = {
      method: "GET",
      path: `${path}/${identity.id.toString(16)}`,
      headers: { ...requestHeaders(identity, peerId), [BARE_STREAM]: "1", [READER_ID]: this.#id },
      signal: this.#stop.signal,
    };
    let request: ClientRequest;
    try {
      request = dialer.open(url, options, true);
    } catch (error) {
      // A member's URL is user input: an invalid one must not crash the process.
      this.#ended(url, error);
      return;
    }
    let ended = false;
    const end = (error: unknown): void => {
      if (ended) return;
      ended = true;
      request.destroy();
      this.#ended(url, error);
    };
    this.#drop = end;
    // This timeout covers the TLS handshake and the request. Three round trips are added, because a read replica may be
    // further away than the dial timeout allows for.
    request.setTimeout(limits.dialTimeoutMs + 3 * stats.roundTripMs);
    request.on("timeout", () => {
      const socket = this.#connection?.socket;
      if (socket === undefined) return end(new Error("no answer in time"));
      // If this process was paused, the timeout can fire while unread bytes are waiting. Let the event loop read them
      // before deciding that the peer is silent.
      const before = socket.bytesRead;
      setImmediate(() => {
        if (socket.bytesRead === before) end(new Error("nothing was received for too long"));
      });
    });
    request.on("error", end);
    // Sometimes "close" is the only event, for example after a protocol upgrade that we did not request.
    request.on("close", () => {
      const isConnected = this.#connection !== undefined;
      end(new Error(isConnected ? "the peer closed the stream" : "the connection ended without an answer"));
    });
    request.on("response", (response) => {
      response.on("error", end);
      if (response.statusCode !== 200) {
        collectText(response, (text) => {
          if (response.statusCode === 412) this.#deps.onMismatch?.(url, text.trim());
          end(this.#refusal(response.statusCode ?? 0, text));
        });
        return;
      }
      this.#attach(response, end);
    });
    request.end();
  }

  /** Returns the error for a response whose status is not 200. */
  #refusal(status: number, body: string): RafthttpError {
    if (status !== 410)
      return new RafthttpError("Refused", `the peer refused the stream with ${status}: ${body.trim()}`);
    return new RafthttpError("MemberRemoved", "the member has been permanently removed from the cluster");
  }

  /** Starts decoding a stream that the peer has accepted. It corresponds to etcd's decodeLoop. */
  #attach(response: IncomingMessage, end: (error: unknown) => void): void {
    const { identity, limits, stats, createDecoder, deliver, onConnected } = this.#deps;
    const version = one(response.headers, Header.ServerVersion) ?? "2.0.0";
    if (!isCompatible(identity.version, version, MIN_CLUSTER_VERSION)) {
      end(new RafthttpError("Refused", `the peer's version ${version} has no such stream`));
      return;
    }
    this.#connection = response;
    stats.dialError = undefined;
    response.socket.setNoDelay(true);
    response.socket.setTimeout(limits.readTimeoutMs);
    const decoder = createDecoder();
    readBody(response, (chunk) => {
      stats.receivedBytes += chunk.length;
      try {
        const messages = decoder.push(chunk);
        stats.partialBytes += partialBytesOf(chunk, messages);
        deliver(messages);
      } catch (error) {
        end(error);
      }
    });
    onConnected();
  }

  /** Handles the end of a dial or a connection, and dials again at least `redialMs` after the previous dial. */
  #ended(url: string, error: unknown): void {
    if (this.#connection === undefined) this.#deps.stats.dialError = messageOf(error);
    this.#connection = undefined;
    this.#drop = undefined;
    if (this.#stop.signal.aborted) return;
    const { picker, limits, onFailed, onRefused, onRemoved, stats } = this.#deps;
    stats.failures++;
    stats.receiveFailures++;
    picker.unreachable(url);
    if (error instanceof RafthttpError && error.code === "MemberRemoved") {
      onRemoved(error);
      return;
    }
    onFailed(messageOf(error));
    if (hasCode(error, "ECONNREFUSED")) onRefused(url);
    const wait = Math.max(0, this.#lastDialAt + limits.redialMs - performance.now());
    this.#redial = setTimeout(() => this.#dial(), wait).unref();
  }
}

/**
 * Passes each chunk of the body to `take`. A body without chunked encoding or a length needs no HTTP parsing, so once
 * the response's buffer is empty, the rest is read directly from the socket.
 */
function readBody(response: IncomingMessage, take: (chunk: Uint8Array) => void): void {
  const { headers, socket } = response;
  const isBare = headers["transfer-encoding"] === undefined && headers["content-length"] === undefined;
  response.on("data", (chunk: Uint8Array) => {
    if (isBare && response.readableLength === 0) readDirectly(socket.removeAllListeners("data").resume(), take);
    take(chunk);
  });
}
