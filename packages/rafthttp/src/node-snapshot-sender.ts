/**
 * Sends a snapshot by POST /raft/snapshot, like etcd's snapshotSender. The body has the message, followed by the bytes
 * of the backend.
 *
 *   | length u64 | raftpb.Message (MsgSnap) | backend bytes ... to the end of the body |
 *
 * To use a format other than etcd's, the sender first sends a GET to /raft/snapshot/<format>. If the response is 204,
 * the sender posts the snapshot to the same path. Between the two requests, the peer could be replaced by a program
 * that does not know the format. That is safe, because such a program does not know the path either, and refuses the
 * POST.
 */
import type { ClientRequest } from "node:http";
import type { Message } from "@quorate/proto";
import { type Identity, requestHeaders } from "./headers.ts";
import { appendMessage } from "./message-codec.ts";
import type { LongRequests } from "./node-long-requests.ts";
import { checkPostAnswer, type Dialer, exchange } from "./node-request.ts";
import type { PeerStats } from "./options.ts";
import { OutputBuffer } from "./output-buffer.ts";
import type { UrlPicker } from "./peer-state.ts";

export const SNAPSHOT_PATH = "/raft/snapshot";

/** How long to wait for the response, which comes only after the receiver has saved the snapshot. etcd has no limit. */
const ANSWER_WITHIN_MS = 5 * 60_000;
const OFFER_WITHIN_MS = 10_000;

/** A snapshot's database that can be sent in other formats as well as in etcd's format. */
type SnapshotOffer = {
  /** The format to offer to the peer as an alternative to etcd's format, or undefined for none. */
  readonly format: string | undefined;
  /** Returns the database's bytes. They are in `format` if the peer has accepted it, and otherwise in etcd's format. */
  readonly open: (isAccepted: boolean) => Promise<AsyncIterable<Uint8Array>>;
  /** A format that is offered before `format`. If the peer accepts it, `preferred.open` is called instead of `open`. */
  readonly preferred?: { readonly format: string; readonly open: () => Promise<AsyncIterable<Uint8Array>> } | undefined;
  /** Called with each chunk that has been sent, whose memory may then be freed. */
  readonly release?: (chunk: Uint8Array) => void;
  /** Aborts the transfer, which is then reported as failed. */
  readonly signal?: AbortSignal;
  /** Called once when the attempt to send is over, even if `open` was never called. */
  readonly close: () => void;
};

export type SnapshotBackend = AsyncIterable<Uint8Array> | SnapshotOffer;

export function closeBackend(backend: SnapshotBackend): void {
  if ("format" in backend) backend.close();
}

export type SnapshotSenderDeps = {
  readonly identity: Identity;
  readonly picker: UrlPicker;
  readonly dialer: Dialer;
  readonly stats: PeerStats;
  readonly longRequests: LongRequests;
};

/**
 * Sends one snapshot; resolves once the peer has accepted it.
 * @throws RafthttpError.
 */
export async function sendSnapshot(deps: SnapshotSenderDeps, m: Message, backend: SnapshotBackend): Promise<void> {
  const { identity, picker, dialer, stats } = deps;
  const url = picker.pick();
  const headers = { ...requestHeaders(identity), "Content-Type": "application/octet-stream" };
  try {
    const { path, chunks } = await negotiate(deps, url, backend);
    const head = encodeHead(m);
    const request = {
      method: "POST" as const,
      url,
      path,
      headers,
      body: counted(bodyOf(head, chunks), stats),
      onWritten: (chunk: Uint8Array): void => {
        if (chunk !== head && "format" in backend) backend.release?.(chunk);
      },
      signal: "format" in backend ? backend.signal : undefined,
      deadlineMs: ANSWER_WITHIN_MS,
      onOpened: (outgoing: ClientRequest): void => deps.longRequests.watch(outgoing, url),
    };
    checkPostAnswer(await exchange(dialer, request), url);
  } catch (error) {
    stats.failures++;
    stats.sendFailures++;
    picker.unreachable(url);
    throw error;
  } finally {
    closeBackend(backend);
  }
}

async function negotiate(
  deps: SnapshotSenderDeps,
  url: string,
  backend: SnapshotBackend,
): Promise<{ readonly path: string; readonly chunks: AsyncIterable<Uint8Array> }> {
  if (!("format" in backend)) return { path: SNAPSHOT_PATH, chunks: backend };
  const { preferred, format } = backend;
  for (const offer of [preferred, { format, open: () => backend.open(true) }]) {
    if (offer?.format === undefined) continue;
    const path = `${SNAPSHOT_PATH}/${offer.format}`;
    if (await isAccepted(deps, url, path)) return { path, chunks: await offer.open() };
  }
  return { path: SNAPSHOT_PATH, chunks: await backend.open(false) };
}

async function isAccepted({ identity, dialer }: SnapshotSenderDeps, url: string, path: string): Promise<boolean> {
  const headers = requestHeaders(identity);
  const { status } = await exchange(dialer, { method: "GET", url, path, headers, deadlineMs: OFFER_WITHIN_MS });
  return status === 204;
}

function encodeHead(m: Message): Uint8Array {
  const out = new OutputBuffer();
  appendMessage(out, m);
  return out.take();
}

async function* bodyOf(head: Uint8Array, backend: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield head;
  yield* backend;
}

async function* counted(chunks: AsyncIterable<Uint8Array>, stats: PeerStats): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    stats.sentBytes += chunk.length;
    yield chunk;
  }
}

/** An empty stream of database bytes, for a snapshot whose data is all in the MsgSnap. */
export async function* noBackend(): AsyncGenerator<Uint8Array> {}
