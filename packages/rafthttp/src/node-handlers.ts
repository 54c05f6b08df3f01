/**
 * Handles HTTP requests from peers. It decides whether a peer may open a stream or post a message or a snapshot, and
 * which status a refusal gets. The checks run in the same order as in etcd.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { idFromHex, idToHex, type Logger, messageOf } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { ByteQueue } from "./byte-queue.ts";
import { callerOf } from "./duplicates.ts";
import { RafthttpError } from "./errors.ts";
import { BARE_STREAM, checkRequest, Header, type Identity, one, remoteOf } from "./headers.ts";
import { checkLength, parseMessage } from "./message-codec.ts";
import { arrivals } from "./node-arrivals.ts";
import { type Peer, STREAM_PATH, type StreamKind } from "./node-peer.ts";
import { PIPELINE_PATH } from "./node-pipeline.ts";
import { PROBING_PATH, probingBody } from "./node-prober.ts";
import { SNAPSHOT_PATH } from "./node-snapshot-sender.ts";
import type { Limits, PeerObserver, Raft, SnapshotSink, SnapshotStore } from "./options.ts";

const MS = 1_000;

export type HandlerDeps = {
  readonly identity: Identity;
  readonly limits: Limits;
  readonly raft: Raft;
  readonly snapshots: SnapshotStore | undefined;
  readonly logger: Logger;
  readonly formatId: (id: bigint) => string;
  readonly observer: PeerObserver;
  readonly findPeer: (id: bigint) => Peer | undefined;
  readonly addRemote: (id: bigint, urls: readonly string[]) => void;
  /** Hands a message that came by POST to raft. Throws to refuse it. */
  readonly process: (m: Message) => void;
};

/** Handles a request to a peer path. Returns false, and does nothing, for any other path. */
export function handlePeerRequest(deps: HandlerDeps, request: IncomingMessage, response: ServerResponse): boolean {
  const path = (request.url ?? "").split("?")[0] ?? "";
  response.on("error", () => response.destroy());
  request.on("error", () => request.destroy());
  if (path === PROBING_PATH) {
    if (isForOther(deps, request)) refuse(response, 412, "to field mismatch\n");
    else refuse(response, 200, probingBody(new Date()));
  } else if (path === PIPELINE_PATH) {
    if (admit(deps, "POST", request, response)) handlePipeline(deps, request, response).catch(failed(deps, response));
  } else if (path === SNAPSHOT_PATH) {
    if (admit(deps, "POST", request, response)) receiveSnapshot(deps, request, response).catch(failed(deps, response));
  } else if (path.startsWith(`${SNAPSHOT_PATH}/`)) {
    return handleSnapshotFormat(deps, path.slice(SNAPSHOT_PATH.length + 1), request, response);
  } else if (path === STREAM_PATH || path.startsWith(`${STREAM_PATH}/`)) {
    if (admit(deps, "GET", request, response)) handleStream(deps, path, request, response);
  } else {
    return false;
  }
  return true;
}

/**
 * Returns true if a probe is addressed to a different member. etcd's probes name no recipient, so they are always
 * accepted.
 */
function isForOther({ identity }: HandlerDeps, { headers }: IncomingMessage): boolean {
  return (idFromHex(one(headers, Header.RaftTo) ?? "") ?? identity.id) !== identity.id;
}

/**
 * Handles /raft/snapshot/<format>. A GET asks whether this member accepts the format, and a POST sends a snapshot in
 * that format. Returns false for an unknown format, as for any unknown path.
 */
function handleSnapshotFormat(
  deps: HandlerDeps,
  format: string,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const snapshots = deps.snapshots?.forFormat?.(format);
  if (snapshots === undefined) return false;
  const isOffer = request.method === "GET";
  if (!admit(deps, isOffer ? "GET" : "POST", request, response)) return true;
  if (isOffer) response.writeHead(204).end();
  else receiveSnapshot({ ...deps, snapshots }, request, response).catch(failed(deps, response));
  return true;
}

/** Runs the checks that all raft paths share. If a check fails, sends the refusal and returns false. */
function admit(deps: HandlerDeps, method: string, request: IncomingMessage, response: ServerResponse): boolean {
  response.setHeader(Header.ClusterId, idToHex(deps.identity.clusterId));
  // Without this header, the peer that dials a stream would assume that this member runs etcd 2.0.
  if (method === "GET") response.setHeader(Header.ServerVersion, deps.identity.version);
  if (request.method !== method) {
    response.setHeader("Allow", method);
    refuse(response, 405, "Method Not Allowed\n");
    return false;
  }
  const refusal = checkRequest(deps.identity, request.headers);
  if (refusal !== undefined) {
    refuse(response, refusal.status, refusal.body);
    return false;
  }
  const remote = remoteOf(request.headers);
  if (method === "POST" && remote !== undefined) deps.addRemote(remote.id, remote.urls);
  return true;
}

function handleStream(deps: HandlerDeps, path: string, request: IncomingMessage, response: ServerResponse): void {
  // A web page whose name points at this member could pose as a peer, and would receive the log. Its GET has no Origin,
  // but a page cannot remove this header, which no peer sends.
  if (request.headers["accept-language"] !== undefined)
    return refuse(response, 403, "the peer port accepts no requests from web pages\n");
  const match = /^\/raft\/stream\/(msgapp|message)\/([^/]+)$/.exec(path);
  if (match === null) return refuse(response, 404, "invalid path\n");
  const from = idFromHex(match[2] ?? "");
  if (from === undefined) return refuse(response, 404, "invalid from\n");
  if (deps.raft.isIdRemoved(from)) return refuse(response, 410, "removed member\n");
  const peer = deps.findPeer(from);
  if (peer === undefined) {
    // The sender may be a new member that we do not know yet, so remember how to reach it.
    const remote = remoteOf(request.headers);
    if (remote?.id === from) deps.addRemote(from, remote.urls);
    return refuse(response, 404, "error sender not found\n");
  }
  if (idFromHex(one(request.headers, Header.RaftTo) ?? "") !== deps.identity.id) {
    return refuse(response, 412, "to field mismatch\n");
  }
  response.socket?.setNoDelay(true);
  if (one(request.headers, BARE_STREAM) !== undefined)
    response.setHeader("connection", "close").removeHeader("transfer-encoding");
  response.writeHead(200);
  response.flushHeaders();
  peer.attachStream(match[1] as StreamKind, response, callerOf(request.headers, request.socket.remoteAddress));
}

async function handlePipeline(deps: HandlerDeps, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { maxMessageBytes } = deps.limits;
  const refuseSize = (): void => refuseEarly(deps, request, response, 400, "error reading raft message\n");
  if (Number(request.headers["content-length"] ?? 0) > maxMessageBytes) return refuseSize();
  const queue = new ByteQueue();
  for await (const chunks of arrivals(request, deps.limits.readTimeoutMs)) {
    for (const chunk of chunks) {
      if (queue.length > 0) countPart(deps, request, chunk);
      queue.push(chunk);
    }
    if (queue.length > maxMessageBytes) return refuseSize();
  }
  let m: Message;
  try {
    m = parseMessage(queue.take(queue.length));
  } catch {
    return refuse(response, 400, "error unmarshalling raft message\n");
  }
  if (!process(deps, m, response)) return;
  response.writeHead(204);
  response.end();
}

function countPart({ findPeer }: HandlerDeps, request: IncomingMessage, part: Uint8Array): void {
  const sender = findPeer(idFromHex(one(request.headers, Header.ServerFrom) ?? "") ?? 0n);
  if (sender !== undefined) sender.stats.partialBytes += part.length;
}

/**
 * Passes a message to raft. If the message is refused, responds with a 500, closes the connection and returns false.
 * etcd also responds with a 500, although its code is meant to send a 403. A sender must handle both statuses.
 */
function process(deps: HandlerDeps, m: Message, response: ServerResponse): boolean {
  try {
    deps.process(m);
    return true;
  } catch (error) {
    deps.logger.warn(`refused a message from ${deps.formatId(m.from)}: ${messageOf(error)}`);
    response.shouldKeepAlive = false;
    refuse(response, 500, "error processing raft message\n");
    return false;
  }
}

async function receiveSnapshot(deps: HandlerDeps, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { observer, findPeer } = deps;
  const from = idFromHex(one(request.headers, Header.ServerFrom) ?? "");
  // Keep unknown senders out of the metrics, because each new id would create another time series.
  if (from === undefined || findPeer(from) === undefined) {
    await handleSnapshot(deps, request, response);
    return;
  }
  const startedMs = performance.now();
  observer.snapshotStarted(from, "receive");
  let isWhole = false;
  try {
    isWhole = await handleSnapshot(deps, request, response);
  } finally {
    observer.snapshotEnded(from, "receive", isWhole, (performance.now() - startedMs) / MS);
  }
}

/**
 * Reads the MsgSnap at the start of the body, streams the rest of the body into the snapshot store, and then passes the
 * message to raft. Returns true on success.
 */
async function handleSnapshot(deps: HandlerDeps, request: IncomingMessage, response: ServerResponse): Promise<boolean> {
  const body = new SnapshotBody(deps.limits.maxSnapshotMessageBytes);
  let sink: SnapshotSink | undefined;
  try {
    for await (const pieces of arrivals(request, deps.limits.readTimeoutMs)) {
      for (const bytes of pieces.flatMap((piece) => body.push(piece))) {
        if (bytes.length === 0) continue;
        if (deps.snapshots === undefined)
          throw new RafthttpError("Refused", "this member takes no backend with a snapshot");
        // Check the recipient now. Otherwise the message would be refused only after the whole database was stored.
        if (body.message?.to !== deps.identity.id) throw new RafthttpError("Refused", "it is for another member");
        sink ??= await deps.snapshots.openSink(body.message?.snapshot?.metadata.index ?? 0);
        countPart(deps, request, bytes);
        await sink.write(bytes);
      }
    }
    if (body.message === undefined) throw new RafthttpError("Malformed", "the snapshot's message is cut short");
    await sink?.commit();
  } catch (error) {
    await sink?.abort();
    const isBadRequest = error instanceof RafthttpError && error.code !== "Refused";
    deps.logger.warn(`receiving a snapshot failed: ${messageOf(error)}`);
    refuseEarly(
      deps,
      request,
      response,
      isBadRequest ? 400 : 500,
      isBadRequest ? "error reading raft message\n" : "error saving snapshot\n",
    );
    return false;
  }
  if (!process(deps, body.message, response)) return false;
  response.writeHead(204);
  response.end();
  return true;
}

/** Splits the body of a snapshot request into the MsgSnap and the database bytes that follow it. */
class SnapshotBody {
  message: Message | undefined;
  readonly #limit: number;
  readonly #queue = new ByteQueue();
  #length: number | undefined;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * Takes the next chunk of the body, and returns the part of it that belongs to the database after the MsgSnap.
   * @throws RafthttpError if the message is invalid or not a MsgSnap.
   */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    if (this.message !== undefined) return [chunk];
    this.#queue.push(chunk);
    if (this.#length === undefined && this.#queue.length >= 8)
      this.#length = checkLength(this.#queue.takeUint64(), this.#limit);
    if (this.#length === undefined || this.#queue.length < this.#length) return [];
    this.message = parseMessage(this.#queue.take(this.#length));
    if (this.message.type !== MessageType.MsgSnap)
      throw new RafthttpError("Malformed", "the message is not a snapshot");
    return [this.#queue.take(this.#queue.length)];
  }
}

function refuse(response: ServerResponse, status: number, body: string): void {
  if (response.headersSent || response.destroyed) return;
  response.writeHead(status, {
    "Content-Type": "text/plain; charset=utf-8",
    "Content-Length": Buffer.byteLength(body),
  });
  response.end(body);
}

/**
 * Refuses a request whose body may still be arriving. Closing a connection with unread bytes would reset it, and the
 * sender would lose the response. So this function reads and discards the rest of the body, for up to one read timeout.
 */
function refuseEarly(
  deps: HandlerDeps,
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  body: string,
): void {
  refuse(response, status, body);
  if (request.complete || request.destroyed) return;
  request.resume();
  const giveUp = setTimeout(() => request.destroy(), deps.limits.readTimeoutMs).unref();
  request.on("close", () => clearTimeout(giveUp));
}

function failed(deps: HandlerDeps, response: ServerResponse): (error: unknown) => void {
  return (error) => {
    deps.logger.debug(`a peer request ended early: ${messageOf(error)}`);
    response.destroy();
  };
}
